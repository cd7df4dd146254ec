/**
 * Buffers the streamed inputs of an HTTP, WebSocket or gRPC call until the handler reads them, and pauses the
 * connection when the buffer is full.
 */
import { isBytes } from '../../../../base/index.ts'
import type { NitroError } from '../../../../base/index.ts'
import type { ReceivedMessage } from './decompress.ts'
import type { MaybePromise } from './maybe-promise.ts'

/** An input that supports backpressure. */
export interface Pausable {
  pause(): void
  resume(): void
}

export class Inbox implements AsyncIterableIterator<Uint8Array> {
  private readonly source: Pausable
  private readonly creditBytes: number
  private messages: ReceivedMessage[] = []
  /** The index of the next unread message. */
  private at = 0
  private heldBytes = 0
  private isPaused = false
  private end: { readonly error: NitroError | undefined } | undefined
  private reader:
    | { resolve(result: MaybePromise<IteratorResult<Uint8Array>>): void; reject(error: NitroError): void }
    | undefined

  /** Holds about `creditBytes` before the caller has to wait. */
  constructor(source: Pausable, creditBytes: number) {
    this.source = source
    this.creditBytes = creditBytes
  }

  push(message: ReceivedMessage): void {
    if (this.end !== undefined) return
    const { reader } = this
    this.reader = undefined
    if (reader !== undefined) return reader.resolve(resultOf(message))
    this.messages.push(message)
    this.heldBytes += costOf(message)
    if (this.isPaused || this.heldBytes < this.creditBytes) return
    this.isPaused = true
    this.source.pause()
  }

  /** No more messages follow. With an error, the reader gets it after those that are there. */
  close(error?: NitroError): void {
    if (this.end !== undefined) return
    this.end = { error }
    const { reader } = this
    this.reader = undefined
    if (error === undefined) reader?.resolve({ done: true, value: undefined })
    else reader?.reject(error)
  }

  next(): Promise<IteratorResult<Uint8Array>> {
    const value = this.messages[this.at]
    if (value !== undefined) {
      this.at++
      // Remove consumed messages in batches, because each splice moves the remaining ones.
      if (this.at * 2 >= this.messages.length) {
        this.messages.splice(0, this.at)
        this.at = 0
      }
      this.heldBytes -= costOf(value)
      if (this.isPaused && 2 * this.heldBytes < this.creditBytes) {
        this.isPaused = false
        this.source.resume()
      }
      return Promise.resolve(resultOf(value))
    }
    const { end } = this
    if (end?.error !== undefined) return Promise.reject(end.error)
    if (end !== undefined) return Promise.resolve({ done: true, value: undefined })
    return new Promise((resolve, reject) => {
      this.reader = { resolve, reject }
    })
  }

  /** The reader wants no more: what still comes is thrown away. */
  return(): Promise<IteratorResult<Uint8Array>> {
    this.messages = []
    this.at = 0
    this.close()
    if (this.isPaused) this.source.resume()
    this.isPaused = false
    return Promise.resolve({ done: true, value: undefined })
  }

  [Symbol.asyncIterator](): this {
    return this
  }
}

function resultOf(message: ReceivedMessage): MaybePromise<IteratorResult<Uint8Array>> {
  return isBytes(message) ? { done: false, value: message } : message.decompress().then(resultOf)
}

/** Empty messages need memory, too. */
function costOf(message: ReceivedMessage): number {
  return message.length + 64
}
