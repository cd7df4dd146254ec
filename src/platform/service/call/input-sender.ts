/** Sends the input stream of a client-streaming call, and buffers its beginning so that the call can be retried. */
import type { CallHandle } from '../wire/connection.ts'

/** How many bytes of input are buffered for a retry, until the first response arrives. */
const replayBytesMax = 64 * 1024

/** Pulls inputs from the caller's iterable as fast as flow control allows. */
export class InputSender {
  private readonly from: AsyncIterator<unknown>
  private readonly encode: (input: unknown) => Uint8Array
  private readonly onError: (error: unknown) => void
  private outgoing: CallHandle | undefined
  /** The messages sent so far. Undefined once they exceed the limit or a response has arrived. */
  private replayBuffer: Uint8Array[] | undefined = []
  private replayBytes = 0
  private isEnded = false
  private isStopped = false
  private resume: (() => void) | undefined

  /** `onError` receives errors thrown by the iterable or by `encode`. */
  constructor(
    inputs: AsyncIterable<unknown>,
    encode: (input: unknown) => Uint8Array,
    onError: (error: unknown) => void,
  ) {
    this.from = inputs[Symbol.asyncIterator]()
    this.encode = encode
    this.onError = onError
  }

  /** Whether everything that was sent can be sent again. */
  get canReplay(): boolean {
    return this.replayBuffer !== undefined
  }

  /**
   * Starts the read loop, which waits until a connection is attached. Starting it here runs the iterable in this call's
   * async context, not in that of a connection that another call may have opened.
   */
  begin(): void {
    this.pump().catch(this.onError)
  }

  /** Replays the buffered messages on a new attempt, and resumes reading. */
  attach(outgoing: CallHandle): void {
    this.outgoing = outgoing
    // The buffer is smaller than a call's initial credit, so there is no need to wait.
    for (const input of this.replayBuffer ?? []) void outgoing.send(input)
    if (this.isEnded) outgoing.end()
    this.resume?.()
  }

  /** Pauses sending because the attempt has ended. A retry may attach again. */
  detach(): void {
    this.outgoing = undefined
  }

  /** Drops the buffer, because a call that has received a response is never retried. */
  forget(): void {
    this.replayBuffer = undefined
  }

  private async pump(): Promise<void> {
    for (;;) {
      if (this.outgoing === undefined) await new Promise<void>((resolve) => (this.resume = resolve))
      if (this.isStopped) return
      const item: IteratorResult<unknown, unknown> = await this.from.next()
      if (this.isStopped) return
      if (item.done === true) {
        this.isEnded = true
        this.outgoing?.end()
        return
      }
      const bytes = this.encode(item.value)
      this.keep(bytes)
      await this.outgoing?.send(bytes)
    }
  }

  private keep(bytes: Uint8Array): void {
    if (this.replayBuffer === undefined) return
    this.replayBuffer.push(bytes)
    this.replayBytes += bytes.length
    // While detached, keep the buffer even above the limit: the last message has not been sent yet.
    if (this.replayBytes > replayBytesMax && this.outgoing !== undefined) this.replayBuffer = undefined
  }

  /** Stops sending, and calls `return()` on the iterator so that it can clean up. */
  stop(): void {
    if (this.isStopped) return
    this.isStopped = true
    this.outgoing = undefined
    this.resume?.()
    if (this.isEnded) return
    try {
      Promise.resolve(this.from.return?.()).catch(() => undefined)
    } catch {
      // The call has ended, so there is nowhere to report this error.
    }
  }
}
