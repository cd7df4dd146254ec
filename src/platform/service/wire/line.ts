/** A connection to one instance, as the calling side uses it. */
import type { NitroError } from '../../../../base/index.ts'
import type { CallHead, Headers } from './arrival.ts'

/** Takes what comes back for one call. After `reply`, `end` or `failed` nothing more comes. No method is called within `Line.call`. */
export interface AnswerTaker {
  /** The one answer. */
  reply(message: Uint8Array, headers: Headers): void
  /** One of many answers. Tell {@link Outgoing.consumed} when it was taken, so that more can come. */
  message(message: Uint8Array): void
  end(headers: Headers): void
  /** `error.executed` says what is known: `no` if the call surely reached no handler. */
  failed(error: NitroError): void
}

/** A call under way, at the calling side. */
export interface Outgoing {
  /** Sends one of many inputs. If the result is a promise, the other side is slow: wait for it. It never rejects. */
  send(message: Uint8Array): Promise<void> | undefined
  /** No more inputs follow. */
  end(): void
  /** The answer is not wanted any more; the taker hears nothing further. */
  cancel(): void
  /** So many bytes of answers were taken. */
  consumed(bytes: number): void
}

export interface Line {
  /** The instance wants no new calls: use another line. Calls under way go on. */
  readonly isDraining: boolean
  readonly isClosed: boolean
  /** With `input`, the call has this one input; without, inputs follow by `send`. */
  call(head: CallHead, input: Uint8Array | undefined, taker: AnswerTaker): Outgoing
  /** Calls `run` once, when the line drains or is closed, whichever comes first. */
  whenLeaving(run: () => void): void
  /** Ends the line when the calls under way have ended. No new ones may be given to it. */
  retire(): void
  /** Ends the line; calls under way fail with `ConnectionClosed`. */
  close(error?: NitroError): void
}
