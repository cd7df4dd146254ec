/** Shared code for the tests of `dev` and `server --services`, which start a runner and a gateway as sidecars. */
import { once } from 'node:events'
import { createServer, type AddressInfo } from 'node:net'
import { expect, freePortsInRow, isBft, until } from '../harness/index.ts'
import type { Daemon } from './daemon.ts'
import type { RunnerFixture } from './fixture.ts'

/** Occupies a port until it is released. */
export async function takenPort(): Promise<{ readonly port: number; release(): void }> {
  const server = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1')
  await once(server, 'listening')
  server.unref()
  return { port: (server.address() as AddressInfo).port, release: () => void server.close() }
}

/**
 * Starts `dev` in the fixture's directory and follows its first instruction, so that the fixture's commands use this
 * cluster.
 */
export async function startDev(
  fixture: RunnerFixture,
  args: readonly string[],
  port?: number,
): Promise<{ readonly dev: Daemon; readonly port: number }> {
  const first = port ?? (await freePortsInRow(4))[0] ?? 0
  delete fixture.environment['NITROSTATE_ENDPOINTS']
  const dev = fixture.start('dev', [
    'dev',
    '--port',
    String(first),
    '--data-dir',
    'data',
    '--dashboard-port',
    '0',
    ...(isBft() ? ['--consensus', 'bft'] : []),
    ...args,
  ])
  await dev.wrote(/readyz/, 120_000)
  for (const [, name = '', value] of dev.err.matchAll(/^ {2}export (\w+)=(.*)$/gm)) fixture.environment[name] = value
  return { dev, port: first }
}

/** The pids of the runner or gateway processes whose start a log records, oldest first. */
export function startedIn(log: string, process?: string): readonly number[] {
  const records = log
    .split('\n')
    .flatMap((line) => (line.endsWith('}') ? [JSON.parse(line) as Record<string, unknown>] : []))
  return records
    .filter((one) => one['msg'] === 'started' && one['process'] === process)
    .map((one) => Number(one['pid']))
}

/** Waits until a request is answered with 200, and expects this body. */
export async function answers(url: string, body: string): Promise<void> {
  const look = async (): Promise<string | false> => {
    const response = await fetch(url, { signal: AbortSignal.timeout(5_000) })
    const text = await response.text()
    return response.ok && text
  }
  const text = await until(`${url} answers`, look, { timeoutMs: 60_000 })
  expect(text === body, `${url} says ${text}`)
}

/** An app that needs no package but ours. */
export const whoAmI = {
  'package.json': '{ "type": "module", "main": "main.js" }',
  'nitrostate.json': '{ "kind": "app" }',
  'main.js': `import { createApp } from 'nitrostate/service'
const app = createApp()
await app.handle({ call: (_input, { user }) => ({ user }), setting: ({ path }) => app.settings().get(path) }).run()`,
}
