/** The handlers of the built-in lease program: grant, revoke, keep alive, inspect and list leases. */
import { ByteReader, ByteWriter, NitroError, fromLatin1 } from '../../base/index.ts'
import { readLeasePage } from '../format/lease-codec.ts'
import { okStatus } from '../format/result.ts'
import { prices } from '../fuel/prices.ts'
import type { TxnContext } from './txn.ts'

export function grantLease({ leases, space }: TxnContext, args: ByteReader): Uint8Array {
  const id = args.uint()
  const ttlMs = args.uint()
  args.finish()
  space.growth()?.lease(ttlMs).check()
  const lease = leases.grant(id, ttlMs)
  return ok([lease.id, lease.ttlMs])
}

export function revokeLease({ state, leases }: TxnContext, args: ByteReader): Uint8Array {
  const id = args.uint()
  args.finish()
  const deleted = leases.revoke(id)
  return ok([state.revision, deleted])
}

/** Keeps all leases of one command alive. A lease that is gone is answered with 0 and is no error. */
export function keepAlive({ leases, limits, meter }: TxnContext, reader: ByteReader): Uint8Array {
  const count = reader.uint()
  if (count > limits.leaseBatch) {
    const details = { name: 'leaseBatch', limit: limits.leaseBatch }
    throw new NitroError('LimitExceeded', `${count} leases in one keep-alive`, { details })
  }
  meter.charge(prices.operation * count)
  const ids: number[] = []
  for (let i = 0; i < count; i++) ids.push(reader.uint())
  const onlyImported = reader.remaining > 0 && leases.stored.ordinary.hasImported && reader.u8() !== 0
  reader.finish()
  const renew = (id: number): number =>
    onlyImported && leases.find(id)?.isImported !== true ? 0 : leases.keepAlive(id)
  return ok([count, ...ids.map(renew)])
}

/** Answers the query lease.timeToLive as of a log time. Throws `LeaseNotFound`. */
export function timeToLive({ state, leases, limits }: TxnContext, args: Uint8Array, logTime: number): Uint8Array {
  const reader = new ByteReader(args)
  const lease = leases.get(reader.uint())
  const withKeys = reader.u8() !== 0
  reader.finish()
  const keys = withKeys ? state.leaseKeys.sorted(lease.id) : []
  let shown = 0
  for (let sizeBytes = 0; shown < keys.length; shown++) {
    sizeBytes += (keys[shown] as string).length
    if (sizeBytes > limits.rangeBytes) break
  }
  const writer = new ByteWriter(64)
  writer.u8(okStatus)
  writer.uint(lease.id)
  writer.uint(lease.ttlMs)
  writer.uint(leases.remainingMs(lease, logTime))
  writer.uint(state.leaseKeys.count(lease.id))
  writer.u8(shown < keys.length ? 1 : 0)
  writer.uint(shown)
  for (let i = 0; i < shown; i++) writer.blob(fromLatin1(keys[i] as string))
  return writer.take()
}

/** Answers the query lease.list. */
export function listLeases({ leases, state }: TxnContext, args: Uint8Array): Uint8Array {
  const reader = new ByteReader(args)
  const ids = leases.ids(...readLeasePage(reader, state.hasExpiryFlag()))
  reader.finish()
  const writer = new ByteWriter(16 + ids.length * 4)
  writer.u8(okStatus)
  writer.uint(ids.length)
  for (const id of ids) writer.uint(id)
  return writer.take()
}

function ok(values: readonly number[]): Uint8Array {
  const writer = new ByteWriter(1 + values.length * 4)
  writer.u8(okStatus)
  for (const value of values) writer.uint(value)
  return writer.take()
}
