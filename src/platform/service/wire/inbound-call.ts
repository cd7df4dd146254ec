/**
 * `InboundCall`, the protocol-independent interface of a service call on the server. The native, HTTP, WebSocket and
 * gRPC listeners all produce it, so the dispatcher depends on none of them.
 */
import type { NitroError } from '../../../../base/index.ts'
import type { Headers } from '../../../messages/index.ts'

/** The metadata at the start of a call. */
export interface CallHead {
  /** As the caller wrote it. */
  readonly service: string
  /** As the caller wrote it: `method` or `group.method`. */
  readonly endpoint: string
  /** The name of the codec of all messages, both ways. */
  readonly codec: string
  /** Names are lowercase. */
  readonly headers: Headers
  /** What is left of the caller's deadline, in milliseconds; undefined if it gave none. */
  readonly timeoutMs: number | undefined
  /** Whether the timeout is a forwarder's default, which does not apply if the answers turn out to be a stream. */
  readonly isTimeoutUnary?: boolean | undefined
  readonly idempotencyKey: string | undefined
}

/** The credentials that a caller presented. They are only claims until the authorizer has verified them. */
export interface CallerCredentials {
  /** The certificate of the connection, DER, issued by the cluster's authority. */
  readonly certificate?: Uint8Array | undefined
  /** The token from `Authorization: Bearer`. */
  readonly token?: string | undefined
  /** The user that the caller claims to act for. Accepted only from `nitro/gateway`. */
  readonly onBehalfOf?: string | undefined
  /** The call comes from this very app. */
  readonly isOwn?: boolean | undefined
  /** The other end's address, for logs. */
  readonly remote: string
}

/** One call. Its methods may be called in any turn; after its end, or when the caller has left, they do nothing. */
export interface InboundCall {
  readonly head: CallHead
  readonly credentials: CallerCredentials
  /** The input of a unary request. Undefined if inputs are streamed: see `messages`. */
  readonly input: Uint8Array | undefined
  /** The inputs, to be iterated once. A slow reader makes the sender wait. Throws when the caller has left. */
  messages(): AsyncIterableIterator<Uint8Array>
  /** Ends the call with its one answer. */
  reply(message: Uint8Array, headers: Headers): void
  /**
   * Sends one message of a response stream. Under backpressure it returns a promise, which must be awaited and never
   * rejects.
   */
  send(message: Uint8Array): Promise<void> | undefined
  /** Ends a response stream. */
  end(headers: Headers): void
  fail(error: NitroError, headers: Headers): void
  /** Calls `run` when the caller has left before the call's end; at once if it has already. */
  whenGone(run: (error: NitroError) => void): void
}

/** Takes a call as it arrives. Never throws. */
export type CallListener = (inbound: InboundCall) => void
