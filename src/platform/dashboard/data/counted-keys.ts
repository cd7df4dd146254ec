/** Deletes the keys that the dashboard has counted under a prefix, and none that were written after the count. */
import { NitroError, isNitroError, latin1 } from '../../../../base/index.ts'
import { defaultLimits } from '../../../../execution/codec.ts'
import type { Entry, Store } from '../../../api/index.ts'
import { del, keys, txn } from '../../../store/index.ts'
import { untilAnswered } from './changes.ts'
import { rangeOf, spanOf, successor } from './keys.ts'
import type { Span } from './keys.ts'

/** Each run takes three of a transaction's operations: a nested transaction, its condition and its delete. */
const runsMax = Math.floor(defaultLimits.transactionOps / 3)

/**
 * Deletes the keys under `prefix` whose last write is not after `revision`, up to `keysMax` in one revision. Throws the
 * store's errors, whose message counts the keys that were deleted before.
 */
export async function deleteCounted(
  store: Pick<Store, 'range' | 'txn'>,
  prefix: string,
  revision: number,
  keysMax = defaultLimits.transactionKeys,
): Promise<void> {
  const all = spanOf(prefix)
  let deleted = 0
  try {
    for (let start: string | undefined = all.start; start !== undefined;) {
      const page = await store.range({ ...rangeOf({ ...all, start }), keysOnly: true, limit: keysMax })
      const runs = runsOf(page.entries, revision)
      const steps = runs.slice(0, runsMax).map((run) =>
        txn()
          .if(keys(rangeOf(run)).mod.lt(revision + 1))
          .then(del(rangeOf(run))),
      )
      const { results } = await store
        .txn()
        .then(...steps)
        .commit(untilAnswered)
      for (const step of results) deleted += step.succeeded ? step.results[0].deleted : 0
      // A run fails if a key was written into it after the read. The next read splits it there.
      const rest = runs.find((_, at) => results[at]?.succeeded !== true)
      const last = page.more ? page.entries.at(-1) : undefined
      start = rest?.start ?? (last && successor(latin1(last.key)))
    }
  } catch (cause) {
    if (deleted === 0 || !isNitroError(cause)) throw cause
    const { code, message, executed } = cause
    throw new NitroError(code, `${message}; ${deleted} keys were deleted before that`, { executed, cause })
  }
}

/** The ranges of neighbouring keys whose last write is not after `revision`. */
function runsOf(entries: readonly Entry[], revision: number): readonly Span[] {
  const runs: Span[] = []
  let start: string | undefined
  for (const [at, entry] of entries.entries()) {
    if (entry.modRevision > revision) continue
    start ??= latin1(entry.key)
    if ((entries[at + 1]?.modRevision ?? Infinity) <= revision) continue
    runs.push({ start, end: successor(latin1(entry.key)) })
    start = undefined
  }
  return runs
}
