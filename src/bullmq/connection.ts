/** What the backends of one factory share: the node or client, the batches of their calls, and the watches of their workers. */
import { NitroError, systemClock, systemRandom, systemScheduler, hex } from '../../base/index.ts'
import type { Clock, Scheduler } from '../../base/index.ts'
import type { Programs, RequestOptions, Store } from '../api/index.ts'
import { timeOf } from '../store/index.ts'
import { inTime } from '../waiting/index.ts'
import { Batches, noDeadlineMs } from './batches.ts'
import { Reads } from './reads.ts'
import { Wakeups } from './wakeups.ts'

/** A node or a client. */
export interface BullmqCluster {
  readonly store: Store
  readonly programs: Programs
}

/** The calls of one kind of caller. They keep their order, and have the same deadline. */
export interface Lane {
  readonly batches: Batches
  readonly reads: Reads
}

export class Connection {
  /** Names this process in a queue's list of idle workers. */
  readonly id: string = hex(systemRandom.bytes(6))
  readonly cluster: Promise<BullmqCluster>
  readonly timeoutMs: number
  readonly withDeadline: Lane
  readonly withoutDeadline: Lane
  /** Those of the node or client, once there is one. */
  scheduler: Scheduler = systemScheduler
  clock: Clock = systemClock
  private opened: BullmqCluster | undefined
  private isFlushPlanned = false
  private readonly beforeFlush = new Set<() => void>()
  private readonly wakeups = new Map<string, Wakeups>()

  /** Throws `InvalidArgument`. */
  constructor(cluster: BullmqCluster | PromiseLike<BullmqCluster>, timeoutMs: number) {
    this.timeoutMs = timeoutMs
    this.cluster = isPromiseLike(cluster)
      ? Promise.resolve(cluster).then((opened) => this.accept(opened))
      : Promise.resolve(this.accept(cluster))
    // Each call reports the failure.
    this.cluster.catch(() => {})
    this.withDeadline = this.createLane(timeoutMs)
    this.withoutDeadline = this.createLane(undefined)
  }

  /**
   * Sends a request with the time that is left when the node or client has opened and `before` has ended. Throws `Unavailable` if
   * it does not open in time.
   */
  async request<T>(
    timeoutMs: number,
    send: (cluster: BullmqCluster, options: RequestOptions) => T | Promise<T>,
    before?: Promise<void>,
  ): Promise<T> {
    const { clock, scheduler } = this
    const untilMs = clock.monotonicMs() + timeoutMs
    const late = (): Error =>
      new NitroError('Unavailable', `the node or client for BullMQ has not opened within ${timeoutMs} ms`)
    // A timer would keep the process alive for a caller that has no deadline.
    const cluster =
      this.opened ??
      (await (timeoutMs === noDeadlineMs ? this.cluster : inTime(scheduler, timeoutMs, this.cluster, undefined, late)))
    if (before !== undefined) await before
    return send(cluster, { timeoutMs: Math.min(Math.max(Math.ceil(untilMs - clock.monotonicMs()), 1), timeoutMs) })
  }

  /**
   * Sends the operations of this turn at its end, with those that `prepare` adds then. Producers go first, so that a worker finds
   * the jobs that were added in the same turn.
   */
  flushSoon(prepare?: () => void): void {
    if (prepare !== undefined) this.beforeFlush.add(prepare)
    if (this.isFlushPlanned) return
    this.isFlushPlanned = true
    this.scheduler.endOfTurn(() => {
      for (const run of this.beforeFlush) run()
      this.beforeFlush.clear()
      this.isFlushPlanned = false
      this.withDeadline.batches.flush()
      this.withoutDeadline.batches.flush()
    })
  }

  /** The wake-ups of a queue that has workers in this process. */
  wakeupsOf(queue: string): Wakeups | undefined {
    return this.wakeups.get(queue)
  }

  /** Registers a worker, which must leave again. */
  joinWakeups(queue: string): Wakeups {
    const wakeups = this.wakeups.get(queue) ?? new Wakeups(this, queue, () => this.wakeups.delete(queue))
    this.wakeups.set(queue, wakeups)
    wakeups.join()
    return wakeups
  }

  private createLane(timeoutMs: number | undefined): Lane {
    const batches = new Batches(this, timeoutMs)
    return { batches, reads: new Reads(this, batches) }
  }

  private accept(cluster: BullmqCluster): BullmqCluster {
    const { store, programs } = Object(cluster) as Partial<BullmqCluster>
    if (typeof store?.watch !== 'function' || typeof programs?.call !== 'function')
      throw new NitroError('InvalidArgument', 'bullmqBackend takes a node, a client, or a promise of either')
    this.scheduler = timeOf(store).scheduler
    this.clock = timeOf(store).clock
    this.opened = cluster
    return cluster
  }
}

function isPromiseLike<T>(value: T | PromiseLike<T>): value is PromiseLike<T> {
  return typeof (value as Partial<PromiseLike<T>> | undefined)?.then === 'function'
}
