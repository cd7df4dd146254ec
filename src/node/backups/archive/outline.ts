/** What the names of its files say about a chain. That orders it without its key, and without fetching it. */
import type { Origin } from '../../../replica/index.ts'
import type { BackupName } from '../names.ts'

/** A chain, or a backup without changes. */
export interface Outline {
  /** The name of its first file, which is the base unless that is missing. */
  readonly name: string
  /** The beginning of its cluster's id. */
  readonly cluster: string
  /** What its cluster was restored from, with the beginning of that id. */
  readonly origin: Origin | undefined
  /** The number of its last file. Undefined for a backup without changes. */
  readonly lastNumber: number | undefined
  /** The highest log index in its files. Undefined for a backup without changes that was not read. */
  readonly knownIndex: number | undefined
  /** The highest log index without its last file, which may have arrived late or in part. */
  readonly previousIndex: number
  /** Whether it has only file 0 and at most a part of its base, as when shipping the base has failed. */
  readonly isAbandoned: boolean
}

/** The same for all files of a chain. */
export function chainKey({ chain, name }: BackupName): string {
  return chain ?? name
}

/** Files may come in any order, and more than once. */
export function withFile(outline: Outline | undefined, file: BackupName): Outline {
  const { name, cluster, origin, number, index } = file
  if (outline === undefined)
    return { name, cluster, origin, lastNumber: number, knownIndex: index, previousIndex: 0, isAbandoned: number === 0 }
  const isLast = (number ?? -1) > (outline.lastNumber ?? -1)
  const earlierIndex = number === outline.lastNumber ? 0 : Math.min(index ?? 0, outline.knownIndex ?? 0)
  return {
    name: name < outline.name ? name : outline.name,
    cluster,
    origin: outline.origin ?? origin,
    lastNumber: isLast ? number : outline.lastNumber,
    knownIndex: isLast ? index : outline.knownIndex,
    previousIndex: Math.max(outline.previousIndex, earlierIndex),
    isAbandoned: outline.isAbandoned && number === 0,
  }
}

export function hasChanges({ lastNumber = 0 }: Outline): boolean {
  return lastNumber > 0
}

/** The clusters from which those of `some` descend. Even an abandoned chain links two clusters. */
export function ancestorsOf(some: readonly Outline[], all: readonly Outline[]): Set<string> {
  const parents = new Map(all.flatMap(({ cluster, origin }) => (origin ? [[cluster, origin.clusterId]] : [])))
  const ancestors = new Set(some.flatMap(({ cluster }) => parents.get(cluster) ?? []))
  for (const cluster of ancestors) ancestors.add(parents.get(cluster) ?? cluster)
  return ancestors
}
