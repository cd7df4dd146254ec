/**
 * Credit-based flow control for streaming calls between apps, which limits how far a sender can get ahead of its
 * reader.
 *
 * A message may be sent while any credit is left, and costs its length plus a fixed overhead. So a message larger than
 * the whole window can still be sent, and empty messages are not free. The receiver returns credit once half a window
 * has been consumed.
 */
import { NitroError, serviceFrames } from '../../../../base/index.ts'
import type { SendQueue } from './send-queue.ts'

/** What a message costs beside its length: about what it takes in memory. */
const messageCost = 128

/** Where frames of one call go. */
export interface CallSink {
  readonly sendQueue: SendQueue
  readonly id: number
}

/** The sending side of one direction of a call. */
export class SendWindow {
  private readonly to: CallSink
  private readonly creditBytes: number
  private readonly waitingMax: number
  private room: number
  /** Messages waiting for credit, oldest first. Used only if the sender ignores backpressure. */
  private waiting: Uint8Array[] = []
  private waitingBytes = 0
  private last: (() => void) | undefined
  private writable: Promise<void> | undefined
  private wake: (() => void) | undefined

  constructor(to: CallSink, creditBytes: number, waitingMax: number) {
    this.to = to
    this.creditBytes = creditBytes
    this.room = creditBytes
    this.waitingMax = waitingMax
  }

  /**
   * Sends a message. If it returns a promise, wait for it before sending more. Throws `Overloaded` if too much has been
   * queued without waiting.
   */
  send(message: Uint8Array): Promise<void> | undefined {
    if (this.isOpen && this.waiting.length === 0) {
      this.post(message)
      if (this.isOpen) return undefined
    } else {
      if (this.waitingBytes > this.waitingMax) {
        throw new NitroError(
          'Overloaded',
          `${this.waitingBytes} bytes wait already: send no more before the promise resolves`,
        )
      }
      this.waiting.push(message)
      this.waitingBytes += message.length + messageCost
    }
    const { sendQueue } = this.to
    if (sendQueue.isFull) sendQueue.whenFree(this)
    this.writable ??= new Promise((resolve) => (this.wake = resolve))
    return this.writable
  }

  /** Calls `last` when every message was sent: at once, unless some wait. */
  finish(last: () => void): void {
    if (this.waiting.length === 0) last()
    else this.last = last
  }

  private get isOpen(): boolean {
    return this.room > 0 && !this.to.sendQueue.isFull
  }

  /** Adds credit returned by the peer. Throws `MalformedFrame` if that is more than was spent. */
  granted(bytes: number): void {
    this.room += bytes
    if (this.room > this.creditBytes) throw new NitroError('MalformedFrame', `call ${this.to.id} got too much credit`)
    this.resume()
  }

  /** Sends what may be sent. */
  resume(): void {
    const { sendQueue } = this.to
    let sent = 0
    while (sent < this.waiting.length && this.isOpen) {
      const message = this.waiting[sent++] as Uint8Array
      this.waitingBytes -= message.length + messageCost
      this.post(message)
    }
    if (sent > 0) this.waiting.splice(0, sent)
    if (sendQueue.isFull) sendQueue.whenFree(this)
    if (this.waiting.length > 0) return
    if (this.isOpen) this.release()
    const { last } = this
    this.last = undefined
    last?.()
  }

  /** Drops the queued messages and wakes the sender, because the call has ended. */
  drop(): void {
    this.waiting = []
    this.last = undefined
    this.release()
  }

  private release(): void {
    const { wake } = this
    this.writable = undefined
    this.wake = undefined
    wake?.()
  }

  private post(message: Uint8Array): void {
    this.room -= message.length + messageCost
    const { sendQueue, id } = this.to
    sendQueue.writer.uint(id)
    sendQueue.send(serviceFrames.data, message)
  }
}

/** The receiving side of one direction of a call. */
export class ReceiveWindow {
  private readonly to: CallSink
  private readonly creditBytes: number
  private room: number
  /** The total length and cost of the messages received but not yet consumed. */
  private heldBytes = 0
  private heldCost = 0
  private owed = 0

  constructor(to: CallSink, creditBytes: number) {
    this.to = to
    this.creditBytes = creditBytes
    this.room = creditBytes
  }

  /** Accounts for a received message. Throws `MalformedFrame` if the peer had no credit. */
  received(bytes: number): void {
    if (this.room <= 0) throw new NitroError('MalformedFrame', `call ${this.to.id} got more than it had credit for`)
    this.room -= bytes + messageCost
    this.heldBytes += bytes
    this.heldCost += bytes + messageCost
  }

  /** Accounts for consumed bytes, and returns credit when enough has accumulated. */
  consumed(bytes: number): void {
    this.heldBytes = Math.max(0, this.heldBytes - bytes)
    // A reader may report the bytes of several messages at once, so release all remaining overhead when nothing is
    // held.
    const cost = this.heldBytes === 0 ? this.heldCost : Math.min(bytes + messageCost, this.heldCost)
    this.heldCost -= cost
    this.owed += cost
    if (this.owed * 2 < this.creditBytes) return
    this.room += this.owed
    const { sendQueue, id } = this.to
    sendQueue.writer.uint(id)
    sendQueue.writer.uint(this.owed)
    this.owed = 0
    sendQueue.send(serviceFrames.credit)
  }
}
