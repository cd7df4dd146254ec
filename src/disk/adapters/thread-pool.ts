/**
 * Runs calls in libuv's pool while that has a free thread, and in threads of our own while the application fills it
 * (ADR 0079). When a call is slow, a trivial one is queued as a probe. If that waits too, the pool is full.
 */
import { randomFill } from 'node:crypto'
import { setTimeout } from 'node:timers'
import { BlockingThread } from './blocking-thread.ts'

/** Each has a thread, so that a commit waits neither for large files, nor for another disk, nor for passwords. */
export type Workload = 'commits' | 'files' | 'elsewhere' | 'passwords'

export interface PoolCall<T> {
  readonly workload: Workload
  readonly inPool: () => Promise<T>
  readonly inThread: (thread: BlockingThread) => Promise<T>
  /**
   * Completes a call that is already queued in the full pool. It cannot be cancelled there, and may run at any time
   * until `queued` settles. Without this function, the caller waits for it.
   */
  readonly takeOver?: ((thread: BlockingThread, queued: Promise<T>) => Promise<T>) | undefined
}

export interface ThreadPoolPorts {
  /** Runs a function after one tick. */
  readonly later: (run: () => void) => void
  readonly probe: (done: () => void) => void
  readonly startThread: (replied: () => void) => Promise<BlockingThread>
}

interface QueuedCall {
  readonly tick: number
  readonly workload: Workload
  readonly takeOver: ((thread: BlockingThread) => void) | undefined
}

/** Time is counted in ticks, so that a pause of the event loop is not blamed on the pool. */
const tickMs = 25
const slowCallTicks = 2
const slowProbeTicks = 3
/** Progress stays visible for this long, so that a member sees it at its next tick. */
const progressTicks = 8
/** The threads end when the pool has not been full for this long. */
const quietTicks = 300_000 / tickMs
/** How often a thread that could not be started is tried again. */
const retryTicks = 5_000 / tickMs

export class ThreadPool {
  private readonly ports: ThreadPoolPorts
  /** Oldest first. */
  private readonly queued = new Set<QueuedCall>()
  private readonly threads = new Map<Workload, Promise<BlockingThread | undefined>>()
  private readonly failedStarts: Workload[] = []
  private callsInThreads = 0
  private takeOvers = 0
  private startingThreads = 0
  /** When a call that was taken over last made progress. */
  private progressTick = -Infinity
  private ticks = 0
  private isTicking = false
  /** When the unanswered probe was queued. */
  private probeTick: number | undefined
  /** When the pool was last full; undefined while calls go to the pool. */
  private fullTick: number | undefined

  constructor(ports: ThreadPoolPorts) {
    this.ports = ports
  }

  get isFull(): boolean {
    return this.probeTick !== undefined && this.ticks - this.probeTick >= slowProbeTicks
  }

  /** Whether queued calls are moving to a thread, and make progress. On a disk that hangs, this soon becomes false. */
  get isLeaving(): boolean {
    return this.fullTick !== undefined && (this.startingThreads > 0 || this.ticks - this.progressTick < progressTicks)
  }

  run<T>({ workload, inPool, inThread, takeOver }: PoolCall<T>): Promise<T> {
    if (this.fullTick !== undefined)
      return this.keepThreads(this.threadFor(workload).then((thread) => (thread ? inThread(thread) : inPool())))
    return new Promise((resolve, reject) => {
      const result = inPool()
      const call: QueuedCall = {
        tick: this.ticks,
        workload,
        takeOver: takeOver && ((thread): void => resolve(this.countTakeOver(takeOver(thread, result)))),
      }
      this.queued.add(call)
      result.then(
        (value) => this.queued.delete(call) && resolve(value),
        (error: Error) => this.queued.delete(call) && reject(error),
      )
      this.keepTicking()
    })
  }

  private keepThreads<T>(until: Promise<T>): Promise<T> {
    this.callsInThreads++
    return until.finally(() => this.callsInThreads--)
  }

  private countTakeOver<T>(until: Promise<T>): Promise<T> {
    this.takeOvers++
    return this.keepThreads(until).finally(() => this.takeOvers--)
  }

  private threadFor(workload: Workload): Promise<BlockingThread | undefined> {
    const thread = this.threads.get(workload) ?? this.startThread(workload)
    this.threads.set(workload, thread)
    return thread
  }

  private async startThread(workload: Workload): Promise<BlockingThread | undefined> {
    this.startingThreads++
    try {
      return await this.ports.startThread(() => {
        if (workload === 'commits' && this.takeOvers > 0) this.progressTick = this.ticks
      })
    } catch {
      this.failedStarts.push(workload)
      return undefined
    } finally {
      this.startingThreads--
    }
  }

  private keepTicking(): void {
    if (this.isTicking) return
    this.isTicking = true
    this.ports.later(() => this.tick())
  }

  private tick(): void {
    this.isTicking = false
    if (++this.ticks % retryTicks === 0) for (const one of this.failedStarts.splice(0)) this.threads.delete(one)
    if (this.isFull) this.leavePool()
    else if (this.ticks - (this.fullTick ?? Infinity) >= quietTicks && this.callsInThreads === 0) this.returnToPool()
    const [oldest] = this.queued
    const isSuspect = this.fullTick !== undefined || this.ticks - (oldest?.tick ?? Infinity) >= slowCallTicks
    if (isSuspect && this.probeTick === undefined) {
      this.probeTick = this.ticks
      this.ports.probe(() => (this.probeTick = undefined))
    }
    if (oldest !== undefined || this.probeTick !== undefined) this.keepTicking()
  }

  private leavePool(): void {
    this.fullTick = this.ticks
    for (const call of this.queued) {
      const { takeOver, workload } = call
      if (takeOver === undefined) continue
      void this.threadFor(workload).then((thread) => thread && this.queued.delete(call) && takeOver(thread))
    }
  }

  private returnToPool(): void {
    this.fullTick = undefined
    for (const starting of this.threads.values()) void starting.then((thread) => thread?.stop())
    this.threads.clear()
    this.failedStarts.length = 0
  }
}

export const threadPool: ThreadPool = new ThreadPool({
  later: (run) => void setTimeout(run, tickMs).unref(),
  // This needs neither a disk nor a descriptor.
  probe: (done) => randomFill(new Uint8Array(1), done),
  startThread: (replied) => BlockingThread.start(replied),
})

/** Runs a call that does no harm if it runs once more, at any later time. */
export function runRepeatable<T>(
  workload: Workload,
  inPool: () => Promise<T>,
  inThread: (thread: BlockingThread) => Promise<T>,
): Promise<T> {
  return threadPool.run({ workload, inPool, inThread, takeOver: inThread })
}
