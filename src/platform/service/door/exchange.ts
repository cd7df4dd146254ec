/** One HTTP request and its answer, whichever version of HTTP they travel by. */
import type { Headers } from '../wire/arrival.ts'

/** Hears the body of a request. */
export interface Hearer {
  /** A part of the body, which is not changed afterwards. */
  data(bytes: Buffer): void
  end(): void
  /** The caller has left before the answer was finished. Nothing follows. */
  gone(): void
}

/** Headers to send, names in small letters. */
export type Fields = Readonly<Record<string, string>>

/** What a caller can take at this moment. */
export interface Outlet {
  /** Whether so much waits for the caller that no more should be written until {@link whenRoom}. */
  readonly isFull: boolean
  /** Calls `run` once, when there is room again or the exchange is over. */
  whenRoom(run: () => void): void
  /** Whether the answer is finished, or the caller has left. */
  readonly isOver: boolean
}

/** A request and its answer. */
export interface Exchange extends Outlet {
  readonly method: string
  /** Path and query, as the caller sent them. */
  readonly target: string
  /** The connection, by which `securityOf` knows the caller's certificate. */
  readonly connection: object
  readonly isEncrypted: boolean
  /** The other end's address. */
  readonly remote: string
  /** By a name in small letters. For `host` also HTTP/2's `:authority`. */
  header(name: string): string | undefined
  /** What the caller says beside its message: all headers but those of the connection, the body and the login. */
  metadata(): Headers
  /** To be called once, in the turn of the request or after {@link pause}. Without it the body is thrown away. */
  listen(hearer: Hearer): void
  /** Makes the caller wait with more of its body. */
  pause(): void
  resume(): void
  /** Begins an answer whose length is not known. */
  begin(status: number, fields: Fields): void
  write(bytes: Uint8Array): void
  /** Ends an answer that was begun. */
  end(): void
  /** Ends an answer that was begun, so that the caller sees that it is not whole. */
  break(): void
  /** The whole answer. For HEAD only its headers are sent. */
  answer(status: number, fields: Fields, body: Uint8Array): void
}

/** Headers that are no metadata of a call. */
const ownHeaders = new Set(
  (
    'authorization proxy-authorization connection keep-alive host transfer-encoding te trailer upgrade expect ' +
    'content-type content-length content-encoding accept-encoding connect-timeout-ms connect-protocol-version ' +
    'connect-accept-encoding connect-content-encoding grpc-timeout grpc-encoding grpc-accept-encoding micro-endpoint idempotency-key'
  ).split(' '),
)

export function isMetadata(name: string): boolean {
  return !name.startsWith(':') && !ownHeaders.has(name)
}

/** Headers of an answer that a handler may not set, because they say how the answer is sent. */
const reservedNames = new Set(
  (
    'content-type content-length content-encoding content-range connection keep-alive transfer-encoding upgrade trailer ' +
    'date vary'
  ).split(' '),
)
const reservedPrefix = /^(?:access-control-|grpc-|connect-|:)/
/** All that HTTP refuses in a header: one of them would cost the caller its answer. */
const controls = /[\0-\x08\n-\x1f\x7f]/g
const namePattern = /^[!#$%&'*+\-.^_`|~0-9a-z]+$/

/** A handler's headers as they may be sent: others would break the answer, or let input in a header end it. */
export function* sendable(headers: Headers): Generator<[name: string, value: string]> {
  for (const [typed, text] of headers) {
    const name = typed.toLowerCase()
    if (!namePattern.test(name) || reservedNames.has(name) || reservedPrefix.test(name)) continue
    // HTTP has bytes there; other characters are sent as UTF-8.
    const value = /^[\t -~]*$/.test(text) ? text : Buffer.from(text.replaceAll(controls, ' ')).toString('latin1')
    yield [name, value.trim()]
  }
}
