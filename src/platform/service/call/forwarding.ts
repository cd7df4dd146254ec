/** Implements `app.forward()`, which relays a service call and its responses as opaque bytes. */
import type { Headers } from '../../../messages/index.ts'
import { headersOf } from './arguments.ts'
import type { ForwardedAnswer, ForwardedCall } from './forward.ts'
import { StreamingCall } from './streaming-call.ts'

const noHeaders: Headers = new Map()

/** Builds the headers of a forwarded call, including the original caller's credentials for the service to verify. */
export function headersOfForwarded({ headers, token, onBehalfOf }: ForwardedCall): Headers {
  const all = new Map(headersOf(headers, undefined))
  // Only the forwarder may name the user, so drop this header if the original caller set it.
  all.delete('nitrostate-user')
  if (token !== undefined) all.set('authorization', `Bearer ${token}`)
  if (onBehalfOf !== undefined) all.set('nitrostate-user', onBehalfOf)
  return all
}

/** A forwarded call. Whether its response is unary or streamed is known only when the first message arrives. */
export class ForwardingCall extends StreamingCall<Uint8Array> {
  /** The headers of a unary response. Undefined for a streamed one. */
  private replied: Headers | undefined = undefined
  private trailers: Map<string, string> | undefined = undefined

  override end(headers: Headers = noHeaders): void {
    this.trailers ??= new Map()
    for (const [name, value] of headers) this.trailers.set(name, value)
    super.end()
  }

  protected override answered(message: Uint8Array, headers: Headers = noHeaders): void {
    this.replied = headers
    super.answered(message)
  }

  /** Resolves with the first answer. */
  async answer(contentType: string): Promise<ForwardedAnswer> {
    const first = await this.next()
    if (this.replied !== undefined && first.done !== true) {
      return { contentType, headers: this.replied, body: first.value }
    }
    this.trailers ??= new Map()
    return { contentType, headers: this.trailers, body: prepend(first, this) }
  }
}

/** Prepends an item that was already read to the rest of its iterator. */
function prepend<T>(first: IteratorResult<T>, rest: AsyncIterableIterator<T>): AsyncIterableIterator<T> {
  let taken: IteratorResult<T> | undefined = first
  return {
    next() {
      const item = taken
      taken = undefined
      return item === undefined ? rest.next() : Promise.resolve(item)
    },
    return: () => rest.return?.() ?? Promise.resolve({ done: true, value: undefined }),
    [Symbol.asyncIterator]() {
      return this
    },
  }
}
