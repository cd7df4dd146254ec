/** Adds to a counter: a key that holds a decimal integer. */
import { ByteWriter, fromLatin1 } from '../../base/index.ts'
import type { ByteReader } from '../../base/index.ts'
import { counterSum, decodeAddArgs, writeAddResult } from '../format/counter-codec.ts'
import { okStatus } from '../format/result.ts'
import { prices } from '../fuel/prices.ts'
import { applyPut } from './txn.ts'
import type { TxnContext } from './txn.ts'

export function kvAdd(context: TxnContext, args: ByteReader): Uint8Array {
  const { leases, meter, state } = context
  const { key, by, ttlMs } = decodeAddArgs(args)
  if (ttlMs !== undefined) leases.ttlOf(ttlMs)
  const entry = state.index.find(key)
  const leaseBefore = state.leaseOf(entry)
  // A counter that has expired begins anew, even if it has not been swept yet.
  const exists = entry !== undefined && (leaseBefore === 0 || leases.find(leaseBefore) !== undefined)
  if (exists) meter.reserve(prices.readRecord + state.records.length(state.keys.record(entry)))
  const sum = counterSum(exists ? state.readValue(entry) : undefined, by)
  applyPut(context, {
    kind: 'put',
    prevKv: false,
    ignoreValue: false,
    ignoreLease: exists,
    lease: 0,
    key,
    value: fromLatin1(String(sum)),
    ttlMs: exists ? undefined : ttlMs,
  })
  const lease = leases.find(state.leaseOf(entry ?? state.index.find(key)))
  const writer = new ByteWriter(32)
  writer.u8(okStatus)
  writeAddResult(writer, { revision: state.revision, value: sum, remainingMs: lease && leases.remainingMs(lease) })
  return writer.take()
}
