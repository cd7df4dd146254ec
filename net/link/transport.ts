/**
 * The transport port: ordered, reliable links that carry binary frames.
 *
 * A link is like TCP with message boundaries: frames arrive whole, in order, at most once, until one side
 * closes or the network fails. A link does not say who is at the other end; the handshake finds that out.
 *
 * Implementations: `memory.ts` (deterministic, with faults), `ws.ts` (WebSocket) and `web.ts` (WebSocket of web pages).
 * `test/compliance/transport.ts` is the suite that each must pass.
 */
import { OptionRules } from '../../base/index.ts'
import type { NitroError } from '../../base/index.ts'
import type { Encryption, LinkSecurity } from './encryption.ts'
import type { Passed } from './passed.ts'

/** The calls from a link to its owner. They never come while the owner is inside a call to the link. */
export interface LinkHandlers {
  /**
   * One whole frame. The bytes may be a view into a larger read buffer: copy bytes that are kept for long. The link never
   * changes them afterwards.
   */
  frame(bytes: Uint8Array): void
  /** Called after a refused `send`, when at most half of the buffer limit is in use again. */
  drain?(): void
  /**
   * The link is over; called exactly once, after the last frame. The error is undefined when the link ended in order; otherwise it is the
   * reason. If one side named the reason in `close`, both ends get the same code. At the other end that code is only a claim
   * of the side that closed, and not a fact about the end that hears it.
   */
  close(error: NitroError | undefined): void
}

/** One end of a connection. */
export interface Link {
  /** The other end's address, for logs. */
  readonly remote: string
  /** Facts of the encryption; undefined for a plain link. */
  readonly security?: LinkSecurity | undefined
  /** The origin of the web page that has opened the link; undefined if it was no page. Pages can be nothing but clients. */
  readonly page?: string | undefined
  /** What is said of a page's link that a gateway passes on; undefined for other links. `page` is set then, too. */
  readonly passed?: Passed | undefined
  /** False if the link does not notice by itself that the other end is silent, as in web pages. Default true. */
  readonly sendsPings?: boolean
  /** Begins delivery. Until then frames are held back, up to a limit, and so is `close`. To be called once. */
  start(handlers: LinkHandlers): void
  /**
   * Queues one frame. False means that the frame was not accepted: the link is closed, or its buffer is full (then `drain`
   * follows). The bytes belong to the link afterwards: the caller must not change them. A frame above the frame limit
   * closes the link with `FrameTooLarge`.
   */
  send(frame: Uint8Array): boolean
  /** As `send`, for a frame given in pieces; the pieces are not joined in memory if that would cost a copy. */
  sendParts(parts: readonly Uint8Array[]): boolean
  /** As `sendParts`, but the bytes are copied, so the caller may change them, whatever is returned. For frames up to about 32 KiB. */
  sendCopy(parts: readonly Uint8Array[]): boolean
  /**
   * Sends everything at once. To be called when no more is sent in this turn. Without this call, frames gather until the turn ends; on a
   * busy thread that is only after everything else that has arrived meanwhile was handled.
   */
  flush(): void
  /** Holds all later frames back until {@link flush}, which must follow in this turn. This saves the work at the turn's end. */
  hold(): void
  /** Bytes that `send` has accepted and that have not left this process. */
  readonly bufferedBytes: number
  /** Asks for no more frames, so that the other end's buffer fills; this end may hold a few. The end of the link is still told. */
  pause(): void
  /** Undoes `pause`. */
  resume(): void
  /** Ends the link after sending what was accepted. Frames not yet delivered here are dropped. The other end gets the error. */
  close(error?: NitroError): void
}

/** An open port. */
export interface Listener {
  /** The `host:port` that was really bound. */
  readonly address: string
  /** Stops accepting and closes every link that was accepted here. */
  close(): Promise<void>
}

/** How to listen. */
export interface ListenOptions {
  /**
   * Whether the address must lead to this listener alone. Otherwise workers of `node:cluster` that listen on one address share it, and
   * get its connections in turn. Port 0 is never shared. Default: false.
   */
  readonly exclusive?: boolean | undefined
}

/** How to dial. */
export interface DialOptions {
  readonly timeoutMs: number
  /** Gives up when aborted. */
  readonly signal?: AbortSignal
}

/** Makes links. */
export interface Transport {
  /**
   * Opens `host:port`; port 0 takes a free one. Throws `InvalidArgument` (bad address), `AddressInUse`,
   * `InsecureAddress` (plain text beyond loopback was not allowed) or `Unavailable` (cannot be bound).
   */
  listen(address: string, accept: (link: Link) => void, options?: ListenOptions): Promise<Listener>
  /** Connects to `host:port`. Throws `InvalidArgument`, `Unavailable` (also on timeout) or `Cancelled`. */
  dial(address: string, options: DialOptions): Promise<Link>
  /** The same transport for whoever encrypts this way. Undefined if the transport encrypts by itself, or not at all. */
  readonly encrypted?: ((encryption: Encryption) => Transport) | undefined
}

/** Sizes of one link. */
export interface LinkLimits {
  /** Largest frame in bytes, both ways. */
  readonly maxFrameBytes: number
  /** `send` refuses a frame when more than this many bytes would be accepted but not yet sent. */
  readonly maxBufferedBytes: number
}

/** The default limits: 8 MiB for a frame, 32 MiB for a link. */
export const defaultLinkLimits: LinkLimits = {
  maxFrameBytes: 8 * 1024 * 1024,
  maxBufferedBytes: 32 * 1024 * 1024,
}

/** What a transport over sockets checks before it dials. */
export const dialRules = new OptionRules<DialOptions>({ timeoutMs: 'numeric', signal: 'signal' })

/** What a transport over sockets checks before it listens. */
export const listenRules = new OptionRules<ListenOptions>({ exclusive: 'boolean' })
