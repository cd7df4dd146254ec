/** Creates a short-lived app for the CLI commands that call services or use their settings and streams. */
import type { Command } from 'commander'
import { silentLogger } from '../../base/index.ts'
import type { Client } from '../client/index.ts'
import type { App } from '../platform/service/index.ts'
import type { CliContext } from './context.ts'
import { namespaceOf } from './namespace.ts'
import { withClient, type SharedOptions } from './shared-options.ts'

/** An app in the command's namespace, together with its client and the command's shared options. */
export interface AppScope extends SharedOptions {
  readonly app: App
  readonly client: Client
  readonly namespace: string
}

/** Connects and calls `run`. Closes the app and the connection afterwards, even on failure. */
export async function withApp<T>(
  context: CliContext,
  command: Command,
  run: (scope: AppScope) => Promise<T>,
): Promise<T> {
  const { createApp } = await import('../platform/service/index.ts')
  return withClient(context, command, async (client, shared) => {
    const namespace = namespaceOf(context, command)
    const { clock, scheduler, random } = context
    // The environment is empty because any app variables in this shell are meant for other programs.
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

/** Calls `run` with a signal that Ctrl-C aborts. An interruption is not reported as an error. */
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
