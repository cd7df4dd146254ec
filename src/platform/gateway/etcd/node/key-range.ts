/** Converts keys and ranges of keys from etcd's form to the store's form. */
import { compareBytes } from '../../../../../base/index.ts'
import type { KeyRange } from '../../../../../execution/codec.ts'
import { RpcError } from '../../../../../net/grpc/index.ts'
import { refuse } from '../rpc/errors.ts'

/** The first key of users. Keys below it belong to the store itself, and are invisible to clients of the gateway. */
const firstKey = Uint8Array.of(1)

/** An empty range. The caller needs a permission for the key at which it lies. */
export function noKeysAt(key: Uint8Array): KeyRange {
  return { start: key, end: key }
}

/**
 * The range for a key and a range end. Without an end it is the key alone. With the end `\0` it is all keys from the key on. Otherwise it
 * is the keys from the key up to, but without, the end. Throws RpcError for an empty key.
 */
export function keyRangeOf(key: Uint8Array, rangeEnd: Uint8Array): KeyRange {
  if (key.length === 0) throw refuse('emptyKey')
  const isReserved = key[0] === 0
  if (rangeEnd.length === 0) return isReserved ? noKeysAt(firstKey) : { start: key }
  const start = isReserved ? firstKey : key
  if (rangeEnd.length === 1 && rangeEnd[0] === 0) return { start, fromKey: true }
  return compareBytes(rangeEnd, start) <= 0 ? noKeysAt(start) : { start, end: rangeEnd }
}

/** Checks a key that is to be written. Throws RpcError for an empty or a reserved key. */
export function writableKey(key: Uint8Array): Uint8Array {
  if (key.length === 0) throw refuse('emptyKey')
  if (key[0] === 0) throw new RpcError('invalidArgument', 'etcdserver: keys that begin with a zero byte are reserved')
  return key
}

export function prefixRange(prefix: Uint8Array): KeyRange {
  const end = Uint8Array.from(prefix)
  for (let at = end.length - 1; at >= 0; at--) {
    const byte = end[at] as number
    if (byte === 0xff) continue
    end[at] = byte + 1
    return { start: prefix, end: end.subarray(0, at + 1) }
  }
  return { start: prefix, fromKey: true }
}
