/**
 * A session is a link whose handshake has completed. It carries typed messages, framed as [version u8][kind
 * u8][payload].
 */
import { assert, ByteReader, ByteWriter, isNitroError, NitroError, type Scheduler } from '../../base/index.ts'
import { firstFreeKind, frameKinds, type Hello, readError, writeError } from './hello.ts'
import type { OtherEnd } from './proof.ts'
import type { Link } from '../link/transport.ts'

/** A session's callbacks. `LinkHandlers` describes when they are invoked. */
export interface SessionHandlers {
  /**
   * One message. The payload may be a view: copy bytes that are kept for long. A `MalformedFrame` thrown here closes the
   * session with that error; any other error that is thrown is a bug and is not caught.
   */
  message(kind: number, payload: Uint8Array): void
  drain?(): void
  close(error: NitroError | undefined): void
}

/** A session is made only by the handshake. */
export class Session {
  /** What the other side said about itself. */
  readonly remote: Hello
  /** What this side said about itself. */
  readonly local: Hello | undefined
  /** Whether the other side has dialed. */
  readonly hasDialed: boolean
  /** The negotiated protocol version. */
  readonly version: number
  private readonly link: Link
  private readonly scheduler: Scheduler
  /** The first two bytes of frames, by kind; made when a kind is first used. */
  private readonly headers = new Map<number, Uint8Array>()
  private handlers: SessionHandlers | undefined
  /** Frames that arrived between the handshake and `start`. There are few, because the link is paused meanwhile. */
  private early: Uint8Array[] = []
  private ended: { readonly error: NitroError | undefined } | undefined
  private frameBytes = 0
  private delivering = false
  /** Whether the owner has paused the session. Before delivery begins, the link is paused in any case. */
  private paused = false
  private closeReported = false
  private goodbye: NitroError | undefined
  /** Whether a goodbye was sent or received; nothing is delivered after it. */
  private isClosing = false
  private readonly closeListeners: ((error: NitroError | undefined) => void)[] = []

  constructor(link: Link, remote: Hello, version: number, scheduler: Scheduler, hasDialed = false, local?: Hello) {
    this.local = local
    this.hasDialed = hasDialed
    this.link = link
    this.scheduler = scheduler
    this.remote = remote
    this.version = version
    link.pause()
  }

  /** Who is at the other end. */
  get otherEnd(): OtherEnd {
    return { hello: this.remote, security: this.link.security, hasDialed: this.hasDialed }
  }

  /** The other end's address, for logs. */
  get remoteAddress(): string {
    return this.link.remote
  }

  /** The origin of the web page at the other end; undefined if it is no page. */
  get page(): string | undefined {
    return this.link.page
  }

  /** Whether the link has no keepalive, so that the owner must detect a dead peer itself. */
  get needsHeartbeat(): boolean {
    return this.link.sendsPings === false
  }

  /** Bytes that `send` has accepted and that have not left this process. */
  get bufferedBytes(): number {
    return this.link.bufferedBytes
  }

  /** Bytes that have arrived so far. A frame that is not complete counts only if the link can tell. */
  get receivedBytes(): number {
    return this.link.receivedBytes ?? this.frameBytes
  }

  /** Begins delivery. To be called once. */
  start(handlers: SessionHandlers): void {
    assert(this.handlers === undefined, 'a session is started once')
    this.handlers = handlers
    this.scheduler.endOfTurn(() => {
      this.delivering = true
      for (const frame of this.early) this.frame(frame)
      this.early = []
      if (this.ended !== undefined) this.reportClose()
      else if (!this.paused) this.link.resume()
    })
  }

  /** Sends one message of a kind in 16-255. False if it was not accepted, see `Link.send`. */
  send(kind: number, payload: Uint8Array): boolean {
    return this.link.sendParts([this.header(kind), payload])
  }

  /** As `send`, but the payload is copied: the caller may write to it again. For payloads up to about 32 KiB. */
  sendCopy(kind: number, payload: Uint8Array): boolean {
    return this.link.sendCopy([this.header(kind), payload])
  }

  /** As `send`, for a payload given in pieces. */
  sendParts(kind: number, parts: readonly Uint8Array[]): boolean {
    return this.link.sendParts([this.header(kind), ...parts])
  }

  /** Sends everything at once. To be called when no more is sent in this turn. */
  flush(): void {
    this.link.flush()
  }

  /** Holds all later messages back until {@link flush}, which must follow in this turn. */
  hold(): void {
    this.link.hold()
  }

  /** Asks for no more messages; see `Link.pause`. */
  pause(): void {
    this.paused = true
    this.link.pause()
  }

  /** Undoes `pause`. */
  resume(): void {
    this.paused = false
    if (this.delivering) this.link.resume()
  }

  /** Sends a goodbye, with the complete error, and closes the link. */
  close(error?: NitroError): void {
    if (this.isClosing) return
    this.isClosing = true
    const out = new ByteWriter()
    out.u8(this.version)
    out.u8(frameKinds.goodbye)
    if (error !== undefined) writeError(out, error)
    this.link.sendParts([out.take()])
    this.link.close(error)
  }

  /** Calls `listener` when the session has ended, after the owner's `close`. */
  onClose(listener: (error: NitroError | undefined) => void): void {
    this.closeListeners.push(listener)
  }

  /** For the handshake only: a frame of the link. */
  frame(frame: Uint8Array): void {
    const handlers = this.handlers
    if (handlers === undefined || !this.delivering) {
      this.early.push(frame)
      return
    }
    this.frameBytes += frame.length
    if (this.isClosing) return
    try {
      if (frame[0] !== this.version) throw malformed(`frame of version ${frame[0]} in a session of ${this.version}`)
      const kind = frame[1]
      if (kind === undefined) throw malformed('frame without a kind')
      if (kind >= firstFreeKind) handlers.message(kind, frame.subarray(2))
      else if (kind === frameKinds.goodbye) this.receiveGoodbye(frame)
      else throw malformed(`kind ${kind} is not allowed here`)
    } catch (thrown) {
      if (!isNitroError(thrown, 'MalformedFrame')) throw thrown
      this.close(thrown)
    }
  }

  /** For the handshake only: the link can take more. */
  drain(): void {
    this.handlers?.drain?.()
  }

  /** For the handshake only: the link has closed. */
  end(error: NitroError | undefined): void {
    this.ended = { error }
    // The owner may have closed the session before starting it. Then there may never be a start, but the listeners must be told.
    if (this.delivering || this.isClosing) this.reportClose()
  }

  private header(kind: number): Uint8Array {
    let header = this.headers.get(kind)
    if (header === undefined) {
      assert(Number.isInteger(kind) && kind >= firstFreeKind && kind < 256, 'message kind')
      header = Uint8Array.of(this.version, kind)
      this.headers.set(kind, header)
    }
    return header
  }

  private reportClose(): void {
    const ended = this.ended
    if (ended === undefined) return
    const error = this.goodbye ?? ended.error
    if (this.handlers !== undefined && !this.closeReported) {
      this.closeReported = true
      this.handlers.close(error)
    }
    for (const listener of this.closeListeners.splice(0)) listener(error)
  }

  private receiveGoodbye(frame: Uint8Array): void {
    if (frame.length > 2) this.goodbye = readError(new ByteReader(frame, 2))
    this.isClosing = true
    this.link.close()
  }
}

function malformed(what: string): NitroError {
  return new NitroError('MalformedFrame', what)
}
