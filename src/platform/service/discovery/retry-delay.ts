/** The retry delays of an app's background loops, such as registry watches. */
import { Backoff } from '../../../../base/index.ts'
import type { Scheduler } from '../../../../base/index.ts'
import { pause } from '../../../waiting/index.ts'
import type { SourcePorts } from './discovery.ts'

const pauseMsMin = 100
const pauseMsMax = 5_000

/** Exponential backoff with jitter, so that processes don't all retry at once. */
export class RetryDelay {
  private readonly scheduler: Scheduler
  private readonly backoff: Backoff

  constructor({ scheduler, random }: Pick<SourcePorts, 'scheduler' | 'random'>) {
    this.scheduler = scheduler
    this.backoff = new Backoff(random, pauseMsMin, pauseMsMax)
  }

  /** Resolves after the next pause, or at once when the signal aborts. */
  wait(signal: AbortSignal): Promise<void> {
    return pause(this.scheduler, this.backoff.nextMs(), signal)
  }

  /** Resets the delay after a success. */
  reset(): void {
    this.backoff.reset()
  }
}
