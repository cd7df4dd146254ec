/** What all parts of a gateway stand on. */
import type { Clock, Logger, Random, Scheduler } from '../../../../base/index.ts'
import type { Client } from '../../../client/index.ts'

export interface GatewayPorts {
  readonly client: Client
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly random: Random
  readonly logger: Logger
}

/** Resolves with whether the promise has resolved within a time. */
export function within(scheduler: Scheduler, ms: number, promise: Promise<unknown>): Promise<boolean> {
  return new Promise((resolve) => {
    const timer = scheduler.after(ms, () => resolve(false))
    const end = (isDone: boolean) => (): void => {
      timer.cancel()
      resolve(isDone)
    }
    promise.then(end(true), end(false))
  })
}
