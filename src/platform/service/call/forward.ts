/** Calls that are passed on as bytes. */
import type { RequestOptions } from '../../../api/index.ts'

/** A call whose messages are encoded already. */
export interface ForwardedCall extends RequestOptions {
  readonly service: string
  readonly endpoint: string
  /** The media type of the messages, both ways. */
  readonly contentType: string
  readonly headers?: Readonly<Record<string, string>> | ReadonlyMap<string, string> | undefined
  /** One message, or many. */
  readonly body: Uint8Array | AsyncIterable<Uint8Array>
  /** The caller's login, which the service checks. */
  readonly token?: string | undefined
  /** The user for whom the call is made, if there is no login. Only the user `nitro/gateway` is believed. */
  readonly onBehalfOf?: string | undefined
  /** The call may run twice, so it is repeated also when it may have run. */
  readonly idempotent?: boolean | undefined
  readonly idempotencyKey?: string | undefined
}

/** The answer to a {@link ForwardedCall}, as the service sent it. */
export interface ForwardedAnswer {
  readonly contentType: string
  readonly headers: ReadonlyMap<string, string>
  /** One message, or many. */
  readonly body: Uint8Array | AsyncIterable<Uint8Array>
}
