/** The interfaces through which the etcd API's handlers see a call. They are the same for gRPC and JSON. */
import type { EtcdLeaseIds } from '../../../../../execution/format/etcd-lease-codec.ts'

/** The part that every call has. */
export interface CallContext {
  /** The time until the caller's deadline, in milliseconds, but at most the time that the server waits by itself. */
  readonly timeoutMs: number
  /** The token of a user that the caller sent; undefined for none. */
  readonly token: string | undefined
  /** The connection of the caller, which may have a certificate. */
  readonly peer: object
  /** Whether the call came in the JSON form, from a client that speaks HTTP/1. */
  readonly isJson: boolean
  /** The ids by which the caller knows leases. Handlers get and give the store's ids. */
  readonly leaseIds: EtcdLeaseIds
  /**
   * Answers a unary gRPC call with an already encoded message; not for JSON. With `isLent`, the buffer may be reused
   * after `reply` returns.
   */
  reply(message: Uint8Array, isLent: boolean): void
  /** Aborts when the caller is gone or its deadline has passed. */
  readonly signal: AbortSignal
}

/** A call that is answered by a stream. */
export interface StreamCall<Out> extends CallContext {
  /** Sends a message. If the caller does not read its messages, the server stops reading from the caller until it does. */
  send(message: Out): void
  /** Whether the send buffer is full. If so, wait for {@link drained} before sending more. */
  readonly isFull: boolean
  /** Calls `run` once, when all messages have been sent or the call has ended. */
  drained(run: () => void): void
}

export interface DuplexCall<In, Out> extends StreamCall<Out> {
  /** Must be called once, at the beginning. Passes on every message and then the end. An error that `message` throws ends the call. */
  receive(handlers: { readonly message: (message: In) => void; readonly end: () => void }): void
}
