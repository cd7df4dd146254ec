/**
 * The base class of links over Node sockets (WebSocket and raw TCP). It batches writes, bounds the send buffer and
 * sends keepalive pings.
 */
import type { Socket } from 'node:net'
import { emptyBytes, NitroError, type Scheduler, type Timer } from '../../base/index.ts'
import type { LinkSecurity } from '../link/encryption.ts'
import { tooLarge } from '../link/close-reasons.ts'
import { Inbox } from '../link/inbox.ts'
import type { Outbox } from './outbox.ts'
import type { Link, LinkHandlers, LinkLimits } from '../link/transport.ts'
import type { WsLinkOptions } from './wslink-options.ts'

/** When this many bytes wait, they are sent at once: waiting for the end of the turn saves nothing any more. */
const flushBytes = 256 * 1024
const missedMax = 3

export abstract class SocketLink implements Link {
  readonly remote: string
  readonly security: LinkSecurity | undefined
  protected readonly socket: Socket
  protected readonly limits: LinkLimits
  protected readonly scheduler: Scheduler
  protected readonly inbox: Inbox
  protected closed = false
  private readonly outbox: Outbox
  private readonly keepaliveMs: number
  private readonly missedMax: number
  private keepalive: Timer
  private bytesReadBefore = 0
  private missed = 0
  /** Whether a flush is scheduled, or the owner has promised to call `flush` (then `held` is set, too). */
  private flushing = false
  private held = false
  private refused = false

  constructor(socket: Socket, outbox: Outbox, options: Omit<WsLinkOptions, 'arena' | 'masked'>) {
    this.socket = socket
    this.outbox = outbox
    this.remote = options.remote
    this.security = options.security
    this.limits = options.limits
    this.scheduler = options.scheduler
    this.keepaliveMs = options.keepaliveMs
    this.missedMax = Math.max(missedMax, Math.ceil((options.silenceMs ?? 0) / options.keepaliveMs))
    this.inbox = new Inbox(options.scheduler)
    this.keepalive = this.scheduler.after(this.keepaliveMs, this.checkAlive)
  }

  /** Whether frames can be written. */
  protected abstract isOpen(): boolean
  protected abstract read(isOn: boolean): void
  protected abstract ping(): void
  /** Closes gracefully: sends the close reason after all written frames, then ends the connection. */
  protected abstract part(error: NitroError | undefined): void
  /** Ends the connection at once. */
  protected abstract break(): void

  get bufferedBytes(): number {
    return this.outbox.bytes + this.socket.writableLength
  }

  get receivedBytes(): number {
    return this.socket.bytesRead
  }

  start(handlers: LinkHandlers): void {
    this.inbox.start(handlers)
    this.read(true)
  }

  pause(): void {
    this.inbox.pause()
    this.read(false)
  }

  resume(): void {
    this.inbox.resume()
    if (!this.inbox.closedToFrames) this.read(true)
  }

  send(frame: Uint8Array): boolean {
    return this.sendParts([frame])
  }

  sendParts(parts: readonly Uint8Array[]): boolean {
    return this.take(parts, false)
  }

  sendCopy(parts: readonly Uint8Array[]): boolean {
    return this.take(parts, true)
  }

  private take(parts: readonly Uint8Array[], copy: boolean): boolean {
    if (this.closed || !this.isOpen()) return false
    let length = 0
    for (const part of parts) length += part.length
    if (length > this.limits.maxFrameBytes) {
      this.close(tooLarge(`a frame of ${length} bytes is above the limit of ${this.limits.maxFrameBytes}`))
      return false
    }
    if (this.bufferedBytes + length > this.limits.maxBufferedBytes) {
      this.refuse()
      return false
    }
    this.outbox.append(parts, length, copy)
    if (this.outbox.bytes >= flushBytes) {
      this.flush()
    } else if (!this.flushing) {
      this.flushing = true
      this.scheduler.endOfTurn(this.flushTurn)
    }
    return true
  }

  close(error?: NitroError): void {
    if (this.closed) return
    this.flush()
    this.end(error, true)
    this.part(error)
    this.read(true)
  }

  private readonly flushTurn = (): void => {
    this.flushing = false
    this.flush()
  }

  hold(): void {
    if (!this.flushing) {
      this.held = true
      this.flushing = true
    }
  }

  flush(): void {
    if (this.held) {
      this.held = false
      this.flushing = false
    }
    if (this.outbox.bytes === 0) return
    const chunks = this.outbox.take()
    if (!this.isOpen()) return
    const socket = this.socket
    // TLS encrypts, and thereby copies, its input immediately, unless earlier writes are still pending.
    const isCopied = this.security !== undefined && socket.writableLength === 0
    const last = chunks.length - 1
    if (last > 0) socket.cork()
    for (let i = 0; i < last; i++) socket.write(chunks[i] as Uint8Array)
    // A write with a callback costs the stream an additional tick, even if the system takes the bytes at once.
    socket.write(chunks[last] as Uint8Array, this.refused ? this.written : undefined)
    if (last > 0) socket.uncork()
    // Nearly always the kernel has taken all bytes by then.
    if (isCopied || socket.writableLength === 0) this.outbox.written()
  }

  /**
   * After a frame was refused, every write gets a completion callback to detect drain. An empty write does so for the
   * bytes already in the socket.
   */
  private refuse(): void {
    if (this.refused) return
    this.refused = true
    if (this.socket.writableLength > 0) this.socket.write(emptyBytes, this.written)
  }

  private readonly written = (): void => {
    if (!this.refused || this.bufferedBytes > this.limits.maxBufferedBytes / 2) return
    this.refused = false
    this.inbox.drained()
  }

  private readonly checkAlive = (): void => {
    if (this.closed) return
    if (this.socket.bytesRead !== this.bytesReadBefore) {
      this.bytesReadBefore = this.socket.bytesRead
      this.missed = 0
    } else {
      // While paused, nothing is read, so silence proves nothing. Pings are still sent, so that the peer does not time
      // out.
      if (!this.inbox.closedToFrames) this.missed++
      if (this.missed >= this.missedMax) {
        this.fail(new NitroError('ConnectionClosed', `no sign of life for ${this.keepaliveMs * this.missedMax} ms`))
        this.break()
        return
      }
      if (this.isOpen()) this.ping()
    }
    this.keepalive = this.scheduler.after(this.keepaliveMs, this.checkAlive)
  }

  /** The other side or the network has ended the link. */
  protected fail(error: NitroError | undefined): void {
    if (!this.closed) this.end(error, false)
  }

  private end(error: NitroError | undefined, drop: boolean): void {
    this.closed = true
    this.keepalive.cancel()
    this.inbox.end(error, drop)
  }
}
