/** The sending half of one link's calls. Once a frame is given here it leaves, unless the link ends before. */
import { ByteWriter, emptyBytes, type Scheduler } from '../../../../base/index.ts'
import type { Session } from '../../../../net/index.ts'

/** Frames up to this size are put together in memory that is used again: that costs less than passing the pieces on. */
const copiedBytesMax = 2048

interface Waiting {
  readonly kind: number
  readonly parts: readonly Uint8Array[]
}

/** Whoever waits until the link has room. */
export interface Stalled {
  resume(): void
}

export class Outlet {
  /** For the part of a frame that comes before its message. Whoever writes to it calls {@link Outlet.send} next. */
  readonly writer: ByteWriter = new ByteWriter(2 * copiedBytesMax)
  private readonly session: Session
  private readonly scheduler: Scheduler
  private readonly changed: ((isFull: boolean) => void) | undefined
  private isGathering = false
  /** Frames that the link had no room for, oldest first. */
  private waiting: Waiting[] = []
  private stalled = new Set<Stalled>()

  /** `changed` hears when the link has no more room, and when it has some again. */
  constructor(session: Session, scheduler: Scheduler, changed?: (isFull: boolean) => void) {
    this.session = session
    this.scheduler = scheduler
    this.changed = changed
  }

  /** Frames came: what follows from them, also by way of promises, leaves together before the next I/O event. */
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
  whenFree(one: Stalled): void {
    this.stalled.add(one)
  }

  /** The link is over. */
  drop(): void {
    this.waiting = []
    this.stalled.clear()
  }
}
