/** Runs `redis-server` on a free loopback port, with an append-only file and without snapshots. */
import { spawnSync } from 'node:child_process'
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { ServerProcess, eventually, freePorts } from '../cluster/process.ts'

/** Undefined if Redis is not installed. */
export function redisVersion(): string | undefined {
  const { status, stdout } = spawnSync('redis-server', ['--version'], { encoding: 'utf8' })
  return status === 0 ? /v=(\S+)/.exec(stdout)?.[1] : undefined
}

export async function withRedis(
  directory: string,
  appendfsync: 'always' | 'everysec',
  work: (port: number) => Promise<void>,
): Promise<void> {
  const [port = 0] = await freePorts(1)
  const dir = join(directory, `redis-${appendfsync}`)
  await mkdir(dir)
  const settings = { bind: '127.0.0.1', port: String(port), dir, save: '', appendonly: 'yes', appendfsync }
  const args = Object.entries(settings).flatMap(([name, value]) => [`--${name}`, value])
  const server = new ServerProcess('Redis', 'redis-server', args)
  try {
    await eventually(30_000, async () => {
      if (!server.lastOutput.includes('Ready to accept')) throw new Error(`Redis is not ready:\n${server.lastOutput}`)
    })
    await work(port)
  } finally {
    await server.stop()
  }
}
