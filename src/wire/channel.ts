/**
 * The interfaces through which the retry layer submits commands and queries to the state machine, over a connection or
 * to a local replica.
 *
 * A channel may fail, but always reports the outcome. For each submission it calls the owner exactly once, with the
 * result or with an error whose `executed` describes that one submission. It delivers a submission at most once, and
 * may call the owner before `submit` has returned.
 */
import type { NitroError } from '../../base/index.ts'
import type { Answer, Caller } from '../../execution/codec.ts'
import type { Consistency } from '../api/index.ts'

/** Receives the outcome of each of its submissions, identified by the tag that it chose. */
export interface CommandOwner {
  /** The outcome, encoded as in `execution/format/result.ts`. The bytes belong to the owner. */
  completed(tag: number, result: Uint8Array): void
  /** As `completed`, for a result that is `frame[start, end)`: an owner that reads the result there needs no view of it. */
  completedIn?(tag: number, frame: Uint8Array, start: number, end: number): void
  /** As `completed`, for bytes that may be overwritten as soon as this call has returned. */
  completedLent?(tag: number, result: Uint8Array): void
  /** As `completed`, for a result in the machine's own form: an owner that writes it straight to a frame needs no bytes in between. */
  completedWith?(tag: number, answer: Answer): void
  /** There is no outcome: `error.executed` is about this submission, `error.retryable` says whether another submission makes sense. */
  failed(tag: number, error: NitroError): void
  /** Whether there is no room for answers to further queries. Then each query has to wait for {@link whenRoom} before it is run. */
  readonly isFull?: boolean
  /** Calls `run` when there is room again; never calls it if the receiver of the answers is gone by then. */
  whenRoom?(run: () => void): void
  /** Marks the end of a burst of outcomes. An owner that batches outcomes may send them now. */
  runEnded?(): void
}

/** Carries commands to the log. */
export interface CommandChannel {
  /** Submits an encoded command. The bytes do not change afterwards. */
  submit(command: Uint8Array, done: CommandOwner, tag: number): void
  /** As `submit`, for a command in two pieces: `from[start, end)` and the arguments. For a channel that copies the bytes in any case. */
  submitParts?(from: Uint8Array, start: number, end: number, args: Uint8Array, done: CommandOwner, tag: number): void
}

/** Carries queries to a machine. */
export interface QueryChannel {
  /**
   * `timeoutMs` is the time left until the caller's deadline; after it the answer is not needed. Without `caller`, the query runs for the
   * channel's own user: the owner in the node's own process, or the user that is logged in on a connection.
   */
  query(
    program: string,
    method: string,
    args: Uint8Array,
    consistency: Consistency,
    timeoutMs: number,
    done: CommandOwner,
    tag: number,
    caller?: Caller,
  ): void
}
