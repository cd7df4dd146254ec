/** Runs the handler for the events of one partition, within its time limit, and dead-letters events. */
import { NitroError, isNativePromise, stackOf } from '../../../../base/index.ts'
import type { StreamEvent, StreamMove } from '../../../api/index.ts'
import {
  crashesMax,
  describeCauses,
  describeThrown,
  interceptHandler,
  noSpaceIn,
  readable,
  startConsumerSpan,
  withParentCall,
} from '../../../messages/index.ts'
import { FinalError } from '../../../queues/index.ts'
import { atMost, onAbort } from '../../../waiting/index.ts'
import type { Event } from './api.ts'
import { Attempt } from './attempt.ts'
import type { PartitionScope } from './attempt.ts'
import type { ConsumerContext } from './consumer-context.ts'
import { UnreadableEvent, decodeEvent } from './events.ts'

/**
 * Why an event was not handled. No further attempt helps an event whose failure is `final`, or that has `crashed` too often.
 * One that is `blocked`, by a lack of room or of transactions or by a shutdown, is not to blame and uses up no attempt.
 */
export interface Failure {
  readonly kind: 'failed' | 'blocked' | 'final' | 'crashed'
  readonly reason: string
  readonly noSpace?: NitroError
}

/** A handler's calls inherit the deadline of a shutdown, and can time out this long before the handler is aborted. */
const deadlineSlackMs = 20

export const crashed: Failure = { kind: 'crashed', reason: 'its process ended while it was handled' }

/** How an attempt has ended. `committed`: its transaction has moved the group. `lost`: the partition was given up. */
type Outcome = 'handled' | 'committed' | 'lost' | Failure

interface TimeLimit {
  readonly scope: PartitionScope
  /** Rejects when the time is up. */
  readonly expired: Promise<never>
  cancel(): void
}

export class EventRunner {
  /** True until an attempt ends. A caller that records an attempt in advance sets it before that. */
  isAttempting = false
  private readonly work: ConsumerContext
  private readonly scope: PartitionScope
  private readonly giveUp: (why: unknown) => void

  constructor(work: ConsumerContext, scope: PartitionScope, giveUp: (why: unknown) => void) {
    this.work = work
    this.scope = scope
    this.giveUp = giveUp
  }

  /** Whether the partition has stopped waiting for its handler. */
  get isStopped(): boolean {
    return this.scope.signal.aborted
  }

  /** Isolates the attempt of an event that may have caused so many crashes. */
  alone<T>(crashes: number, attempt: () => Promise<T>): Promise<T> {
    return this.work.isolation.alone(this.scope, crashes + 1 >= crashesMax(this.work.retries), attempt)
  }

  /** Whether the last attempt of another partition's event keeps this one from starting a handler. */
  get isHeldBack(): boolean {
    return this.work.isolation.obstacleOf(this.scope) !== undefined
  }

  /** Waits until that is over, or the partition must move. Callers do so before they record an attempt, which a crash would count. */
  async untilFree(): Promise<void> {
    const { isolation, scheduler } = this.work
    const { signal } = this.scope.grant
    while (!signal.aborted) {
      const obstacle = isolation.obstacleOf(this.scope)
      if (obstacle === undefined) return
      await atMost(scheduler, Infinity, obstacle, signal)
    }
  }

  /** Makes the attempt with this number. Its transaction commits the move `past`. */
  async run(event: StreamEvent, number: number, past: StreamMove): Promise<Outcome> {
    const { handlerTimeoutMs, isolation, metrics } = this.work
    this.isAttempting = true
    while (isolation.obstacleOf(this.scope) !== undefined) await isolation.obstacleOf(this.scope)
    if (this.scope.signal.aborted) return 'lost'
    const limit = handlerTimeoutMs === undefined ? undefined : this.limitTo(handlerTimeoutMs)
    const attempt = new Attempt(limit?.scope ?? this.scope, event, past)
    let failure: Failure | undefined
    isolation.handlerStarted(attempt)
    try {
      const running = withParentCall(attempt, () => this.callInSpan(event, attempt))
      await (limit === undefined ? running : Promise.race([running, limit.expired]))
    } catch (error) {
      failure = this.refused(attempt) ?? this.failed(event, number, readable(error))
    }
    isolation.handlerEnded(attempt)
    limit?.cancel()
    // A commit that was sent in time decides the attempt, even after the time limit.
    const committing = Attempt.end(attempt)
    if (committing !== undefined) await committing
    this.isAttempting = false
    const found = Attempt.place(attempt)
    if (found === 'unknown') {
      this.giveUp(new NitroError('LockLost', `the transaction of event ${event.sequence} has no answer`))
      return 'lost'
    }
    if (found === 'before' && failure !== undefined) return this.scope.signal.aborted ? 'lost' : failure
    metrics?.add('nitrostate_stream_events_handled_total')
    return found === 'behind' ? 'committed' : 'handled'
  }

