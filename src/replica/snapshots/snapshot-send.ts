/**
 * Sends a snapshot to one peer, with a window of chunks in flight. After a broken link it resumes at the chunk that the
 * receiver requests.
 *
 * It reads from a frozen view, so the state may change meanwhile. The log from the view's index on is kept until the
 * receiver has caught up (`log-holds.ts`).
 */
import { messageOf } from '../../../base/index.ts'
import type { KvSnapshot, Logger } from '../../../base/index.ts'
import { encodeChunk, encodeControl } from './snapshot-frames.ts'
import type { SnapshotControl } from './snapshot-frames.ts'

/** How long both ends keep a transfer while their link is down. */
export const outageMsMax = 120_000
const idleMs = 30_000
/** After so much silence the receiver is asked again: its last message may have been lost while its control link was down. */
const remindMs = 3_000

export interface OutgoingSnapshotOptions {
  readonly id: number
  readonly to: number
  readonly index: number
  readonly repair: boolean
  /** The raft message that the receiver steps when it has everything; empty for a repair. */
  readonly message: Uint8Array
  readonly view: KvSnapshot
  readonly chunks: AsyncIterator<Uint8Array, unknown>
  readonly logger: Logger
  readonly nowMs: () => number
  /** Sends on the bulk link; false when it is down or full. */
  readonly sendControl: (payload: Uint8Array) => boolean
  readonly sendChunk: (parts: readonly Uint8Array[]) => boolean
  /** Chunks in flight, at most. Default: 16. */
  readonly windowChunks?: number
  /** The state can't be read any further. */
  readonly failed: (error: unknown) => void
  readonly finished: (ok: boolean) => void
}

export class OutgoingSnapshot {
  readonly options: OutgoingSnapshotOptions
  private readonly window = new Map<number, Uint8Array>()
  private begun = false
  private generated = 0
  private sent = 0
  private exhausted = false
  private pumping = false
  private over = false
  /** When the receiver was last heard of; `remindedMs` is when it was last reminded. */
  private lastMs: number
  private remindedMs: number

  constructor(options: OutgoingSnapshotOptions) {
    this.options = options
    this.lastMs = options.nowMs()
    this.remindedMs = this.lastMs
    this.pump()
  }

  /** Goes on sending as far as window and link allow. */
  pump(): void {
    if (this.pumping || this.over) return
    this.pumping = true
    this.run().then(
      () => (this.pumping = false),
      (error: unknown) => {
        if (this.over) return
        this.options.logger.error({ reason: messageOf(error), to: this.options.to }, 'snapshot not sent')
        this.finish(false)
        this.options.failed(error)
      },
    )
  }

  private async run(): Promise<void> {
    const { id, sendChunk, windowChunks = 16 } = this.options
    while (!this.over) {
      if (!this.begun) {
        if (!this.sendBegin()) return
        this.begun = true
        this.sent = this.first
      }
      const ready = this.window.get(this.sent)
      if (ready !== undefined) {
        if (!sendChunk(encodeChunk(id, this.sent, ready))) return
        this.sent++
        continue
      }
      if (this.exhausted || this.window.size >= windowChunks) return
      const next = await this.options.chunks.next()
      if (next.done === true) this.exhausted = true
      else this.window.set(this.generated++, next.value)
    }
  }

  private sendBegin(): boolean {
    const { id, repair, message, sendControl } = this.options
    return sendControl(encodeControl({ type: 'begin', id, repair, first: this.first, message }))
  }

  /** The receiver has everything below `next`; with `resume`, it asks to send again from there. */
  want(control: Extract<SnapshotControl, { type: 'want' }>): void {
    this.lastMs = this.options.nowMs()
    for (const number of this.window.keys()) if (number < control.next) this.window.delete(number)
    if (control.resume) this.sent = Math.min(this.sent, control.next)
    this.pump()
  }

  /** Number of the first chunk that was not acknowledged. */
  get first(): number {
    return this.generated - this.window.size
  }

  /**
   * The link is back: sends `begin` and the whole window once more, since neither side knows which chunks were lost with the link. If the
   * receiver's process was started since, it refuses, unless the window starts with the very first chunk.
   */
  linkUp(): void {
    this.begun = false
    // The receiver gets time to answer, however long the link was down.
    this.lastMs = this.options.nowMs()
    this.pump()
  }

  /** Called once a tick: reminds a silent receiver, and gives up one that is silent for too long. */
  tick(awaitsLink = false): void {
    const nowMs = this.options.nowMs()
    if (nowMs - this.lastMs > (awaitsLink ? outageMsMax : idleMs)) {
      this.finish(false)
      return
    }
    // The receiver answers with the chunk that it wants next, or that it has everything.
    if (this.begun && nowMs - Math.max(this.lastMs, this.remindedMs) > remindMs && this.sendBegin()) {
      this.remindedMs = nowMs
    }
    this.pump()
  }

  /** Ends the transfer, because the receiver has finished or the snapshot is obsolete. */
  finish(ok: boolean): void {
    if (this.over) return
    this.over = true
    this.window.clear()
    this.options.view.close().catch((error: unknown) => {
      this.options.logger.warn({ reason: messageOf(error) }, 'snapshot view not closed')
    })
    this.options.finished(ok)
  }
}
