/**
 * Deletes a range of any size. One delete blocks all other commands, so the machine limits its number of keys. A larger
 * range is deleted in steps, in key order, each with a revision of its own.
 */
import { NitroError, concatBytes, isNitroError } from '../../base/index.ts'
import type { KeyRange } from '../../execution/codec.ts'
import type { DeleteResult } from '../api/index.ts'

export interface DeleteSteps {
  /** Deletes a range in one revision. */
  remove(range: KeyRange): Promise<Pick<DeleteResult, 'deleted' | 'revision'>>
  /** The last key of the range's first page of at most `limit` keys; undefined if the range is empty. */
  lastKey(range: KeyRange, limit: number): Promise<Uint8Array | undefined>
}

/** Whether a delete was refused because its range has too many keys. */
export function hasTooManyKeys(error: unknown): error is NitroError {
  return isNitroError(error, 'LimitExceeded') && error.details['name'] === 'transactionKeys'
}

/** Throws the error of the step that failed, with `details.deleted` if earlier steps have deleted keys. */
export async function deleteInSteps(range: KeyRange, steps: DeleteSteps): Promise<DeleteResult> {
  const total = { revision: 0, deleted: 0, revisions: 0 }
  let limit = 0
  const tryRemove = async (part: KeyRange): Promise<boolean> => {
    try {
      const { deleted, revision } = await steps.remove(part)
      total.revision = revision
      total.deleted += deleted
      if (deleted > 0) total.revisions++
      return true
    } catch (error) {
      if (!hasTooManyKeys(error)) throw error
      limit ||= Number(error.details['limit'])
      return false
    }
  }
  try {
    for (let { start } = range; !(await tryRemove({ ...range, start }));) {
      const last = await steps.lastKey({ ...range, start }, limit)
      // Somebody else has deleted the keys meanwhile.
      if (last === undefined) continue
      const end = concatBytes([last, Uint8Array.of(0)])
      if (await tryRemove({ start, end })) start = end
      // Somebody else is adding keys. Smaller steps leave room for them.
      else limit = Math.ceil(limit / 2)
    }
    return total
  } catch (error) {
    throw total.deleted > 0 && isNitroError(error) ? partlyDone(error, total.deleted) : error
  }
}

function partlyDone(cause: NitroError, deleted: number): NitroError {
  const message = `${cause.message}; at least ${deleted} keys were deleted before that, so repeat the delete for the rest`
  const { code, details, retryable } = cause
  return new NitroError(code, message, { cause, retryable, executed: 'maybe', details: { ...details, deleted } })
}