  /** Dead-letters an event, together with the move `past`. */
  async bury(event: StreamEvent, attempts: number, { kind, reason }: Failure, past: StreamMove): Promise<void> {
    const { name, group, retries, retrier, logger, metrics } = this.work
    const { grant, signal } = this.scope
    const why = { attempts, reason, move: past.keepsWaiting === true ? past : undefined }
    await retrier.run(signal, () => grant.bury(event, why, signal))
    metrics?.add('nitrostate_stream_dead_letters_total')
    const { retryForMs } = retries
    const hint = 'raise attempts, or leave it out, to try events for longer'
    const limit = attempts >= retries.attempts ? { hint } : { retryForMs }
    const fields = { sequence: event.sequence, attempts, reason, ...(kind === 'failed' && limit) }
    logger.error(fields, `an event has become a dead letter in ${name}.dead.${group}`)
  }

  /** Reports that retention has dropped the events in [from, first). */
  reportGap(partition: number, from: number, first: number): void {
    const { logger, metrics } = this.work
    metrics?.add('nitrostate_stream_gaps_total')
    const hint = 'raise the retainBytes or retainMs that was set for the stream, and do not give retainBacklog: false'
    logger.warn({ partition, from, to: first - 1, hint }, 'retention has dropped events that a group had not read')
  }

  private limitTo(timeoutMs: number): TimeLimit {
    const { scope: outer, work } = this
    const ending = new AbortController()
    const untilMs = work.clock.monotonicMs() + timeoutMs
    let expire: (error: NitroError) => void
    const expired = new Promise<never>((_, reject) => (expire = reject))
    const timer = work.scheduler.after(timeoutMs, () => {
      const error = new NitroError('Timeout', `the handler took longer than its timeoutMs of ${timeoutMs}`, {
        executed: 'maybe',
      })
      expire(error)
      ending.abort(error)
    })
    const detach = onAbort(outer.signal, () => {
      timer.cancel()
      ending.abort(outer.signal.reason)
    })
    return {
      expired,
      scope: {
        ...outer,
        signal: ending.signal,
        get deadlineMs(): number {
          return Math.min(untilMs, outer.deadlineMs)
        },
      },
      cancel() {
        timer.cancel()
        detach()
      },
    }
  }

  private callInSpan(event: StreamEvent, attempt: Attempt): unknown {
    const span = startConsumerSpan(this.work.name, this.work.group, attempt)
    if (span === undefined) return this.call(event, attempt)
    span.set({
      'messaging.message.id': String(event.sequence),
      'messaging.destination.partition.id': String(event.partition),
    })
    return span.around(() => this.call(event, attempt))
  }

  private call(stored: StreamEvent, attempt: Attempt): unknown {
    const { schema, handler, interceptors } = this.work
    const pass = (event: Event<unknown>): unknown => {
      if (interceptors.length === 0) return handler(event, attempt)
      const passing = {
        service: attempt.service,
        endpoint: attempt.endpoint,
        input: event.value,
        headers: new Map(attempt.headers),
      }
      return interceptHandler(interceptors, passing, () => handler(event, attempt))
    }
    const event = decodeEvent(stored, schema)
    return isNativePromise(event) ? event.then(pass) : pass(event)
  }

  /** Every event would fail like this one, so the consumer stops instead of making dead letters of them all. */
  private refused(attempt: Attempt): Failure | undefined {
    const refusal = Attempt.refusal(attempt)
    if (refusal === undefined) return undefined
    this.work.stop(refusal)
    return { kind: 'blocked', reason: refusal.message }
  }

  private failed({ sequence }: StreamEvent, attempt: number, error: unknown): Failure {
    const { clock, logger, metrics, retrier } = this.work
    const reason = describeThrown(error)
    if (error instanceof UnreadableEvent) return { kind: 'final', reason }
    const isFinal = error instanceof FinalError
    const noSpace = isFinal ? undefined : noSpaceIn(error)
    if (noSpace !== undefined) {
      retrier.warn(noSpace)
      return { kind: 'blocked', reason, noSpace }
    }
    if (clock.monotonicMs() >= this.scope.deadlineMs - deadlineSlackMs) return { kind: 'blocked', reason }
    const cause = describeCauses(error)
    // After an abort, an error is just the handler stopping.
    if (!this.scope.signal.aborted) {
      metrics?.add('nitrostate_stream_handlers_failed_total')
      logger.error({ sequence, attempt, reason, cause, stack: stackOf(error) }, 'the handler of an event failed')
    }
    return { kind: isFinal ? 'final' : 'failed', reason: cause === undefined ? reason : `${reason}: ${cause}` }
  }
}
