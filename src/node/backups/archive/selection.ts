/**
 * Fetches only the chains that may have the newest point, from an archive whose names are known. The merge gets the outlines of the
 * others, and so chooses as it would from the whole archive.
 */
import type { Logger } from '../../../../base/index.ts'
import { parseNames } from '../names.ts'
import type { BackupName } from '../names.ts'
import type { Archive, StoredChain } from './archive.ts'
import type { NamePages } from './listing.ts'
import { ancestorsOf, chainKey, hasChanges, withFile } from './outline.ts'
import type { Outline } from './outline.ts'

export interface RemoteArchive {
  /** It is called twice. */
  readonly pages: () => NamePages
  /** Copies these files into the folder of the archive. */
  readonly fetch: (names: readonly string[]) => Promise<void>
}

/** Returns the chains that are not in the folder. */
export async function fetchLatest(remote: RemoteArchive, archive: Archive, logger: Logger): Promise<StoredChain[]> {
  const outlines = new Map<string, Outline>()
  for await (const file of filesIn(remote)) outlines.set(chainKey(file), withFile(outlines.get(chainKey(file)), file))
  const all = [...outlines.values()]
  const chains = all.filter(({ lastNumber }) => lastNumber !== undefined)
  const fullBackups = all.filter(({ lastNumber }) => lastNumber === undefined)
  if (fullBackups.length > 0) {
    const message =
      'each full backup without changes must be read; move the old ones out of the archive to restore sooner'
    logger.warn({ count: fullBackups.length }, message)
  }
  const read = await readFullBackups(remote, archive, fullBackups, chains)
  const chosen = new Set<Outline | undefined>(latestOf(chains))
  const names: string[] = []
  for await (const file of filesIn(remote)) if (chosen.has(outlines.get(chainKey(file)))) names.push(file.name)
  await remote.fetch(names)
  return [...read, ...chains.filter((one) => !chosen.has(one)).map(unread)]
}

/** The last upload of each chain may turn out to be cut, so only the files before it rule another chain out. */
function latestOf(chains: readonly Outline[]): Outline[] {
  const superseded = ancestorsOf(chains.filter(hasChanges), chains)
  const reached = new Map<string, number>()
  for (const { cluster, previousIndex } of chains)
    reached.set(cluster, Math.max(previousIndex, reached.get(cluster) ?? 0))
  return chains.filter(
    ({ cluster, knownIndex = 0 }) => !superseded.has(cluster) && knownIndex >= (reached.get(cluster) ?? 0),
  )
}

/**
 * Only its contents have the log index of a full backup. The disk holds one at a time. A refused restore is tried again and again,
 * so none is fetched of a cluster that is unrelated, or that has no successor and an unreadable backup.
 */
async function readFullBackups(
  remote: RemoteArchive,
  archive: Archive,
  backups: readonly Outline[],
  chains: readonly Outline[],
): Promise<StoredChain[]> {
  const ancestors = ancestorsOf(chains, chains)
  const comparable = new Set(chains.map(({ cluster }) => cluster))
  const found: StoredChain[] = []
  for (const backup of backups) {
    const { cluster, name } = backup
    if (!ancestors.has(cluster) && !comparable.has(cluster)) {
      found.push(unread(backup))
      continue
    }
    await remote.fetch([name])
    const read = await archive.chainOf(parseNames([name]), 'ends')
    await archive.files.remove(archive.pathOf(name))
    if (read.knownIndex === undefined) comparable.delete(cluster)
    found.push(read)
  }
  return found
}

function unread(outline: Outline): StoredChain {
  return { ...outline, head: undefined, changes: [], end: undefined, hasCutEnd: false, problems: [] }
}

async function* filesIn(remote: RemoteArchive): AsyncIterable<BackupName> {
  for await (const page of remote.pages()) yield* parseNames(page).filter(({ isPartial }) => !isPartial)
}
