/**
 * `Exchange`, the abstraction of one HTTP request and response that lets service calls be handled alike over HTTP/1 and
 * HTTP/2. Also filters the headers that pass between HTTP and handlers.
 */
import type { Headers } from '../../../messages/index.ts'

/** Receives the body of a request. */
export interface BodyHandler {
  /** A part of the body, which is not changed afterwards. */
  data(bytes: Buffer): void
  end(): void
  /** The client disconnected before the response was finished. No further calls follow. */
  gone(): void
}

/** Response headers, with lowercase names. */
export type Fields = Readonly<Record<string, string>>

/** The backpressure state of a response. */
export interface Backpressure {
  /** Whether the send buffer is full. If so, wait for {@link whenRoom} before writing more. */
  readonly isFull: boolean
  /** Calls `run` once, when the buffer has drained or the exchange has ended. */
  whenRoom(run: () => void): void
  /** Whether the response is finished or the client has disconnected. */
  readonly isOver: boolean
}

/** A request and its answer. */
export interface Exchange extends Backpressure {
  readonly method: string
  /** Path and query, as the caller sent them. */
  readonly target: string
  /** The socket, from which `securityOf` gets the client's certificate. */
  readonly connection: object
  readonly isEncrypted: boolean
  /** The other end's address. */
  readonly remote: string
  /** Returns a header by its lowercase name. `host` also matches HTTP/2's `:authority`. */
  header(name: string): string | undefined
  /** Returns the headers for the handler: all except those about the connection, the body and authentication. */
  metadata(): Headers
  /** To be called once, in the turn of the request or after {@link pause}. Without it the body is thrown away. */
  listen(bodyHandler: BodyHandler): void
  /** Stops reading the body, which applies backpressure to the client. */
  pause(): void
  resume(): void
  /** Starts a response of unknown length. */
  begin(status: number, fields: Fields): void
  write(bytes: Uint8Array): void
  /** Ends a started response. */
  end(): void
  /** Aborts a started response, so that the client sees that it is incomplete. */
  break(): void
  /** Sends a complete response. For HEAD, only the headers are sent. */
  answer(status: number, fields: Fields, body: Uint8Array): void
}

/** Protocol headers, which are not passed to handlers. */
const protocolHeaders = new Set(
  (
    'authorization proxy-authorization connection keep-alive host transfer-encoding te trailer upgrade expect ' +
    'content-type content-length content-encoding accept-encoding connect-timeout-ms connect-protocol-version ' +
    'connect-accept-encoding connect-content-encoding grpc-timeout grpc-encoding grpc-accept-encoding micro-endpoint idempotency-key'
  ).split(' '),
)

export function isMetadata(name: string): boolean {
  return !name.startsWith(':') && !protocolHeaders.has(name)
}

/** Headers of an answer that a handler may not set, because they say how the answer is sent. */
const reservedNames = new Set(
  (
    'content-type content-length content-encoding content-range connection keep-alive transfer-encoding upgrade trailer ' +
    'date vary'
  ).split(' '),
)
const reservedPrefix = /^(?:access-control-|grpc-|connect-|:)/
/** Characters that HTTP forbids in header values. One of them would make the whole response fail. */
const controls = /[\0-\x08\n-\x1f\x7f]/g
const namePattern = /^[!#$%&'*+\-.^_`|~0-9a-z]+$/

/** Sanitizes a handler's response headers, to prevent broken responses and header injection. */
export function* sendable(headers: Headers): Generator<[name: string, value: string]> {
  for (const [typed, text] of headers) {
    const name = typed.toLowerCase()
    if (!namePattern.test(name) || reservedNames.has(name) || reservedPrefix.test(name)) continue
    // HTTP has bytes there; other characters are sent as UTF-8.
    const value = /^[\t -~]*$/.test(text) ? text : Buffer.from(text.replaceAll(controls, ' ')).toString('latin1')
    yield [name, value.trim()]
  }
}
