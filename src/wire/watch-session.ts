/**
 * Resumes watches when connections break or nodes stop, without losing or repeating events.
 *
 * A watch's cursor is the first revision that it has not delivered. When an attempt ends with a transient error,
 * another starts at that revision, on whichever node is connected then. The rules are:
 * - Only whole revisions are delivered. If an attempt ends inside a revision, its partial chunks are dropped and
 *   fetched again.
 * - Only deliveries and progress marks move the cursor; a lagging node cannot move it back.
 * - Bytes that the consumer has received but not consumed also count against the flow-control credit of the next
 *   attempt.
 */
import { isNitroError, NitroError } from '../../base/index.ts'
import type { Backoff, Random, Scheduler, Timer } from '../../base/index.ts'
import type { Caller, DecodedRevision } from '../../execution/codec.ts'
import type { WatchDelivery, WatchHandle, WatchListener, WatchRequest } from '../api/index.ts'
import { requestBackoff } from './alarm.ts'
import { isRetryable } from './requests.ts'
import type { WatchChannel, WatchChunk, WatchPort, WatchSink } from './watch-channel.ts'

/** A request for a watch, with the user for whom it is: undefined for the channel's own user. */
type WatchFor = WatchRequest & { readonly caller?: Caller | undefined }

/** The largest single revision that is put together for a watch. If a revision is larger, the watch ends with `RequestTooLarge`. */
const revisionBytesMax = 64 << 20

export interface WatchSessionOptions {
  readonly scheduler: Scheduler
  readonly random: Random
  readonly channel: WatchChannel
  /** Tries to remove the cause of an error that would end a watch. The watch is opened again if that succeeds. */
  readonly recover?: (error: NitroError) => Promise<void> | undefined
}

/** All watches of one client or node. */
export class WatchSession {
  readonly scheduler: Scheduler
  readonly channel: WatchChannel
  private readonly recover: WatchSessionOptions['recover']
  private readonly backoff: Backoff
  private readonly live = new Set<ResumingWatch>()
  private waiting: ResumingWatch[] = []
  private retryTimer: Timer | undefined
  private closedWith: NitroError | undefined

  constructor({ scheduler, random, channel, recover }: WatchSessionOptions) {
    this.recover = recover
    this.scheduler = scheduler
    this.channel = channel
    this.backoff = requestBackoff(random)
  }

  get size(): number {
    return this.live.size
  }

  /** Begins a watch; it is opened at the end of this turn. */
  watch(request: WatchFor, listener: WatchListener): WatchHandle {
    const watch = new ResumingWatch(this, request, listener)
    this.live.add(watch)
    this.scheduler.endOfTurn(() => {
      if (this.closedWith !== undefined) watch.fail(this.closedWith)
      else watch.attempt()
    })
    return watch
  }

  /** For {@link ResumingWatch} only: makes another attempt after a while, or fails the watch. */
  attemptEnded(watch: ResumingWatch, error: NitroError): void {
    if (isRetryable(error)) return this.retry(watch)
    const recovered = this.recover?.(error)
    if (recovered === undefined) return watch.fail(error)
    recovered.then(
      () => this.live.has(watch) && this.retry(watch),
      () => watch.fail(error),
    )
  }

  private retry(watch: ResumingWatch): void {
    this.waiting.push(watch)
    this.retryTimer ??= this.scheduler.after(this.backoff.nextMs(), () => this.attemptAll())
  }

  private attemptAll(): void {
    this.retryTimer?.cancel()
    this.retryTimer = undefined
    const waiting = this.waiting
    this.waiting = []
    for (const watch of waiting) watch.attempt()
  }

  /** Retries all waiting watches immediately, because a node is available again. */
  retryNow(): void {
    this.backoff.reset()
    if (this.retryTimer !== undefined) this.attemptAll()
  }

  /** For {@link ResumingWatch} only: resets the backoff after a watch has opened. */
  resetBackoff(): void {
    this.backoff.reset()
  }

  /** For {@link ResumingWatch} only: removes a watch that has ended. */
  remove(watch: ResumingWatch): void {
    this.live.delete(watch)
  }

  /** Ends all watches with `Closed`. `cause` is the reason why the engine ended, if it was not closed by its owner. */
  close(cause?: NitroError): void {
    if (this.closedWith !== undefined) return
    this.closedWith = new NitroError('Closed', 'the engine is closed', { cause })
    this.retryTimer?.cancel()
    for (const watch of this.live) watch.fail(this.closedWith)
  }
}

/** Several chunks, delivered together because they hold parts of one revision. */
class JoinedChunks implements WatchDelivery {
  readonly sizeBytes: number
  private readonly chunks: readonly WatchChunk[]

