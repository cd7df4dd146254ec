/**
 * The send queue of a connection between apps. It batches frames and buffers them under backpressure. Every frame that
 * it accepts is sent, unless the connection closes first.
 */
import { ByteWriter, emptyBytes, type Scheduler } from '../../../../base/index.ts'
import type { Session } from '../../../../net/index.ts'

/** Frames up to this size are assembled in a reused buffer, which is cheaper than sending their parts separately. */
const copiedBytesMax = 2048

interface QueuedFrame {
  readonly kind: number
  readonly parts: readonly Uint8Array[]
}

/** A sender that is blocked by backpressure. */
export interface BlockedSender {
  resume(): void
}

export class SendQueue {
  /** Holds the part of a frame before its message. Call {@link SendQueue.send} right after writing to it. */
  readonly writer: ByteWriter = new ByteWriter(2 * copiedBytesMax)
  private readonly session: Session
  private readonly scheduler: Scheduler
  private readonly changed: ((isFull: boolean) => void) | undefined
  private isGathering = false
  /** Frames that the link had no room for, oldest first. */
  private waiting: QueuedFrame[] = []
  private stalled = new Set<BlockedSender>()

  /** `changed` is called when backpressure starts and when it ends. */
  constructor(session: Session, scheduler: Scheduler, changed?: (isFull: boolean) => void) {
    this.session = session
    this.scheduler = scheduler
    this.changed = changed
  }

  /**
   * Called when frames arrive. Batches the resulting output, including that of promise callbacks, and flushes it before
   * the next I/O event.
   */
  gather(): void {
    if (this.isGathering || this.scheduler.endOfTask === undefined) return
    this.isGathering = true
    this.session.hold()
    this.scheduler.endOfTask(this.flush)
  }

  private readonly flush = (): void => {
    this.isGathering = false
    this.session.flush()
  }

  /** Whether the other end, or the way to it, is so slow that nothing more should be sent. */
  get isFull(): boolean {
    return this.waiting.length > 0
  }

  /** Sends what was written to `writer`, followed by `message`, which belongs to the link from then on. */
  send(kind: number, message: Uint8Array = emptyBytes): void {
    const { writer, waiting } = this
    const isShort = writer.length + message.length <= copiedBytesMax
    if (isShort) writer.raw(message)
    if (waiting.length === 0 && isShort && this.session.sendCopy(kind, writer.view())) {
      writer.clear()
      return
    }
    const parts = isShort ? [writer.take()] : [writer.take(), message]
    writer.clear()
    if (waiting.length === 0 && !isShort && this.session.sendParts(kind, parts)) return
    waiting.push({ kind, parts })
    if (waiting.length === 1) this.changed?.(true)
  }

  /** Sends a frame of a kind that has no content. */
  signal(kind: number): void {
    this.writer.clear()
    this.send(kind)
  }

  /** The link has room again. */
  drain(): void {
    const { waiting } = this
    let sent = 0
    for (const { kind, parts } of waiting) {
      if (!this.session.sendParts(kind, parts)) break
      sent++
    }
    if (sent === 0) return
    waiting.splice(0, sent)
    if (waiting.length > 0) return
    this.changed?.(false)
    const { stalled } = this
    this.stalled = new Set()
    for (const one of stalled) one.resume()
  }

  /** Resumes `one` when the link has room again. */
  whenFree(one: BlockedSender): void {
    this.stalled.add(one)
  }

  /** Discards the queue after the connection has closed. */
  drop(): void {
    this.waiting = []
    this.stalled.clear()
  }
}
