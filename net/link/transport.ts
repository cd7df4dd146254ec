/**
 * The transport interface of the network layer: ordered, reliable links that carry binary frames.
 *
 * A link is like TCP with message boundaries: frames arrive whole, in order and at most once, until one side closes or
 * the network fails. A link does not identify the other end; the handshake does that.
 *
 * Implementations include `memory.ts` (deterministic, with fault injection), `ws.ts` (WebSocket) and `web.ts` (browser
 * WebSocket). Each must pass `test/compliance/transport.ts`.
 */
import { OptionRules } from '../../base/index.ts'
import type { NitroError } from '../../base/index.ts'
import type { Encryption, LinkSecurity } from './encryption.ts'
import type { Passed } from './proxied-link.ts'

/** A link's callbacks. They are never invoked from inside a call to the link. */
export interface LinkHandlers {
  /**
   * One whole frame. The bytes may be a view into a larger read buffer: copy bytes that are kept for long. The link never
   * changes them afterwards.
   */
  frame(bytes: Uint8Array): void
  /** Called after a refused `send`, when at most half of the buffer limit is in use again. */
  drain?(): void
  /**
   * Called exactly once when the link has closed, after the last frame. `error` is undefined for a clean close. If one
   * side passed an error to `close`, both ends get its code. The receiving end must treat that code as a claim by the
   * closing side, not as a fact about itself.
   */
  close(error: NitroError | undefined): void
}

/** A connection that a full listener has accepted in case it comes from a member. It ends soon unless it is admitted. */
export interface Provisional {
  /** Lets the connection stay. It uses up the reserve, so only a few may be admitted. */
  admit(): void
  /** Counts the connection as refused, and returns the error to close it with. */
  refuse(): NitroError
}

/** One end of a connection. */
export interface Link {
  /** The other end's address, for logs. */
  readonly remote: string
  /** The TLS details; undefined for a plaintext link. */
  readonly security?: LinkSecurity | undefined
  /** The origin of the web page that opened the link, if a page did. Pages may connect only as clients. */
  readonly page?: string | undefined
  /** Set if a gateway proxies this link for a web page. `page` is then set too. */
  readonly passed?: Passed | undefined
  /** Set if the listener was full when it accepted this link. */
  readonly provisional?: Provisional | undefined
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
   * Sends the queued frames now. Call it after the last send of a turn. Otherwise frames are batched until the turn
   * ends, which on a busy thread is only after all other pending input has been handled.
   */
  flush(): void
  /** Holds all later frames back until {@link flush}, which must follow in this turn. This saves the work at the turn's end. */
  hold(): void
  /** Bytes that `send` has accepted and that have not left this process. */
  readonly bufferedBytes: number
  /** Bytes that have arrived so far, including those of a frame that is not complete. Undefined if the link cannot tell. */
  readonly receivedBytes?: number | undefined
  /**
   * Stops delivering frames, which applies backpressure to the other end; this end may buffer a few. A close is still
   * reported.
   */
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
   * Whether to bind the address exclusively. Otherwise `node:cluster` workers that listen on the same address share it,
   * and get its connections round-robin. Port 0 is never shared. Default: false.
   */
  readonly exclusive?: boolean | undefined
}

/** How to dial. */
export interface DialOptions {
  readonly timeoutMs: number
  /** The time limit if the other machine has accepted the connection, but its process has not answered yet. Browsers cannot tell, and always use it. */
  readonly acceptedTimeoutMs?: number | undefined
  /** The link outlasts this much silence of the other end, if that is more than the transport allows otherwise. */
  readonly silenceMs?: number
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
  /**
   * Returns this transport with the given TLS configuration. Undefined if the transport handles encryption itself or
   * does not support it.
   */
  readonly encrypted?: ((encryption: Encryption) => Transport) | undefined
}

/** Returns where to dial for an address, which may be the address itself. Throws `Unavailable` if it cannot be reached. */
export type Route = (address: string) => Promise<string>

/** Returns a transport that asks `route` before each dial. It has no `encrypted`. */
export function withRoute(transport: Transport, route: Route | undefined): Transport {
  if (route === undefined) return transport
  return {
    listen: (address, accept, options) => transport.listen(address, accept, options),
    dial: async (address, options) => transport.dial(await route(address), options),
  }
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

/** Validates the dial options of socket transports. */
export const dialRules = new OptionRules<DialOptions>({
  timeoutMs: 'numeric',
  acceptedTimeoutMs: 'number',
  silenceMs: 'number',
  signal: 'signal',
})

/** Validates the listen options of socket transports. */
export const listenRules = /* @__PURE__ */ new OptionRules<ListenOptions>({ exclusive: 'boolean' })
