/** What the handlers of calls, events and jobs get beside their message, and the interceptors that run around them. */
import type { StoreTxn } from '../api/index.ts'

export type Headers = ReadonlyMap<string, string>

/** The context of a call, an event or a job, passed to its handler as the last argument. */
export interface Context {
  /** Aborts when the caller cancels or disconnects, the deadline passes, or `drainMs` runs out at a shutdown. */
  readonly signal: AbortSignal
  /** The time until the caller's deadline, in milliseconds. */
  readonly remainingMs: number
  readonly service: string
  readonly endpoint: string
  /** The authenticated user, or undefined for an anonymous caller. */
  readonly user: string | undefined
  /** The request headers, with lowercase names. */
  readonly headers: ReadonlyMap<string, string>
  /** Headers to send with the response or the error. After a stream, gRPC and Connect send them as trailers. */
  readonly replyHeaders: Map<string, string>
  /**
   * Begins a transaction that also records this call as completed, with `result` as its response. If the call has an
   * idempotency key, the writes take effect once, however often the handler runs. For a stream event, the transaction
   * also moves the group's offset past the event.
   */
  txn(result?: unknown): StoreTxn
}

/** An interceptor that wraps an app's outgoing or incoming calls. It calls `next` to proceed. */
export type Around = (call: PassingCall, next: () => Promise<unknown>) => Promise<unknown>

/** A call as an interceptor sees it. The input is decoded and, for incoming calls, validated. */
export interface PassingCall {
  readonly service: string
  readonly endpoint: string
  readonly input: unknown
  /** The request headers. Interceptors of outgoing calls may add to them. */
  readonly headers: Map<string, string>
}
