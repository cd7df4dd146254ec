/**
 * Implements etcd's `DeleteRange` for ranges of any size. The store limits the number of keys per delete, because a
 * delete blocks all other commands; etcd has no such limit. A larger delete therefore runs in steps. It is the only
 * request that takes more than one revision.
 */
import { concatBytes, isNitroError } from '../../../../../base/index.ts'
import { decodeDeleteResult, encodeDeleteArgs } from '../../../../../execution/codec.ts'
import type { DeleteResult, KeyRange } from '../../../../../execution/codec.ts'
import type { Engine } from '../../../../api/index.ts'
import type { CallContext } from '../rpc/call.ts'

/** Finds a key up to which a range has no more keys than one delete may remove; undefined if the range is empty. */
export type FindCut = (range: KeyRange, timeoutMs: number) => Promise<Uint8Array | undefined>

/** Deletes a range of any size. Throws NitroError, or the reason why the call ended; some of the first keys may be deleted even then. */
export async function deleteRange(
  engine: Engine,
  range: KeyRange,
  call: CallContext,
  cut: FindCut,
): Promise<DeleteResult> {
  let { start } = range
  let deleted = 0
  for (;;) {
    const rest = await deleteWhole(engine, { ...range, start }, call)
    if (rest !== undefined) return { revision: rest.revision, deleted: deleted + rest.deleted }
    call.signal.throwIfAborted()
    const last = await cut({ ...range, start }, call.timeoutMs)
    // Somebody else has deleted the keys meanwhile.
    if (last === undefined) continue
    const behind = concatBytes([last, Uint8Array.of(0)])
    const first = await deleteWhole(engine, { start, end: behind }, call)
    // Somebody else has written more keys meanwhile.
    if (first === undefined) continue
    deleted += first.deleted
    start = behind
  }
}

/** Deletes a range in one step. Undefined if the range has too many keys for one delete. */
async function deleteWhole(
  engine: Engine,
  range: KeyRange,
  { timeoutMs }: CallContext,
): Promise<DeleteResult | undefined> {
  try {
    return decodeDeleteResult(await engine.command('kv', 'delete', encodeDeleteArgs(range), { timeoutMs }))
  } catch (error) {
    if (isNitroError(error, 'LimitExceeded')) return undefined
    throw error
  }
}
