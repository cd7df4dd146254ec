/** The interface of a caller's connection to one service instance, which hides the frames of the protocol. */
import type { NitroError } from '../../../../base/index.ts'
import type { Headers } from '../../../messages/index.ts'
import type { CallHead } from './inbound-call.ts'

/**
 * Receives the responses to one call. `reply`, `end` and `failed` are final. No method is called synchronously from
 * `RpcConnection.call`.
 */
export interface ResponseListener {
  /** A unary response. */
  reply(message: Uint8Array, headers: Headers): void
  /** One message of a response stream. Call {@link CallHandle.consumed} after it has been read, to allow more. */
  message(message: Uint8Array): void
  end(headers: Headers): void
  /** `error.executed` says what is known: `no` if the call surely reached no handler. */
  failed(error: NitroError): void
}

/** The caller's handle to a call in flight. */
export interface CallHandle {
  /** Sends one streamed input. Under backpressure it returns a promise, which must be awaited and never rejects. */
  send(message: Uint8Array): Promise<void> | undefined
  /** No more inputs follow. */
  end(): void
  /** Cancels the call. The listener receives nothing further. */
  cancel(): void
  /** Reports that this many response bytes have been read. */
  consumed(bytes: number): void
}

export interface RpcConnection {
  /** The instance accepts no new calls. Calls in flight continue. */
  readonly isDraining: boolean
  readonly isClosed: boolean
  /** With `input`, the call has this one input; without, inputs follow by `send`. */
  call(head: CallHead, input: Uint8Array | undefined, listener: ResponseListener): CallHandle
  /** Calls `run` once, when the connection starts draining or closes. */
  whenLeaving(run: () => void): void
  /** Closes the connection after its calls in flight have finished. No new calls may be started on it. */
  retire(): void
  /** Closes the connection. Calls in flight fail with `ConnectionClosed`. */
  close(error?: NitroError): void
}
