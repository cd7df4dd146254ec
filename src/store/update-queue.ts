/**
 * Lets the conflicting updates of one key take turns within a store. Otherwise n concurrent calls need n² / 2 attempts.
 * The queue only saves work: each write is still a compare-and-swap.
 */
import type { Scheduler } from '../../base/index.ts'
import type { Entry } from '../api/index.ts'
import { copyEntry } from './entry.ts'

/** A key as a transaction has seen it. */
export interface KeyAtRevision {
  readonly revision: number
  readonly entry: Entry | undefined
}

/** A queue pauses after so many writes in a row. Otherwise a client that is further from the leader would lose every time. */
const writesInARowMax = 16
/** The length of that pause, in round trips. */
const pauseRoundTrips = 3
const pauseMsMax = 250

/** One call's place in a queue. */
export interface Turn {
  /** Resolves when the calls before it have ended their turns. */
  readonly begun: Promise<void>
  readonly queue: UpdateQueue
  /** Leaves the queue, whether or not the turn has begun. Further calls do nothing. */
  end(): void
}

export class UpdateQueue {
  private newest: KeyAtRevision = { revision: -1, entry: undefined }
  private readonly waiting = new Set<() => void>()
  private readonly scheduler: Scheduler
  private readonly emptied: () => void
  private writesInARow = 0
  private roundTripMs = 0

  constructor(scheduler: Scheduler, emptied: () => void) {
    this.scheduler = scheduler
    this.emptied = emptied
  }

  /** The newest record that a call has seen, which saves the next one a read. */
  get entry(): Entry | undefined {
    return copyOf(this.newest.entry)
  }

  /** Takes the outcome of an attempt. */
  record(outcome: KeyAtRevision & { readonly succeeded: boolean }, roundTripMs: number): void {
    if (outcome.revision > this.newest.revision)
      this.newest = { revision: outcome.revision, entry: copyOf(outcome.entry) }
    if (outcome.succeeded) this.writesInARow++
    this.roundTripMs = roundTripMs
  }

  join(): Turn {
    let begin!: () => void
    const begun = new Promise<void>((resolve) => (begin = resolve))
    if (this.waiting.add(begin).size === 1) begin()
    return { begun, queue: this, end: () => this.leave(begin) }
  }

  private leave(begin: () => void): void {
    const [first, next] = this.waiting
    this.waiting.delete(begin)
    if (first !== begin) return
    if (next === undefined) return this.emptied()
    if (this.writesInARow < writesInARowMax) return next()
    this.writesInARow = 0
    this.scheduler.after(Math.min(pauseRoundTrips * this.roundTripMs, pauseMsMax), next)
  }
}

/** Callers may change the bytes that they are given. */
function copyOf(entry: Entry | undefined): Entry | undefined {
  return entry && copyEntry(entry)
}
