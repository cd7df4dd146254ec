/**
 * Delays a Raft leader's commit notifications (appends without entries), so that the commit index can piggyback on the
 * next entries.
 *
 * Each notification costs both ends a frame and a response, so it is held while entries are expected soon (ADR 0024).
 * The delay is short, because followers serve reads and watches only up to the commit index that they know. Entries are
 * expected soon in two cases: more commands are pending, or entries followed each recent commit immediately, as with a
 * client that writes sequentially. Otherwise followers are notified before the writer gets its response.
 */
import type { Clock, Scheduler } from '../../../base/index.ts'
import type { Message } from '../../../consensus/index.ts'

/** The longest delay of a notification while more commands are pending, in ms. */
const busyWaitMs = 5
/**
 * The longest delay, in ms, once entries have immediately followed `steadyFrom` commits in a row. A delay that expires
 * resets the count.
 */
const nextWaitMs = 2
const steadyFrom = 16

export class CommitNotifier {
  private readonly clock: Clock
  private readonly scheduler: Scheduler
  private readonly wake: () => void
  /** Messages that wait, by peer. */
  private readonly held = new Map<number, Message>()
  /** Since when the oldest of the held messages waits. */
  private sinceMs = 0
  /** When the first notification since the last entries was produced; undefined once entries have followed it. */
  private firstHeldAtMs: number | undefined
  /** Commits in a row that entries followed at once. */
  private followed = 0
  private armed = false

  /** `wake` must schedule a turn of the driver, which calls {@link due}. */
  constructor(clock: Clock, scheduler: Scheduler, wake: () => void) {
    this.clock = clock
    this.scheduler = scheduler
    this.wake = wake
  }

  /**
   * Holds `message` if it is a commit notification, and returns whether it did. Any later append to the same peer
   * supersedes a held message.
   */
  hold(message: Message): boolean {
    if (message.type !== 'MsgApp') return false
    if (message.entries.length > 0) {
      this.held.delete(message.to)
      if (this.firstHeldAtMs !== undefined) {
        this.followed = this.clock.monotonicMs() - this.firstHeldAtMs <= nextWaitMs ? this.followed + 1 : 0
        this.firstHeldAtMs = undefined
      }
      return false
    }
    this.firstHeldAtMs ??= this.clock.monotonicMs()
    if (this.held.size === 0) this.sinceMs = this.clock.monotonicMs()
    this.held.set(message.to, message)
    return true
  }

  /** The messages that have to leave in this turn. */
  due(leader: { isBusyBeyond(index: number): boolean }): readonly Message[] {
    if (this.held.size === 0) return []
    const messages = [...this.held.values()]
    const isBusy = leader.isBusyBeyond(Math.max(...messages.map(({ commit }) => commit)))
    const isSteady = this.followed >= steadyFrom
    const waitMs = isBusy ? busyWaitMs : isSteady ? nextWaitMs : 0
    const leftMs = this.sinceMs + waitMs - this.clock.monotonicMs()
    if (leftMs > 0) {
      this.armTimer(leftMs)
      return []
    }
    if (!isBusy && isSteady) this.followed = 0
    this.held.clear()
    return messages
  }

  /**
   * Arms the single timer, which is armed again if the held messages are newer than it. A timer set while the leader
   * was busy can delay a later notification beyond `nextWaitMs`, but never beyond `busyWaitMs`.
   */
  private armTimer(leftMs: number): void {
    if (this.armed) return
    this.armed = true
    this.scheduler.after(leftMs, () => {
      this.armed = false
      if (this.held.size === 0) return
      const youngMs = this.sinceMs + nextWaitMs - this.clock.monotonicMs()
      if (youngMs > 0) this.armTimer(youngMs)
      else this.wake()
    })
  }

  /** Drops all held notifications when the role or the leader changes. */
  clear(): void {
    this.held.clear()
    this.firstHeldAtMs = undefined
    this.followed = 0
  }
}