  /** `sizeBytes`: the bytes that the owner has to consume, those of the last chunk. Credit for the others was given back before. */
  constructor(chunks: readonly WatchChunk[], sizeBytes: number) {
    this.chunks = chunks
    this.sizeBytes = sizeBytes
  }

  revisions(): readonly DecodedRevision[] {
    const out: DecodedRevision[] = []
    for (const { revision, events } of this.chunks.flatMap((chunk) => chunk.revisions())) {
      const last = out.at(-1)
      // A chunk's own revisions are shared with other watches, so they must not be changed.
      if (last?.revision === revision) out[out.length - 1] = { revision, events: [...last.events, ...events] }
      else out.push({ revision, events })
    }
    return out
  }
}

class ResumingWatch implements WatchHandle, WatchSink {
  private readonly session: WatchSession
  private readonly request: WatchFor
  private readonly listener: WatchListener
  private port: WatchPort | undefined
  /** The first revision that was not delivered; 0 until the watch was opened for the first time. */
  private next: number
  private announced = false
  /** Chunks of a revision that is not complete yet. */
  private held: WatchChunk[] = []
  private heldBytes = 0
  /** Bytes that were delivered and that the owner has not consumed. */
  private unusedBytes = 0
  /** Consumed bytes that have not been returned to the node as credit yet. */
  private unreportedBytes = 0
  private asked = false
  private silence: Timer | undefined
  private ending = false

  constructor(session: WatchSession, request: WatchFor, listener: WatchListener) {
    this.session = session
    this.request = request
    this.listener = listener
    this.next = request.fromRevision
  }

  /** Tries to open the watch at its next revision. */
  attempt(): void {
    if (this.ending) return
    const { request } = this
    this.unreportedBytes = 0
    const creditBytes = Math.max(0, request.creditBytes - this.unusedBytes)
    const port = this.session.channel.watch({ ...request, fromRevision: this.next, creditBytes }, this)
    if (isNitroError(port)) return this.ended(port)
    this.port = port
    if (this.asked) port.progress()
  }

  opened(revision: number): void {
    this.session.resetBackoff()
    if (this.next === 0) this.next = revision + 1
    if (this.announced) return
    this.announced = true
    this.restartIdleTimer()
    this.listener.opened(revision)
  }

  chunk(chunk: WatchChunk): void {
    if (chunk.more) {
      this.hold(chunk)
      return
    }
    const { held } = this
    const delivery = held.length === 0 ? chunk : new JoinedChunks([...held, chunk], chunk.sizeBytes)
    this.held = []
    this.heldBytes = 0
    this.next = chunk.through + 1
    this.unusedBytes += chunk.sizeBytes
    this.restartIdleTimer()
    this.listener.delivered(delivery)
  }

  /** Keeps a part of a revision. Its credit is given back at once, because the rest must come even if the owner consumes nothing. */
  private hold(chunk: WatchChunk): void {
    this.held.push(chunk)
    this.heldBytes += chunk.sizeBytes
    this.port?.credit(chunk.sizeBytes)
    if (this.heldBytes <= revisionBytesMax) return
    const message = `one revision has more than ${revisionBytesMax} bytes for this watch; watch fewer keys, or without prev`
    this.fail(new NitroError('RequestTooLarge', message))
  }

  progress(revision: number, asked: boolean): void {
    if (revision < this.next - 1 || this.next === 0 || this.held.length > 0) return
    this.next = revision + 1
    if (!asked || !this.asked) return
    this.asked = false
    this.restartIdleTimer()
    this.listener.progress(revision)
  }

  ended(error: NitroError): void {
    if (this.ending) return
    this.port = undefined
    this.held = []
    this.heldBytes = 0
    this.session.attemptEnded(this, error)
  }

  consumed(bytes: number): void {
    this.unusedBytes -= bytes
    this.unreportedBytes += bytes
    if (this.port === undefined || this.unreportedBytes < this.request.creditBytes / 4) return
    this.port.credit(this.unreportedBytes)
    this.unreportedBytes = 0
  }

  requestProgress(): void {
    if (this.ending || this.asked) return
    this.asked = true
    this.port?.progress()
  }

  /** Restarts the idle timer: after `progressMs` without a delivery, a progress mark is requested. */
  private restartIdleTimer(): void {
    const { progressMs } = this.request
    if (progressMs === 0) return
    this.silence?.cancel()
    this.silence = this.session.scheduler.after(progressMs, () => this.requestProgress())
  }

  close(): void {
    if (this.ending) return
    this.ending = true
    this.silence?.cancel()
    this.held = []
    this.port?.close()
    this.port = undefined
    this.session.remove(this)
  }

  /** Ends the watch for good, and tells the listener why. */
  fail(error: NitroError): void {
    if (this.ending) return
    this.close()
    this.listener.ended(error)
  }
}
