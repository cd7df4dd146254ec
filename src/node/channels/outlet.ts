/** The messages and gaps that wait for one client of the relay. They leave as fast as the client reads them. */
import { encode } from '../../../net/gossip/codec.ts'
import { channelLimits, fromRelay, weightOf } from '../../channels/index.ts'
import { Fifo } from '../../waiting/index.ts'

/** Beyond this, a client may be only one more window behind. */
const sharedBytesMax = 128 << 20
/** A client that is further behind than this gets the answer to its batch once it has caught up, or has read this much. */
const answerBytesMax = 4 * channelLimits.windowBytes
const gapFrame = /* @__PURE__ */ encode(fromRelay, { type: 'gap' })

/** A frame that all its receivers share. */
export interface SharedFrame {
  readonly bytes: Uint8Array
  holders: number
}

export class Outlet {
  readonly send: (frame: Uint8Array) => void
  /** What waits for all clients of the relay, with each frame counted once. */
  private readonly total: { bytes: number }
  private readonly waiting = new Fifo<SharedFrame>()
  private waitingBytes = 0
  private unreadBytes = 0
  private held: { readonly answer: Uint8Array; bytesBefore: number } | undefined

  constructor(send: Outlet['send'], total: Outlet['total']) {
    this.send = send
    this.total = total
  }

  /** Returns false if the client is too far behind. It then gets a gap in place of everything that waited before. */
  push(frame: SharedFrame): boolean {
    const limit = this.total.bytes > sharedBytesMax ? channelLimits.windowBytes : channelLimits.queueBytes
    const fits = this.waitingBytes < limit
    if (!fits) {
      this.clear()
      this.gap()
    }
    this.waiting.push(frame)
    this.waitingBytes += weightOf(frame.bytes)
    if (frame.holders++ === 0) this.total.bytes += weightOf(frame.bytes)
    this.pump()
    return fits
  }

  gap(): void {
    this.push({ bytes: gapFrame, holders: 0 })
  }

  /** Processes that publish faster than they read would otherwise overrun each other, and themselves. */
  answer(frame: Uint8Array): void {
    this.held = { answer: frame, bytesBefore: Math.min(this.waitingBytes - answerBytesMax, answerBytesMax) }
    this.pump()
  }

  read(bytes: number): void {
    this.unreadBytes = Math.max(0, this.unreadBytes - bytes)
    this.pump()
  }

  clear(): void {
    while (!this.waiting.isEmpty) this.take()
  }

  private pump(): void {
    while (this.unreadBytes < channelLimits.windowBytes && !this.waiting.isEmpty) {
      const bytes = this.take()
      this.unreadBytes += weightOf(bytes)
      this.send(bytes)
    }
    const { held } = this
    if (held === undefined || held.bytesBefore > 0) return
    this.held = undefined
    this.send(held.answer)
  }

  private take(): Uint8Array {
    const frame = this.waiting.shift() as SharedFrame
    this.waitingBytes -= weightOf(frame.bytes)
    if (this.held !== undefined) this.held.bytesBefore -= weightOf(frame.bytes)
    if (--frame.holders === 0) this.total.bytes -= weightOf(frame.bytes)
    return frame.bytes
  }
}
