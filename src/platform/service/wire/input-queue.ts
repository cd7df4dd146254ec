/**
 * Buffers the streamed inputs of a call between apps until the handler reads them, and reports each read for flow
 * control.
 */
import { briefCopy, type NitroError } from '../../../../base/index.ts'

/** Messages up to this size are copied, because a small view would retain the whole receive buffer. */
const copiedBytesMax = 16 * 1024

interface Reader {
  readonly resolve: (result: IteratorResult<Uint8Array>) => void
  readonly reject: (error: NitroError) => void
}

export class InputQueue implements AsyncIterableIterator<Uint8Array> {
  private readonly onConsumed: ((bytes: number) => void) | undefined
  private held: Uint8Array[] = []
  private at = 0
  private readers: Reader[] = []
  private isEnded = false
  private error: NitroError | undefined
  /**
   * Whether the reader has stopped. Further messages are then discarded but still reported as read, so that the sender
   * does not block forever.
   */
  private hasLeft = false

  /** `onConsumed` is called with the length of each message that is read. */
  constructor(onConsumed?: (bytes: number) => void) {
    this.onConsumed = onConsumed
  }

  push(message: Uint8Array): void {
    if (this.hasLeft) return this.onConsumed?.(message.length)
    const reader = this.readers.shift()
    if (reader === undefined) {
      this.held.push(message.length > copiedBytesMax ? message : briefCopy(message))
      return
    }
    reader.resolve({ done: false, value: message })
    this.onConsumed?.(message.length)
  }

  /** No more messages come. With an error, the loop throws it next. */
  end(error?: NitroError): void {
    if (this.isEnded) return
    this.isEnded = true
    this.error = error
    if (error !== undefined) this.held = []
    for (const reader of this.readers.splice(0)) this.settle(reader)
  }

  next(): Promise<IteratorResult<Uint8Array>> {
    const message = this.held[this.at]
    if (message !== undefined) {
      this.at++
      if (this.at * 2 > this.held.length) {
        this.held.splice(0, this.at)
        this.at = 0
      }
      this.onConsumed?.(message.length)
      return Promise.resolve({ done: false, value: message })
    }
    return new Promise((resolve, reject) => {
      const reader = { resolve, reject }
      if (this.isEnded) this.settle(reader)
      else this.readers.push(reader)
    })
  }

  return(): Promise<IteratorResult<Uint8Array>> {
    this.hasLeft = true
    for (const message of this.held.splice(0).slice(this.at)) this.onConsumed?.(message.length)
    this.at = 0
    this.end()
    return Promise.resolve({ done: true, value: undefined })
  }

  [Symbol.asyncIterator](): this {
    return this
  }

  private settle({ resolve, reject }: Reader): void {
    const { error } = this
    this.error = undefined
    if (error === undefined) resolve({ done: true, value: undefined })
    else reject(error)
  }
}
