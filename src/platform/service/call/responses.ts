/** Decodes the responses to outgoing service calls, and buffers streamed responses until the caller reads them. */
import { NitroError, asNitroError } from '../../../../base/index.ts'
import type { Codec } from '../codecs/codec.ts'
import type { Route } from './directory.ts'

/** Decodes a response. Errors have `executed: 'yes'`, because the handler has already run. */
export function decodeResponse(codec: Codec, message: Uint8Array, route: Route): unknown {
  try {
    return codec.decode(message, route.output)
  } catch (thrown) {
    const { code, message: why } = asNitroError(thrown)
    const text = `the answer of ${route.service.name} ${route.output.endpoint} can't be read: ${why}`
    throw new NitroError(code, text, { executed: 'yes', cause: thrown })
  }
}

interface Reader<T> {
  readonly resolve: (result: IteratorResult<T>) => void
  readonly reject: (error: unknown) => void
}

interface Item<T> {
  readonly value: T
  readonly bytes: number
}

const endOfIteration = { done: true, value: undefined } as const

/** Matches streamed responses with pending reads. It reports each consumed response, for flow control. */
export class ResponseQueue<T> {
  private readonly onConsumed: (bytes: number) => void
  private items: Item<T>[] = []
  private next = 0
  private readers: Reader<T>[] = []
  private isEnded = false
  /** The error to throw after the last item has been read. */
  private error: { readonly thrown: unknown } | undefined

  constructor(onConsumed: (bytes: number) => void) {
    this.onConsumed = onConsumed
  }

  add(value: T, bytes: number): void {
    const reader = this.readers.shift()
    if (reader === undefined) {
      this.items.push({ value, bytes })
      return
    }
    this.onConsumed(bytes)
    reader.resolve({ done: false, value })
  }

  end(): void {
    this.isEnded = true
    for (const { resolve } of this.readers) resolve(endOfIteration)
    this.readers = []
  }

  fail(thrown: unknown): void {
    const reader = this.readers.shift()
    if (reader === undefined) this.error = { thrown }
    else reader.reject(thrown)
    this.end()
  }

  /** Discards everything, because the reader has stopped iterating. */
  clear(): void {
    this.items = []
    this.next = 0
    this.error = undefined
    this.end()
  }

  take(): Promise<IteratorResult<T>> {
    const item = this.items[this.next]
    if (item !== undefined) {
      this.next++
      // Remove consumed items in batches, because each splice moves the remaining items.
      if (this.next * 2 >= this.items.length) {
        this.items.splice(0, this.next)
        this.next = 0
      }
      this.onConsumed(item.bytes)
      return Promise.resolve({ done: false, value: item.value })
    }
    const { error } = this
    this.error = undefined
    if (error !== undefined) return Promise.reject(error.thrown)
    if (this.isEnded) return Promise.resolve(endOfIteration)
    return new Promise((resolve, reject) => this.readers.push({ resolve, reject }))
  }
}
