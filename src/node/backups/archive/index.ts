/** Reads an archive, which is a folder with the files of a continuous backup. The code is loaded on first use. */
import { loadOnDemand } from '../../../../base/index.ts'
import type { ArchiveSource, StoredChain } from './archive.ts'
import type { MergeOptions, MergeResult } from './merge.ts'

/** Verifies every file, and returns the chains in the order of their names. Throws `InvalidArgument` for a bad key file. */
export async function listArchive(source: ArchiveSource): Promise<readonly StoredChain[]> {
  const { Archive } = await loadOnDemand('archives', () => import('./archive.ts'))
  return (await Archive.open(source)).chains('all')
}

/**
 * Writes one point of an archive as an ordinary backup. Throws `NotFound` (no chain, or none has the target), `WrongCluster` (a
 * fork, or another environment), `SnapshotInvalid` (a needed file is missing, unreadable or damaged), `InvalidArgument`, and
 * the errors of the disk.
 */
export async function mergeArchive(options: MergeOptions): Promise<MergeResult> {
  return (await loadOnDemand('archives', () => import('./merge.ts'))).merge(options)
}
