/**
 * Lets the idle workers of one queue in this process sleep until a job may be ready.
 *
 * The process knows the queue's availability from the replies to its own calls, and from one watch. While a job is ready, each
 * piece of news wakes one worker, whose reply wakes the next. Among processes the program calls as many as there are jobs. The
 * others ask only if a job is still ready a little later, as when a called process has died.
 */
import { systemClock, timerMsMax } from '../../base/index.ts'
import type { Timer } from '../../base/index.ts'
import { onAbort, pause } from '../waiting/index.ts'
import type { Connection } from './connection.ts'
import { explained } from './errors.ts'
import { type Announcement, type Availability, QueueKeys } from './program/codec.ts'

const uncalledWaitMs = 50
const reopenPauseMs = 1000

const unknown: Availability = { isReady: true, due: 0 }

export class Wakeups {
  availability: Availability = unknown
  /** Why the watch cannot be opened. Workers then only ask from time to time. */
  failure: unknown
  private readonly connection: Connection
  private readonly onEnd: () => void
  private readonly ending = new AbortController()
  private readonly sleepers = new Set<() => void>()
  private workers = 0
  /** Of {@link availability}. */
  private revision = -1
  private timer: Timer | undefined

  constructor(connection: Connection, queue: string, onEnd: () => void) {
    this.connection = connection
    this.onEnd = onEnd
    // If there is no node or client, the workers' calls report that.
    this.follow(new QueueKeys(queue).availability).catch(() => {})
  }

  join(): void {
    this.workers++
  }

  leave(): void {
    if (--this.workers > 0) return this.plan(0)
    this.ending.abort()
    this.timer?.cancel()
    this.onEnd()
  }

  learn(revision: number, availability: Availability, waitMs = 0): void {
    if (revision < this.revision) return
    this.revision = revision
    this.availability = availability
    this.plan(waitMs)
  }

  /** Resolves when the worker should ask for a job, after `ms` at the latest, or when the signal aborts. */
  async sleep(ms: number, signal: AbortSignal): Promise<void> {
    if (this.availability.isReady || signal.aborted) return
    let wake!: () => void
    const woken = new Promise<void>((resolve) => (wake = resolve))
    const timer = this.connection.scheduler.after(Math.min(ms, timerMsMax), wake)
    const detach = onAbort(signal, wake)
    if (this.sleepers.add(wake).size === 1) this.plan(0)
    await woken
    timer.cancel()
    detach()
    this.sleepers.delete(wake)
    if (this.sleepers.size === 0) this.timer?.cancel()
  }

  /** Wakes the worker that has slept longest. */
  wakeOne(): void {
    const [wake] = this.sleepers
    if (wake === undefined) return
    this.sleepers.delete(wake)
    wake()
  }

  private plan(readyWaitMs: number): void {
    this.timer?.cancel()
    const { isReady, due } = this.availability
    if (this.sleepers.size === 0 || (!isReady && due === 0)) return
    const waitMs = isReady ? readyWaitMs : due - systemClock.wallMs()
    if (waitMs <= 0) this.wakeOne()
    else this.timer = this.connection.scheduler.after(Math.min(waitMs, timerMsMax), () => this.wakeOne())
  }

  private async follow(key: string): Promise<void> {
    const { signal } = this.ending
    const { store } = await this.connection.cluster
    while (!signal.aborted) {
      const watch = store.watch({ key, signal })
      try {
        // The watch has missed what happened up to this revision.
        this.learn(await watch.opened, unknown)
        this.failure = undefined
      } catch (error) {
        this.failure = explained(error)
        watch.close()
        await pause(this.connection.scheduler, reopenPauseMs, signal)
        continue
      }
      try {
        for await (const { revision, events } of watch) this.hear(revision, events.at(-1)?.entry?.json<Announcement>())
        return
      } catch {
        // It has fallen behind the history, or the cluster has been restored, and so may have lower revisions.
        this.revision = -1
      }
    }
  }

  private hear(revision: number, announcement: Announcement | undefined): void {
    if (announcement === undefined) return
    const isCalled = announcement.called?.includes(this.connection.id) ?? true
    this.learn(revision, announcement, isCalled ? 0 : uncalledWaitMs)
  }
}
