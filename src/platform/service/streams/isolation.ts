/**
 * Keeps an app's events apart after a crash, so that only the one that causes crashes becomes a dead letter. Suspects run one at a
 * time, beside the other events. During the last attempt of a suspect, no other handler runs at all.
 *
 * Every wait has a limit, because a handler may hang, or wait for another event.
 */
import type { Scheduler } from '../../../../base/index.ts'
import { atMost } from '../../../waiting/index.ts'
import type { PartitionScope } from './attempt.ts'

/** How long a suspect may run before the next one starts anyway. */
const suspectMs = 10_000
/** How long a last attempt waits for the running handlers, and how long it then holds back the others. */
const lastAttemptMs = 120_000

export class Isolation {
  private readonly scheduler: Scheduler
  private suspects: Promise<unknown> = Promise.resolve()
  private last: { readonly scope: PartitionScope; readonly over: Promise<unknown> } | undefined
  private running = 0
  private onIdle: (() => void) | undefined

  constructor(scheduler: Scheduler) {
    this.scheduler = scheduler
  }

  /** Runs the attempt of a suspect when its turn has come. `isLast`: one more crash makes it a dead letter. */
  alone<T>(scope: PartitionScope, isLast: boolean, attempt: () => Promise<T>): Promise<T> {
    const ready = this.suspects.then(() => (isLast ? this.holdBackOthers(scope, over) : undefined))
    const running = ready.then(attempt)
    const over: Promise<void> = ready.then(async () => {
      await atMost(this.scheduler, isLast ? lastAttemptMs : suspectMs, running, scope.signal)
      this.last = undefined
    })
    this.suspects = over
    return running
  }

  /** What a partition must wait for before it starts a handler, if anything. */
  obstacleOf(scope: PartitionScope): Promise<unknown> | undefined {
    return this.last?.scope === scope ? undefined : this.last?.over
  }

  handlerStarted(): void {
    this.running++
  }

  handlerEnded(): void {
    if (--this.running === 0) this.onIdle?.()
  }

  private async holdBackOthers(scope: PartitionScope, over: Promise<void>): Promise<void> {
    this.last = { scope, over }
    if (this.running === 0) return
    await atMost(this.scheduler, lastAttemptMs, new Promise<void>((resolve) => (this.onIdle = resolve)), scope.signal)
    this.onIdle = undefined
  }
}
