/** Creates a short-lived app through which the CLI queries the runners for logs and statistics. */
import { silentLogger } from '../../../base/index.ts'
import type { Client } from '../../client/index.ts'
import { ownNamespace } from '../../platform/runner/codec.ts'
import type { RunnerClient } from '../../platform/runner/index.ts'
import type { CliContext } from '../context.ts'

/** Runs `run` with what `fetchStats` and `fetchLogs` need. The client stays open. */
export async function withRunners<T>(
  { clock, scheduler, random }: CliContext,
  client: Client,
  timeoutMs: number,
  run: (runners: RunnerClient) => Promise<T>,
): Promise<T> {
  const { createApp } = await import('../../platform/service/index.ts')
  // The environment is empty because any app variables in this shell are meant for other programs.
  const host = { environment: {}, logger: silentLogger, readFile: async () => undefined, onEnd: () => () => {} }
  const app = createApp({
    cluster: client,
    namespace: ownNamespace,
    timeoutMs,
    ports: { clock, scheduler, random, host },
  })
  const headers = client.token === undefined ? {} : { authorization: `Bearer ${client.token}` }
  try {
    return await run({ app, store: client.store, timeoutMs, headers })
  } finally {
    await app.close()
  }
}
