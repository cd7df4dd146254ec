/** What the names in an archive say about it. A year has millions of names, so they come in pages, and only a summary is kept. */
import { parseNames } from '../names.ts'
import type { BackupName } from '../names.ts'
import { foundingsIn } from './founding.ts'
import { chainKey, withFile } from './outline.ts'
import type { Outline } from './outline.ts'

export type NamePages = AsyncIterable<readonly string[]> | Iterable<readonly string[]>

export interface Listing {
  /** Whether it has a backup or changes, even if only in part. */
  readonly hasBackups: boolean
  /** The chains and full backups, by {@link chainKey}. */
  readonly outlines: ReadonlyMap<string, Outline>
  /** The names of the founding records. */
  readonly records: ReadonlySet<string>
  /** The first unknown name. It matters only if there are no backups. */
  readonly stray: string | undefined
}

/** What an empty place may hold: hidden files such as `.gitkeep` or `.DS_Store`, and what file systems and Windows add. */
const ignoredName = /^(?:\.[^/]*\/?|lost\+found\/?|Thumbs\.db|desktop\.ini|)$/

/** `onFile` gets each complete backup and file of changes. */
export async function listingOf(pages: NamePages, onFile?: (file: BackupName) => void): Promise<Listing> {
  const outlines = new Map<string, Outline>()
  const records = new Set<string>()
  let hasBackups = false
  let stray: string | undefined
  for await (const page of pages) {
    for (const file of parseNames(page)) {
      hasBackups = true
      if (file.isPartial) continue
      outlines.set(chainKey(file), withFile(outlines.get(chainKey(file)), file))
      onFile?.(file)
    }
    for (const name of page) {
      if (foundingsIn([name]).length > 0) records.add(name)
      else if (!ignoredName.test(name)) stray ??= name
    }
  }
  return { hasBackups, outlines, records, stray }
}

/** Whether `later` has files that `earlier` lacks, apart from these founding records. Files that have expired make no difference. */
export function hasGrown(earlier: Listing, later: Listing, ownRecords: readonly string[]): boolean {
  // An upload may show under a temporary name that contains the final one.
  const isNew = (name: string): boolean => !earlier.records.has(name) && !ownRecords.some((own) => name.includes(own))
  if ([...later.records].some(isNew) || (later.hasBackups && !earlier.hasBackups)) return true
  return [...later.outlines].some(([key, { name, lastNumber = -1 }]) => {
    const before = earlier.outlines.get(key)
    return before === undefined || name < before.name || lastNumber > (before.lastNumber ?? -1)
  })
}
