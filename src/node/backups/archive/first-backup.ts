/**
 * Recognizes an archive whose only cluster was lost before its first backup was complete. It has nothing to restore, and never had.
 *
 * The founding record is older than all files of its cluster. While it is there, no rule of the bucket has removed a backup.
 */
import { Archive } from './archive.ts'
import type { ArchiveSource, StoredChain } from './archive.ts'
import type { Listing } from './listing.ts'

/** `source` has the fetched files, and `leftOut` the chains that were not fetched. */
export async function hasOnlyUnfinishedBackups(
  { outlines, records }: Listing,
  source: ArchiveSource,
  leftOut: readonly StoredChain[] = [],
): Promise<boolean> {
  const isBeginning = [...outlines.values()].every(({ lastNumber, origin }) => lastNumber === 0 && origin === undefined)
  if (records.size === 0 || !isBeginning) return false
  const archive = await Archive.open(source)
  return [...(await archive.chains('ends')), ...leftOut].every(({ isAbandoned }) => isAbandoned)
}
