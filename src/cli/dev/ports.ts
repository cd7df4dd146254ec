/**
 * Checks that the ports of `nitrostate dev` are free before it starts, and waits for them to be released when it stops.
 */
import { createServer } from 'node:net'
import { NitroError, messageOf } from '../../../base/index.ts'
import type { CliContext } from '../context.ts'

const pollMs = 100

/** Throws `AddressInUse`, which names the first port that is in use. */
export async function assertPortsFree(host: string, ports: readonly number[]): Promise<void> {
  for (const port of ports) {
    const error = await tryListen(host, port)
    if (error === undefined) continue
    const why = error.code === 'EADDRINUSE' ? 'something already listens on it' : messageOf(error)
    throw new NitroError(
      'AddressInUse',
      `cannot listen on ${host}:${port}: ${why}; is another "nitrostate dev" running? Choose other ports with --port`,
      { cause: error },
    )
  }
}

/** Whether nobody listens on any of the ports. */
export async function arePortsFree(host: string, ports: readonly number[]): Promise<boolean> {
  for (const port of ports) if ((await tryListen(host, port)) !== undefined) return false
  return true
}

/** Resolves when all the ports are free, `withinMs` has elapsed, or `signal` aborts. */
export async function untilPortsFree(
  { clock, scheduler }: CliContext,
  host: string,
  ports: readonly number[],
  { signal, withinMs = Infinity }: { readonly signal: AbortSignal; readonly withinMs?: number },
): Promise<void> {
  const untilMs = clock.monotonicMs() + withinMs
  while (!signal.aborted && clock.monotonicMs() < untilMs && !(await arePortsFree(host, ports))) {
    await new Promise<void>((resolve) => scheduler.after(pollMs, resolve))
  }
}

function tryListen(host: string, port: number): Promise<NodeJS.ErrnoException | undefined> {
  return new Promise((resolve) => {
    const server = createServer()
    server.once('error', resolve)
    server.listen({ host, port, exclusive: true }, () => server.close(() => resolve(undefined)))
  })
}
