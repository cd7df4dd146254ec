/** Sends the many inputs of a call. */
import type { Outgoing } from '../wire/line.ts'

/** Inputs that are kept until the first answer, in bytes: with them the call can be made again elsewhere. */
const keptBytesMax = 64 * 1024

/** Reads inputs as fast as the other side takes them. */
export class Inputs {
  private readonly from: AsyncIterator<unknown>
  private readonly encode: (input: unknown) => Uint8Array
  private readonly onError: (error: unknown) => void
  private outgoing: Outgoing | undefined
  /** What was sent; undefined when that is too much to keep, or has been answered. */
  private kept: Uint8Array[] | undefined = []
  private keptBytes = 0
  private isEnded = false
  private isStopped = false
  private resume: (() => void) | undefined

  /** `onError` gets what the inputs throw, or their encoding. */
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
  get canRepeat(): boolean {
    return this.kept !== undefined
  }

  /**
   * Begins to read, as soon as there is somewhere to send to. The inputs run in the asynchronous context of this call, and not in that of a
   * line, which others may have made.
   */
  begin(): void {
    this.pump().catch(this.onError)
  }

  /** Sends what was sent before, and goes on. */
  attach(outgoing: Outgoing): void {
    this.outgoing = outgoing
    // The kept inputs are fewer than the credit that a call begins with.
    for (const input of this.kept ?? []) void outgoing.send(input)
    if (this.isEnded) outgoing.end()
    this.resume?.()
  }

  /** The call has lost its line, and may get another one. */
  detach(): void {
    this.outgoing = undefined
  }

  /** The call is answered, so it is not made again. */
  forget(): void {
    this.kept = undefined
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
    if (this.kept === undefined) return
    this.kept.push(bytes)
    this.keptBytes += bytes.length
    // Without a line, what was read last is sent from here later.
    if (this.keptBytes > keptBytesMax && this.outgoing !== undefined) this.kept = undefined
  }

  /** Nothing more is sent. The source of the inputs is told, so that it can end. */
  stop(): void {
    if (this.isStopped) return
    this.isStopped = true
    this.outgoing = undefined
    this.resume?.()
    if (this.isEnded) return
    try {
      Promise.resolve(this.from.return?.()).catch(() => undefined)
    } catch {
      // The call is over, and nobody is left to tell.
    }
  }
}
