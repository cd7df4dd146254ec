/** The command line as an app: for commands that call services, or use their settings and streams. */
import type { Command } from 'commander'
import { silentLogger } from '../../base/index.ts'
import type { Client } from '../client/index.ts'
import type { App } from '../platform/service/index.ts'
import type { CliContext } from './context.ts'
import { namespaceOf } from './namespace.ts'
import { withClient, type SharedOptions } from './shared.ts'

/** An app in the command's namespace, and what it stands on. */
export interface Guest extends SharedOptions {
  readonly app: App
  readonly client: Client
  readonly namespace: string
}

/** Connects, runs `run`, and closes app and connection in any case. */
export async function withApp<T>(context: CliContext, command: Command, run: (guest: Guest) => Promise<T>): Promise<T> {
  const { createApp } = await import('../platform/service/index.ts')
  return withClient(context, command, async (client, shared) => {
    const namespace = namespaceOf(context, command)
    const { clock, scheduler, random } = context
    // Variables of apps in this shell are meant for other programs.
    const host = { environment: {}, logger: silentLogger, readFile: async () => undefined, onEnd: () => () => {} }
    const ports = { clock, scheduler, random, host }
    const app = createApp({ cluster: client, namespace, timeoutMs: shared.timeoutMs, ports })
    try {
      return await run({ ...shared, app, client, namespace })
    } finally {
      await app.close()
    }
  })
}

/** Runs until its end or Ctrl-C, which is no error. */
export async function untilInterrupted(
  context: CliContext,
  run: (signal: AbortSignal) => Promise<void>,
): Promise<void> {
  const interrupt = new AbortController()
  const stop = context.onInterrupt(() => interrupt.abort())
  try {
    await run(interrupt.signal)
  } catch (error) {
    if (!interrupt.signal.aborted) throw error
  } finally {
    stop()
  }
}
