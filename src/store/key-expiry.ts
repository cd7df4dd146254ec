/** Implements `store.expire` and `store.timeToLive`. */
import { NitroError, isNitroError } from '../../base/index.ts'
import { readRules } from '../api/codec.ts'
import type { BytesLike, Engine, Op, ReadOptions, RequestOptions, Store } from '../api/index.ts'
import type { Updater } from './conditional.ts'
import { key as keyTest } from './conditions.ts'
import { keyBytes } from './input.ts'
import { createLeases } from './leases.ts'
import { del, put } from './operations.ts'
import { expireRules } from './options.ts'
import { remainingOf } from './deadline.ts'

/** One command, which carries no value, so it can undo no concurrent write. It never renews the old lease, which others may share. */
export async function expire(store: Store, key: BytesLike, ttlMs: number, options?: RequestOptions): Promise<boolean> {
  expireRules.check(options, 'expire')
  const txn = store.txn().if(keyTest(key).exists()).then(expiryChange(key, ttlMs))
  return (await txn.commit({ signal: options?.signal, timeoutMs: options?.timeoutMs })).succeeded
}

function expiryChange(key: BytesLike, ttlMs: number): Op {
  if (ttlMs === Infinity) return put(key, '', { ignoreValue: true })
  if (Number.isSafeInteger(ttlMs)) return ttlMs > 0 ? put(key, '', { ignoreValue: true, ttlMs }) : del(key)
  const given = typeof ttlMs === 'number' ? ttlMs : typeof ttlMs
  throw new NitroError(
    'InvalidArgument',
    `expire takes whole milliseconds, as in expire(key, 60_000), but got ${given}`,
  )
}

/** Reads the key and then its lease. In between, the lease may end, or a write may take the key from it, which shortens an automatic lease. */
export async function timeToLive(
  engine: Engine,
  { store, ports }: Updater,
  key: BytesLike,
  options?: ReadOptions,
): Promise<number | undefined> {
  readRules.check(options, 'timeToLive')
  const query = { key: new Uint8Array(keyBytes(key)), keysOnly: true }
  const remaining = remainingOf(ports, options)
  const consistency = options?.consistency
  const leases = createLeases(engine, ports.scheduler)
  for (let earlierId: number | undefined; ;) {
    const id = (await store.range({ ...query, consistency, ...remaining() })).entries[0]?.lease
    if (id === undefined) return undefined
    if (id === 0) return Infinity
    const lease = await leases.timeToLive(id, { consistency, ...remaining() }).catch(ignoreEnded)
    // A key can outlast its lease for a moment, if many expire together.
    if (id === earlierId) return lease?.remainingMs ?? 0
    if (lease !== undefined && lease.keyCount > 0) return lease.remainingMs
    // The key is renewed faster than it can be read. It got this lease during the call, and had its whole time then.
    if (lease !== undefined && earlierId !== undefined) return lease.grantedMs
    earlierId = id
  }
}

function ignoreEnded(error: unknown): undefined {
  if (isNitroError(error, 'LeaseNotFound')) return undefined
  throw error
}
