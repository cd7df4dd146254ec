/** Implements `store.add`. */
import { NitroError, isNitroError } from '../../base/index.ts'
import { counterSum, decodeAddResult, encodeAddArgs } from '../../execution/codec.ts'
import type { AddRequest } from '../../execution/codec.ts'
import type { AddOptions, AddResult, BytesLike, Engine, Entry } from '../api/index.ts'
import { update } from './conditional.ts'
import type { Updater } from './conditional.ts'
import { checkTtl, keyBytes, ttlOf } from './input.ts'
import { createLeases } from './leases.ts'
import { addRules } from './options.ts'
import { sendOrFallBack } from './ttl.ts'
import type { RemainingOptions } from './ttl.ts'

export async function add(
  engine: Engine,
  updater: Updater,
  key: BytesLike,
  by: number,
  options: AddOptions = {},
): Promise<AddResult> {
  addRules.check(options, 'add')
  if (!Number.isSafeInteger(by)) {
    const given = typeof by === 'number' ? by : typeof by
    throw new NitroError('InvalidArgument', `add takes a whole number, as in add(key, 1), but got ${given}`)
  }
  const ttlMs = ttlOf(options)
  const request = { key: new Uint8Array(keyBytes(key)), by, ttlMs: ttlMs === undefined ? undefined : checkTtl(ttlMs) }
  return sendOrFallBack(
    engine,
    updater.ports,
    options,
    () => engine.command('kv', 'write', encodeAddArgs(request), options).then(decodeAddResult),
    (remaining) => addByUpdate(engine, updater, request, remaining),
  )
}

async function addByUpdate(
  engine: Engine,
  updater: Updater,
  { key, by, ttlMs }: AddRequest,
  remaining: RemainingOptions,
): Promise<AddResult> {
  const options = { ...remaining(), ttlMs, attempts: Number.MAX_SAFE_INTEGER }
  const result = await update(updater, key, (before) => String(counterSum(before?.value, by)), options, 'new keys')
  const entry = result.entry as Entry
  const sum = { revision: result.revision, value: Number(entry.text()) }
  if (entry.lease === 0) return { ...sum, remainingMs: undefined }
  try {
    const { remainingMs } = await createLeases(engine, updater.ports.scheduler).timeToLive(entry.lease, remaining())
    return { ...sum, remainingMs }
  } catch (error) {
    if (!isNitroError(error)) throw error
    if (error.code === 'LeaseNotFound') return { ...sum, remainingMs: 0 }
    // The sum is written, so the caller must not take the error as a reason to add again.
    throw new NitroError(error.code, error.message, { cause: error, executed: 'yes', retryable: false })
  }
}
