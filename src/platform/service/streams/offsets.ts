/**
 * Commits a stream consumer's offsets for all its partitions in one command, with one command in flight. The command
 * succeeds only while the consumer holds its partition locks. Checking one lock is enough, because they share a lease.
 * It is the oldest one, because a rewind of the group voids the locks that were taken before it.
 */
import { isNitroError } from '../../../../base/index.ts'
import type { Clock, Scheduler, Timer } from '../../../../base/index.ts'
import { nextTurn } from '../../../waiting/index.ts'
import type { ConsumerRetries, PartitionGrant } from './backend.ts'

/** The maximum delay before a changed offset is sent. */
const everyMs = 50

/** A consumer's offset in one partition. */
export interface Place {
  readonly partition: number
  readonly grant: PartitionGrant
  next: number
  attempts: number
  /** Whether keys may wait behind `next`. */
  keepsWaiting: boolean
  /** Called when the cluster reports that the grant is not held. */
  readonly lost: () => void
}

export interface OffsetCommitterPorts {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly retrier: ConsumerRetries
  /** Aborts when nothing is to be written any more. */
  readonly signal: AbortSignal
  /**
   * Called after a permanent failure. Pending writes never resolve, so this callback must stop the code that waits for
   * them.
   */
  readonly broken: (error: unknown) => void
}

/** The offsets for one command, and the callbacks waiting for it. */
class OffsetBatch {
  readonly places = new Set<Place>()
  readonly whenSent: (() => void)[] = []
  readonly whenWritten: (() => void)[] = []
  dueMs = Infinity
  timer: Timer | undefined
  isWanted = false
}

export class OffsetCommitter {
  private readonly ports: OffsetCommitterPorts
  private batch = new OffsetBatch()
  private isWriting = false

  constructor(ports: OffsetCommitterPorts) {
    this.ports = ports
    ports.signal.addEventListener('abort', () => this.batch.timer?.cancel())
  }

  /** Whether a commit is overdue. If so, no event may start until {@link sent} resolves. */
  get isDue(): boolean {
    return this.ports.clock.monotonicMs() >= this.batch.dueMs
  }

  /** Adds an offset to the next batch. */
  changed(place: Place): void {
    const { batch } = this
    batch.places.add(place)
    if (batch.timer !== undefined || this.ports.signal.aborted) return
    batch.dueMs = this.ports.clock.monotonicMs() + everyMs
    batch.timer = this.ports.scheduler.after(everyMs, () => this.want())
  }

  /** Resolves when all changed offsets have been sent. */
  sent(): Promise<void> {
    return new Promise((resolve) => {
      this.batch.whenSent.push(resolve)
      this.want()
    })
  }

  /** Resolves when the offset is committed, or its grant was rejected. */
  write(place: Place): Promise<void> {
    return new Promise((resolve) => {
      this.batch.places.add(place)
      this.batch.whenWritten.push(resolve)
      this.want()
    })
  }

  private want(): void {
    this.batch.isWanted = true
    if (this.isWriting) return
    this.isWriting = true
    this.work().catch(this.ports.broken)
  }

  private async work(): Promise<void> {
    const { scheduler } = this.ports
    while (this.batch.isWanted) {
      await nextTurn(scheduler)
      const { places, timer, whenSent, whenWritten } = this.batch
      this.batch = new OffsetBatch()
      timer?.cancel()
      const written = this.commit([...places].sort((a, b) => a.grant.token - b.grant.token))
      scheduler.endOfTurn(() => whenSent.forEach((resolve) => resolve()))
      await written
      for (const resolve of whenWritten) resolve()
    }
    this.isWriting = false
  }

  private async commit(places: readonly Place[]): Promise<void> {
    const { retrier, signal } = this.ports
    const moves = places.map(({ partition, next, attempts, keepsWaiting }) => ({
      partition,
      next,
      attempts,
      keepsWaiting,
    }))
    for (const [at, { grant, lost }] of places.entries()) {
      try {
        await retrier.run(signal, () => grant.move(moves.slice(at), signal))
        return
      } catch (error) {
        if (!isNitroError(error, 'NotHeld')) throw error
        lost()
      }
    }
  }
}
