/** Calls that are passed on as bytes: nobody here reads their messages. */
import type { Headers } from '../wire/arrival.ts'
import type { ForwardedAnswer, ForwardedCall } from './forward.ts'
import { ManyAnswers } from './many-answers.ts'
import { headersOf } from './parcels.ts'

const noHeaders: Headers = new Map()

/** The headers of a call on behalf of somebody: what its caller has shown goes on, for the service to check. */
export function headersOfForwarded({ headers, token, onBehalfOf }: ForwardedCall): Headers {
  const all = new Map(headersOf(headers, undefined))
  // Only who forwards says for whom: a caller's own header of this name is not passed on.
  all.delete('nitrostate-user')
  if (token !== undefined) all.set('authorization', `Bearer ${token}`)
  if (onBehalfOf !== undefined) all.set('nitrostate-user', onBehalfOf)
  return all
}

/** A call of which only its first answer shows whether it has one or many. */
export class PassedOn extends ManyAnswers<Uint8Array> {
  /** The headers of the one answer; undefined if there are many. */
  private replied: Headers | undefined = undefined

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
    return { contentType, headers: noHeaders, body: from(first, this) }
  }
}

/** The first item, which was taken already, and the rest. */
function from<T>(first: IteratorResult<T>, rest: AsyncIterableIterator<T>): AsyncIterableIterator<T> {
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
