/**
 * The transport interface of one RPC, as its handler sees it. Implemented by gRPC over HTTP/2, and by equivalents such
 * as JSON over HTTP.
 */
import type { RpcError } from './rpc-error.ts'

/** Callbacks for what a caller sends. */
export interface WireHandlers<In = Buffer> {
  /** Gets one message, which may be a view into a larger buffer. An error that this callback throws goes to `broken`. */
  message(message: In): void
  /** Gets a message that is flagged as compressed, as it arrived. Without this callback, such a message is an error. */
  compressed?(message: In): void
  /** The caller sends no more messages. */
  end(): void
  /** The received bytes are not a valid message. */
  broken(error: unknown): void
}

/** How many bytes may be unsent before a call should stop sending. */
export const unsentBytesMax = 1 << 20

/** The connection of one call to its caller. After the call has ended, no callback runs and nothing is sent. */
export interface CallWire<In = Buffer, Out = Uint8Array> {
  /** Sets the callbacks. It must be called once; messages that come earlier wait for it. */
  receive(handlers: WireHandlers<In>): void
  /** Calls `run` once if the caller leaves before the call has ended; at once if the caller has already left. */
  closed(run: () => void): void
  /** Whether the caller has left or the call has ended. */
  readonly isGone: boolean
  /**
   * Sends a message. If the caller does not read its messages, the server stops reading from the caller until it does.
   */
  send(message: Out): void
  /**
   * Sends the last message and ends the call successfully. With `isLent`, the message's buffer may be reused after this
   * method returns.
   */
  answer(message: Out, isLent?: boolean): void
  /** Ends the call, with an error if there is one. */
  finish(error: RpcError | undefined): void
  /** Whether the send buffer is full. Use {@link drained} to learn when to send more. */
  readonly isFull: boolean
  /** Calls `run` once, when all messages have been sent or the call has ended. */
  drained(run: () => void): void
}

/** Callbacks that run once. */
export class CallbackList {
  private runs: (() => void)[] = []

  add(run: () => void): void {
    this.runs.push(run)
  }

  run(): void {
    if (this.runs.length === 0) return
    const { runs } = this
    this.runs = []
    for (const run of runs) run()
  }
}
