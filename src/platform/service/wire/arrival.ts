/** A call at the end that answers it. Every door makes arrivals of what comes in, so whoever answers knows no door. */
import type { NitroError } from '../../../../base/index.ts'

export type Headers = ReadonlyMap<string, string>

/** What a call begins with. */
export interface CallHead {
  /** As the caller wrote it. */
  readonly service: string
  /** As the caller wrote it: `method` or `group.method`. */
  readonly endpoint: string
  /** The name of the codec of all messages, both ways. */
  readonly codec: string
  /** Names in small letters. */
  readonly headers: Headers
  /** What is left of the caller's deadline, in milliseconds; undefined if it gave none. */
  readonly timeoutMs: number | undefined
  readonly idempotencyKey: string | undefined
}

/** What the caller has shown of itself. What nobody has checked is only a claim. */
export interface Shown {
  /** The certificate of the connection, DER, issued by the cluster's authority. */
  readonly certificate?: Uint8Array | undefined
  /** A login (`Authorization: Bearer`). */
  readonly token?: string | undefined
  /** The user for whom the caller says that it calls. Only the user `nitro/gateway` is believed. */
  readonly onBehalfOf?: string | undefined
  /** The call comes from this very app. */
  readonly isOwn?: boolean | undefined
  /** The other end's address, for logs. */
  readonly remote: string
}

/** One call. Its methods may be called in any turn; after its end, or when the caller has left, they do nothing. */
export interface Arrival {
  readonly head: CallHead
  readonly shown: Shown
  /** The input, if the caller sent one message and no more can come; undefined if there may be any number: see `messages`. */
  readonly input: Uint8Array | undefined
  /** The inputs, to be iterated once. A slow reader makes the sender wait. Throws when the caller has left. */
  messages(): AsyncIterableIterator<Uint8Array>
  /** Ends the call with its one answer. */
  reply(message: Uint8Array, headers: Headers): void
  /** Sends one of many answers. If the result is a promise, the caller is slow: wait for it. It never rejects. */
  send(message: Uint8Array): Promise<void> | undefined
  /** Ends the call after many answers. */
  end(headers: Headers): void
  fail(error: NitroError, headers: Headers): void
  /** Calls `run` when the caller has left before the call's end; at once if it has already. */
  whenGone(run: (error: NitroError) => void): void
}

/** Takes a call as it arrives. Never throws. */
export type TakeCall = (arrival: Arrival) => void
