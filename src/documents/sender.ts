/**
 * Schedules the requests that send a document's pending changes to the log. The first change is sent at once. Later
 * ones are batched and sent 100 ms after the previous request, or at once if a caller awaits them. At most one request
 * is in flight. After a transient failure it is retried with backoff, indefinitely.
 *
 * "At once" means in a microtask. Nothing could reach the network earlier, and all changes that the running code makes
 * go into the same command.
 */
import { NitroError, fraction, isNitroError } from '../../base/index.ts'
import type { Clock, Logger, Random, Scheduler, Timer } from '../../base/index.ts'
import type { DocumentWarning } from '../api/index.ts'

export interface DocumentPorts {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly random: Random
  /** Deadline of requests without `timeoutMs`, in milliseconds. Default 10,000. */
  readonly defaultTimeoutMs?: number | undefined
  /** Reports whether the log is reachable. If absent, requests are always attempted. */
  readonly network?: Network | undefined
  /** Gets the errors of listeners. */
  readonly logger?: Logger | undefined
  /** Passes a warning on to the application. Never throws. */
  readonly warn?: ((warning: DocumentWarning) => void) | undefined
}

export interface Network {
  isUp(): boolean
  /** Empty until the first connection. A client never moves on to another cluster. */
  clusterId?(): Uint8Array
  /** While it is down: why the cluster turns this client away, if it does. */
  readonly refusal?: NitroError | undefined
  /** Resolves when the log can be reached, or a first attempt has failed. */
  known(): Promise<void>
}

/** One attempt to send a request. */
export interface SendAttempt {
  /** Whether the request has so many bytes that its duration says nothing about the log. It counts as waiting only once it has failed. */
  readonly isLong: boolean
  /** Sends the request and processes the response. */
  run(): Promise<void>
  /**
   * Handles a permanent refusal. Changes that are still pending afterwards are sent again. If this rejects as `run`
   * does, the whole attempt is retried.
   */
  refused(error: Error): Promise<void>
}

/** The source of requests. */
export interface RequestSource {
  /** Whether any change is pending. */
  hasAny(): boolean
  /** Returns the next attempt; undefined if nothing is pending. */
  next(): SendAttempt | undefined
  /** The changes are kept, but are not committed until somebody acts. Called once for each cause. */
  heldUp(error: NitroError): void
  /** Nothing can ever be sent again. */
  ended(error: Error): void
}

const gapMs = 100
const pauseMinMs = 50
const pauseMaxMs = 5_000

/**
 * Errors that refuse the change itself. All others are transient: lost connections, full queues, an expired login, a
 * cluster that is being upgraded or has no room.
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

/** Whether repeating a read is in vain: the client is closed, the document is in the format of a newer release, or this is a bug. */
export function isFinal(error: unknown): boolean {
  if (!isNitroError(error)) return true
  // A document of Yjs ends the handle when it refuses a change, and the application then gets a copy.
  return error.code === 'Closed' || (error.code === 'UnsupportedFormat' && error.details['kind'] === undefined)
}

function isObstacle({ code, executed, retryable }: NitroError): boolean {
  return code === 'NoSpace' || (!retryable && executed === 'no')
}

export class Sender {
  /** Why the last attempt has failed, if waiting alone will not help: a full cluster, or a client that it turns away. */
  obstacle: NitroError | undefined
  /** The codes of the obstacles since the last commit. */
  private readonly reported = new Set<string>()
  private readonly ports: DocumentPorts
  private readonly open: RequestSource
  private timer: Timer | undefined
  private sentMs = -Infinity
  private pauseMs = 0
  /** When the oldest unanswered request was sent. */
  private askedMs: number | undefined
  private inFlight: Promise<void> | undefined
  private held = 0
  private isAwaited = false
  private isSendQueued = false
  private isClosed = false

  constructor(ports: DocumentPorts, open: RequestSource) {
    this.ports = ports
    this.open = open
  }

  /** How long the log has not responded; infinite while it is unreachable. */
  get waitedMs(): number {
    const { network, clock } = this.ports
    if (network?.isUp() === false) return Infinity
    return this.askedMs === undefined ? 0 : clock.monotonicMs() - this.askedMs
  }

