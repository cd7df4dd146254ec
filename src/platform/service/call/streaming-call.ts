/**
 * An outgoing service call with streamed responses, as a single-use async iterator. The call is sent on the first
 * `next()`.
 */
import { Pacer } from '../../../waiting/index.ts'
import { ResponseQueue } from './responses.ts'
import type { Route } from './directory.ts'
import { Request } from './request.ts'
import type { EncodedRequest } from './request.ts'
import type { CallerPorts, SearchOptions } from './instance-search.ts'

export class StreamingCall<T> extends Request implements AsyncIterableIterator<T> {
  private readonly read: (message: Uint8Array) => T
  private readonly queue = new ResponseQueue<T>((bytes) => this.outgoing?.consumed(bytes))
  private readonly pacer = new Pacer(this.ports)
  private hasBegun = false
  private hasLeft = false

  /** `read` converts a message to an item. The bytes are valid only until it returns. */
  constructor(
    ports: CallerPorts,
    route: Route,
    request: EncodedRequest,
    options: SearchOptions,
    read: (message: Uint8Array) => T,
  ) {
    super(ports, route, request, options)
    this.read = read
  }

  [Symbol.asyncIterator](): this {
    return this
  }

  next(): Promise<IteratorResult<T>> {
    if (!this.hasBegun) {
      this.hasBegun = true
      this.begin()
    }
    // Results that have gathered would otherwise all be read in one turn.
    const result = this.queue.take()
    return this.pacer.isDue() ? result.then((step) => this.pacer.turn().then(() => step)) : result
  }

  /** Stops iterating, which also cancels the call on the server. */
  return(): Promise<IteratorResult<T>> {
    this.hasBegun = true
    this.hasLeft = true
    this.stopped(undefined)
    this.queue.clear()
    return Promise.resolve({ done: true, value: undefined })
  }

  message(message: Uint8Array): void {
    if (this.isOver) return
    this.firstMessage()
    this.take(message)
  }

  end(): void {
    if (this.isOver) return
    this.complete()
    this.queue.end()
  }

  /** Treats a unary response as a stream of one item. */
  protected answered(message: Uint8Array): void {
    this.take(message)
    this.queue.end()
  }

  private take(message: Uint8Array): void {
    try {
      this.queue.add(this.read(message), message.length)
    } catch (error) {
      if (this.isOver) this.queue.fail(error)
      else this.stopped(error)
    }
  }

  protected refused(error: unknown): void {
    if (!this.hasLeft) this.queue.fail(error)
  }
}
