/** The operations of a collection in transactions. */
import { NitroError } from '../../../base/index.ts'
import { isPromise } from '../../api/codec.ts'
import type { CollectionEntry, CollectionOps, CollectionPutOpOptions, Entry, Op, Store } from '../../api/index.ts'
import { del, get, put } from '../operations.ts'
import { collectionPutOpRules } from '../options.ts'
import { typedEntry } from './format.ts'
import type { CollectionFormat, Decoded, Encoded } from './format.ts'
import { putCheckOf } from './put-checks.ts'
import type { CheckedOp } from './put-checks.ts'

export function collectionOps<T, Input>(store: Store, format: CollectionFormat<T>): CollectionOps<T, Input> {
  const putOf = (id: string, encoded: Encoded<T>, options: CollectionPutOpOptions | undefined): CheckedOp => {
    const op = put(format.keyOf(id), encoded.json, options)
    const check = putCheckOf(store, format, id, encoded)
    return check === undefined ? op : { ...op, checks: [check] }
  }
  const getAs = <Result>(id: string, convert: (entry: Entry | undefined) => Result): Op<Result> => {
    const { operation, result } = get(format.keyOf(id))
    return { operation, result: (answer) => convert(result(answer)) }
  }
  return {
    put(id, value, options) {
      collectionPutOpRules.check(options, 'put in a transaction')
      const encoded = format.encode(id, value)
      if (!isPromise(encoded)) return putOf(id, encoded, options)
      encoded.catch(() => undefined)
      throw asynchronous('await op.putAsync(id, value)')
    },
    async putAsync(id, value, options) {
      collectionPutOpRules.check(options, 'put in a transaction')
      const own = collectionPutOpRules.copy(options)
      return putOf(id, await format.encode(id, value), own)
    },
    get: (id) =>
      getAs(id, (entry) => {
        if (entry === undefined) return undefined
        const decoded = format.decode(entry)
        return resultOf<T>(
          entry,
          isPromise(decoded) ? { type: 'invalid', id, error: asynchronous('op.getAsync(id)') } : decoded,
        )
      }),
    getAsync: (id) => getAs(id, async (entry) => entry && resultOf(entry, await format.decode(entry))),
    delete: (id) => del(format.keyOf(id)),
  }
}

/** The transaction has run by now, so an error from `commit` would wrongly suggest that nothing was written. */
function resultOf<T>(entry: Entry, decoded: Decoded<T>): CollectionEntry<T> {
  if (decoded.type === 'put') return typedEntry(decoded.id, decoded.value, entry)
  const { code, message, details, cause } = decoded.error
  return Object.defineProperty(typedEntry(decoded.id, undefined as T, entry), 'value', {
    get(): never {
      throw new NitroError(code, message, { details, cause, executed: 'yes' })
    },
  })
}

function asynchronous(instead: string): NitroError {
  return new NitroError('InvalidArgument', `the collection's schema is asynchronous; use ${instead}`)
}
