/** The public types of `app.forward()`, which relays a service call without decoding its messages. */
import type { RequestOptions } from '../../../api/index.ts'

/** A call whose messages are encoded already. */
export interface ForwardedCall extends RequestOptions {
  readonly service: string
  readonly endpoint: string
  /** The media type of both request and response messages. */
  readonly contentType: string
  readonly headers?: Readonly<Record<string, string>> | ReadonlyMap<string, string> | undefined
  /** One message, or a stream of messages. */
  readonly body: Uint8Array | AsyncIterable<Uint8Array>
  /** The original caller's token, which the service verifies. */
  readonly token?: string | undefined
  /** The user to act for if there is no token. Services accept this only from the user `nitro/gateway`. */
  readonly onBehalfOf?: string | undefined
  /** Marks the call as safe to run twice, so it is retried even if an earlier attempt may have run. */
  readonly idempotent?: boolean | undefined
  /** A timeout for a call without `timeoutMs`, in milliseconds. It ends when a stream of answers begins. */
  readonly unaryTimeoutMs?: number | undefined
  readonly idempotencyKey?: string | undefined
}

/** The answer to a {@link ForwardedCall}, as the service sent it. */
export interface ForwardedAnswer {
  readonly contentType: string
  /** The headers of a stream are filled in when it ends. */
  readonly headers: ReadonlyMap<string, string>
  /** One message, or a stream of messages. */
  readonly body: Uint8Array | AsyncIterable<Uint8Array>
}
