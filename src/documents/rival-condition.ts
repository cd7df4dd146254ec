/**
 * Keeps the log from taking one change under two ids. A working copy never has both, so the log had no rival of a pending
 * change up to the copy's revision. A request is committed on the condition that none can have arrived since.
 */
import { isNitroError } from '../../base/index.ts'
import type { Doc } from '../../crdt/index.ts'
import { Substitutes, substitutesIn } from '../../crdt/internal.ts'
import { onlySubstitutes } from '../../execution/format/document-codec.ts'
import type { MergeArgs } from '../../execution/format/document-codec.ts'
import { openState } from './log.ts'
import type { DocumentLog } from './log.ts'
import type { MergeRequest, Writer } from './pending-changes.ts'
import { restoreGap, spansRestore } from './restore-gap.ts'

/** `doc` is the working copy, which is complete up to `revision`. Returns undefined if the request can have no rival. */
export function rivalCondition(
  { ends }: MergeRequest,
  doc: Doc,
  created: number,
  revision: number,
): Pick<MergeArgs, 'only' | 'lease'> | undefined {
  if (created === 0 || ends.every(({ writer, sentBefore }) => sentBefore <= writer.anchored)) return undefined
  const substitutes = ends.filter(({ writer }) => Substitutes.of(doc).get(writer.replica) !== undefined)
  const reached = Math.max(1, revision)
  // The originals of rebased changes are refused anyway, unless a restore has brought their history back.
  if (substitutes.length === 0 && !spansRestore(created, revision))
    return { only: Math.max(created, reached) + restoreGap, lease: 0 }
  // Such an original is a rival too, so substitutes that may be older than the restore wait for a pause of all writers.
  const isFromBefore = substitutes.some(({ writer }) => spansRestore(writer.rebasedAt ?? created, revision))
  return { only: reached, lease: isFromBefore ? 0 : onlySubstitutes }
}

/**
 * Whether the log has substitutes for these writers that `doc` lacks. A run that could not replace its journal leaves the
 * originals, which the log would still take if they were rebased for another reason than compaction.
 */
export async function hasNewSubstitutes(
  log: DocumentLog,
  name: string,
  revision: number,
  doc: Doc,
  writers: readonly Writer[],
): Promise<boolean> {
  const records = Substitutes.of(doc)
  const origins = writers.map(({ replica }) => records.get(replica)?.origin ?? replica)
  try {
    const state = await log.read(name, revision)
    const whole = state.base && Substitutes.of(openState(state, { replica: 0 }))
    const found = whole
      ? origins.flatMap((origin) => whole.ofOrigin(origin))
      : state.updates.flatMap(({ update }) => substitutesIn(update))
    return found.some(({ rid, origin }) => origins.includes(origin) && records.get(rid) === undefined)
  } catch (error) {
    // The answer to the changes themselves decides what becomes of them.
    if (isNitroError(error, 'PermissionDenied') || isNitroError(error, 'UnsupportedFormat')) return false
    throw error
  }
}
