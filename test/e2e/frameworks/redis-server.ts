/** A real Redis, for the parts that move data from it. */
import { redisVersion } from '../../../bench/redis/server.ts'
import { TestProcess, freePorts } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'

export async function withRedis(report: Report, cwd: string, use: (url: string) => Promise<void>): Promise<void> {
  if (redisVersion() === undefined)
    return report.note("left out: redis-server is not in PATH; Debian's package has the same name")
  const [port] = await freePorts(1)
  const server = new TestProcess('redis-server', ['--bind', '127.0.0.1', '--port', String(port), '--save', ''], { cwd })
  try {
    await server.wrote(/Ready to accept/)
    await use(`redis://127.0.0.1:${port}`)
  } finally {
    await server.kill()
  }
}
