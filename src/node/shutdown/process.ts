/** The port through which a shutdown reaches its process, and the adapter for the real one. */
import { NitroError, standardErrorLogger, systemClock, systemScheduler } from '../../../base/index.ts'
import type { Clock, Logger, Scheduler } from '../../../base/index.ts'
import { listeningServers, onServerActivity } from './http-servers.ts'
import type { FoundServer } from './http-servers.ts'

const signals = ['SIGTERM', 'SIGINT'] as const
export type StopSignal = (typeof signals)[number]

export interface ProcessPort {
  readonly clock: Pick<Clock, 'monotonicMs'>
  readonly scheduler: Scheduler
  /** The default logger. It must have written a line when it returns, because the process may exit next. */
  readonly logger: Logger
  /** Returns a function that stops listening. */
  onSignal(listener: (signal: StopSignal) => void): () => void
  /** From now on, an uncaught error goes to the listener, and does not end the process. */
  onUncaught(listener: (error: unknown) => void): void
  /** Reports the HTTP servers that listen now or later, some of them more than once. Returns a function that stops this. */
  onServer(listener: (found: FoundServer) => void): () => void
  exit(code: number): void
}

let isListening = false

export const systemProcess: ProcessPort = {
  clock: systemClock,
  scheduler: systemScheduler,
  logger: standardErrorLogger,
  onSignal(listener) {
    // The first of two shutdowns to finish would end the process in the middle of the other.
    if (isListening) {
      const message = 'handleShutdown was already called in this process; close further nodes in beforeClose'
      throw new NitroError('InvalidArgument', message)
    }
    isListening = true
    for (const signal of signals) process.on(signal, listener)
    return () => {
      isListening = false
      for (const signal of signals) process.off(signal, listener)
    }
  },
  onUncaught: (listener) => void process.on('uncaughtException', listener),
  onServer(listener) {
    for (const found of listeningServers()) listener(found)
    return onServerActivity(listener)
  },
  exit: (code) => process.exit(code),
}
