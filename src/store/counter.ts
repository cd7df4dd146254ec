/** Implements `store.add`. */
import { NitroError } from '../../base/index.ts'
import { decodeAddResult, encodeAddArgs } from '../../execution/codec.ts'
import type { AddOptions, AddResult, BytesLike, Engine } from '../api/index.ts'
import { checkTtl, keyBytes, ttlOf } from './input.ts'
import { addRules } from './options.ts'

export async function add(engine: Engine, key: BytesLike, by: number, options: AddOptions = {}): Promise<AddResult> {
  addRules.check(options, 'add')
  if (!Number.isSafeInteger(by)) {
    const given = typeof by === 'number' ? by : typeof by
    throw new NitroError('InvalidArgument', `add takes a whole number, as in add(key, 1), but got ${given}`)
  }
  const ttlMs = ttlOf(options)
  const args = encodeAddArgs({ key: keyBytes(key), by, ttlMs: ttlMs === undefined ? undefined : checkTtl(ttlMs) })
  return decodeAddResult(await engine.command('kv', 'write', args, options))
}
