/**
 * When open changes leave for the log. The first one leaves at once. Later ones leave together, 100 ms after the last sending, or at once
 * if somebody waits for them, but never before the last sending is answered. Without an answer the sending is repeated with growing pauses,
 * for as long as it takes.
 *
 * "At once" is when the code that runs has come to its end: nothing reaches the network earlier, and what that code changes besides is in
 * the same command.
 */
import { fraction, isNitroError } from '../../base/index.ts'
import type { Clock, Random, Scheduler, Timer } from '../../base/index.ts'

export interface DocumentPorts {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly random: Random
  /** Deadline of requests without `timeoutMs`, in milliseconds. Default 10,000. */
  readonly defaultTimeoutMs?: number | undefined
  /** What is known of the way to the log. Without it one tries. */
  readonly network?: Network | undefined
}

export interface Network {
  isUp(): boolean
  /** Resolves when the log can be reached, or a first attempt has failed. */
  known(): Promise<void>
}

/** One sending. */
export interface Sending {
  /** Sends, and takes the answer in. */
  run(): Promise<void>
  /** The log refused it for good. What is open afterwards is sent again. May reject as `run` does: then all of it is tried again. */
  refused(error: Error): Promise<void>
}

/** What there is to send. */
export interface Sendable {
  /** Whether anything is open. */
  hasAny(): boolean
  /** What is to be sent; undefined if nothing is open. */
  next(): Sending | undefined
  /** Nothing can ever be sent again. */
  ended(error: Error): void
}

const gapMs = 100
const pauseMinMs = 50
const pauseMaxMs = 5_000

/**
 * Errors that say something about the change. Whatever else goes wrong passes: lost connections, full queues, an expired login, a cluster
 * that is being upgraded.
 */
const refusals: ReadonlySet<string> = new Set([
  'Conflict',
  'DocumentGone',
  'HistoryCompacted',
  'InsufficientRights',
  'InvalidArgument',
  'KeyTooLarge',
  'LeaseNotFound',
  'LimitExceeded',
  'NotCanonical',
  'PastMissing',
  'PermissionDenied',
  'RequestTooLarge',
  'UnsupportedFormat',
  'ValueTooLarge',
])

export class Sender {
  private readonly ports: DocumentPorts
  private readonly open: Sendable
  private timer: Timer | undefined
  private sentMs = -Infinity
  private pauseMs = 0
  /** Since when sendings have had no answer of the log. */
  private askedMs: number | undefined
  private underWay: Promise<void> | undefined
  private held = 0
  private isAwaited = false
  private isLeaving = false
  private isClosed = false

  constructor(ports: DocumentPorts, open: Sendable) {
    this.ports = ports
    this.open = open
  }

  /** For how long the log has not answered; for ever if it can't be reached. */
  get waitedMs(): number {
    const { network, clock } = this.ports
    if (network?.isUp() === false) return Infinity
    return this.askedMs === undefined ? 0 : clock.monotonicMs() - this.askedMs
  }

  /** Something may be open. */
  wake(): void {
    if (this.isBusy || this.isLeaving) return
    if (!this.open.hasAny()) {
      this.isAwaited = false
      this.askedMs = undefined
      return
    }
    if (this.isAwaited && this.pauseMs === 0) return this.leave()
    if (this.timer !== undefined) return
    const waitMs = this.sentMs + Math.max(gapMs, this.pauseMs) - this.ports.clock.monotonicMs()
    if (waitMs <= 0) return this.leave()
    this.timer = this.ports.scheduler.after(waitMs, () => {
      this.timer = undefined
      this.wake()
    })
  }

  /** Somebody waits until the log has what is open. */
  hasten(): void {
    this.isAwaited = true
    this.wake()
  }

  /** The log can be reached again, or takes changes again: there is no reason to wait any longer. */
  hurry(): void {
    if (this.pauseMs === 0) return
    this.pauseMs = 0
    this.timer?.cancel()
    this.timer = undefined
    this.wake()
  }

  /** Runs `work` while nothing is sent. */
  async alone<T>(work: () => Promise<T>): Promise<T> {
    this.held++
    try {
      while (this.underWay !== undefined) await this.underWay
      return await work()
    } finally {
      this.held--
      this.wake()
    }
  }

  close(): void {
    this.isClosed = true
    this.timer?.cancel()
  }

  private get isBusy(): boolean {
    return this.underWay !== undefined || this.held > 0 || this.isClosed
  }

  private leave(): void {
    this.isLeaving = true
    void Promise.resolve().then(() => this.send())
  }

  private send(): void {
    this.isLeaving = false
    if (this.isBusy || this.ports.network?.isUp() === false) return
    const sending = this.open.next()
    this.isAwaited = false
    if (sending === undefined) return
    this.sentMs = this.ports.clock.monotonicMs()
    this.askedMs ??= this.sentMs
    this.underWay = this.settle(sending).then((isDone) => {
      this.underWay = undefined
      if (isDone) this.pauseMs = 0
      else {
        this.sentMs = this.ports.clock.monotonicMs()
        this.pauseMs = Math.min(pauseMaxMs, Math.max(pauseMinMs, this.pauseMs * (1.5 + fraction(this.ports.random))))
      }
      this.wake()
    })
  }

  /** Whether the sending is settled, and need not be repeated after a pause. */
  private async settle(sending: Sending): Promise<boolean> {
    try {
      await sending.run()
      this.askedMs = undefined
      return true
    } catch (error) {
      if (isNitroError(error, 'Closed')) return this.stop(error)
      // The log works, and is about to forget what these changes build on.
      if (isNitroError(error, 'Overloaded') && error.details['reason'] === 'folding') this.askedMs = undefined
      // Anything but a NitroError is a mistake of this program, which no repetition mends.
      if (isNitroError(error) && !refusals.has(error.code)) return false
      this.askedMs = undefined
      try {
        await sending.refused(error as Error)
        return true
      } catch (second) {
        this.askedMs = this.sentMs
        return (!isNitroError(second) || second.code === 'Closed') && this.stop(second as Error)
      }
    }
  }

  private stop(error: Error): true {
    this.close()
    this.open.ended(error)
    return true
  }
}