  /** Sends or schedules a request if changes are pending. */
  wake(): void {
    if (this.isBusy || this.isSendQueued) return
    if (!this.open.hasAny()) {
      this.isAwaited = false
      this.askedMs = undefined
      return
    }
    if (this.isAwaited && this.pauseMs === 0) return this.sendSoon()
    if (this.timer !== undefined) return
    const waitMs = this.sentMs + Math.max(gapMs, this.pauseMs) - this.ports.clock.monotonicMs()
    if (waitMs <= 0) return this.sendSoon()
    this.timer = this.ports.scheduler.after(waitMs, () => {
      this.timer = undefined
      this.wake()
    })
  }

  /** Skips the batching delay, because a caller awaits the commit. */
  skipBatchDelay(): void {
    this.isAwaited = true
    this.wake()
  }

  /** Skips the backoff, because the log is reachable or accepts changes again. */
  skipBackoff(): void {
    if (this.pauseMs === 0) return
    this.pauseMs = 0
    this.timer?.cancel()
    this.timer = undefined
    this.wake()
  }

  /** Runs `work` while nothing is sent. */
  async whilePaused<T>(work: () => Promise<T>): Promise<T> {
    this.held++
    try {
      while (this.inFlight !== undefined) await this.inFlight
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
    return this.inFlight !== undefined || this.held > 0 || this.isClosed
  }

  private sendSoon(): void {
    this.isSendQueued = true
    void Promise.resolve().then(() => this.send())
  }

  private send(): void {
    this.isSendQueued = false
    const { network } = this.ports
    if (this.isBusy) return
    if (network?.isUp() === false) return network.refusal && this.meet(network.refusal)
    const attempt = this.open.next()
    this.isAwaited = false
    if (attempt === undefined) return
    this.sentMs = this.ports.clock.monotonicMs()
    if (!attempt.isLong) this.askedMs ??= this.sentMs
    this.inFlight = this.settle(attempt).then((isDone) => {
      this.inFlight = undefined
      if (isDone) this.pauseMs = 0
      else {
        this.sentMs = this.ports.clock.monotonicMs()
        this.pauseMs = Math.min(pauseMaxMs, Math.max(pauseMinMs, this.pauseMs * (1.5 + fraction(this.ports.random))))
      }
      this.wake()
    })
  }

  /** Runs an attempt. Returns false if it has to be retried after a pause. */
  private async settle(attempt: SendAttempt): Promise<boolean> {
    try {
      await attempt.run()
      this.obstacle = undefined
      this.reported.clear()
      this.askedMs = undefined
      return true
    } catch (error) {
      // Shared changes cannot be taken back, and a long one may yet be refused for its size.
      if (!isNitroError(error, 'Overloaded')) this.askedMs ??= this.sentMs
      if (isNitroError(error, 'Closed')) return this.stop(error)
      // Anything but a NitroError is a bug, which a retry would not fix.
      // A long change may never find room, and would hold up all later ones, also the one that takes it back.
      const isRefusal = !isNitroError(error) || refusals.has(error.code) || (attempt.isLong && error.code === 'NoSpace')
      this.meet(!isRefusal && isObstacle(error) ? error : undefined)
      // The log is not late. It is about to compact the document, and may then refuse these changes. Do not share them.
      if (awaitsFold(error)) this.askedMs = undefined
      if (!isRefusal) return false
      this.askedMs = undefined
      try {
        await attempt.refused(error as Error)
        return true
      } catch (second) {
        this.askedMs = this.sentMs
        return isFinal(second) && this.stop(second as Error)
      }
    }
  }

  /** Reports that the cluster turns this client away. Without pending changes, no request would show that. */
  reportRefusal(): void {
    const { network } = this.ports
    if (this.isClosed || this.open.hasAny()) return
    const refusal = network?.isUp() === false ? network.refusal : undefined
    if (refusal === undefined) this.reported.clear()
    else this.report(refusal, 'the document can neither receive nor send changes')
  }

  private meet(obstacle: NitroError | undefined): void {
    this.obstacle = obstacle
    if (obstacle === undefined || !this.open.hasAny()) return
    this.report(obstacle, 'changes are kept, but the cluster does not take them')
  }

  private report(obstacle: NitroError, effect: string): void {
    if (this.reported.has(obstacle.code)) return
    this.reported.add(obstacle.code)
    const message = `${effect}: ${obstacle.message}`
    this.open.heldUp(new NitroError(obstacle.code, message, { details: obstacle.details, cause: obstacle }))
  }

  private stop(error: Error): true {
    this.close()
    this.open.ended(error)
    return true
  }
}

/** Whether the log has put off a change because it must compact the document first. */
export function awaitsFold(error: unknown): boolean {
  return isNitroError(error, 'Overloaded') && ['folding', 'tail'].includes(String(error.details['reason']))
}
