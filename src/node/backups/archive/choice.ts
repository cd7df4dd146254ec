/**
 * Chooses the chain that a merge reads.
 *
 * The clusters of an archive must form one line, in which each was restored from the last point of the one before, or from a later
 * one. The newest point is that of the last cluster with the highest log index.
 */
import { NitroError } from '../../../../base/index.ts'
import type { ChangesHead, Point } from '../changes-file.ts'
import { timeText } from '../names.ts'
import { invalid } from './archive.ts'
import type { StoredChain } from './archive.ts'

/** Without `atMs` and `beforeRevision`, the target is the newest point. */
export interface Target {
  /** The last point up to this time, in milliseconds since 1970. */
  readonly atMs?: number | undefined
  /** The last point that does not have this revision. */
  readonly beforeRevision?: number | undefined
  /** Only the chains of the cluster whose id begins with these digits are used. */
  readonly cluster?: string | undefined
  /** The environment that all chains must have. Default: any, if it is the same. */
  readonly environment?: string | undefined
  /** A cut last file counts as not shipped, and gives only a warning. */
  readonly skipsCutEnd?: boolean | undefined
  /** The first files of chains that were fetched only in part, on purpose. They give no warning. */
  readonly leftOut?: readonly string[] | undefined
}

export type UsableChain = StoredChain & { readonly head: ChangesHead; readonly end: Point }

/** Negative for a point before the target, 0 for the target itself, and positive beyond it. */
export function compareToTarget({ timeMs, revision }: Point, { atMs, beforeRevision }: Target): number {
  if (atMs !== undefined) return timeMs - atMs
  return beforeRevision === undefined ? -1 : revision - (beforeRevision - 1)
}

export function pointText({ timeMs, revision }: Point): string {
  return `${timeText(timeMs)} (revision ${revision})`
}

/** Throws `NotFound`, `WrongCluster`, `SnapshotInvalid`. */
export function chooseChain(all: readonly StoredChain[], target: Target): { chain: UsableChain; warnings: string[] } {
  const wanted = all.filter(({ cluster }) => cluster.startsWith(target.cluster?.slice(0, cluster.length) ?? ''))
  checkEnvironment(wanted, target)
  const chains = wanted.filter(({ isAbandoned }) => !isAbandoned)
  const warnings = wanted.flatMap(({ name, problems }) => (target.leftOut?.includes(name) ? [] : problems.slice(0, 1)))
  const usable = chains.filter((one): one is UsableChain => one.end !== undefined)
  if (usable.length === 0 && warnings.length > 0) throw invalid(`nothing can be restored: ${warnings[0]}`)
  if (usable.length === 0) {
    const whose = target.cluster === undefined ? '' : ` of the cluster ${target.cluster}`
    throw new NitroError(
      'NotFound',
      `the folder has no continuous backup${whose}; subfolders are not read, and a full backup needs no merge`,
    )
  }
  const ancestors = checkAncestry(chains, lineOf(wanted), warnings)
  if ((target.atMs ?? target.beforeRevision) !== undefined)
    return { chain: covering(usable, target, warnings), warnings }
  const age = ({ cluster }: StoredChain): number => Number(ancestors.has(cluster))
  const chain = usable.toSorted(
    (a, b) => age(a) - age(b) || b.end.index - a.end.index || b.head.base.index - a.head.base.index,
  )[0] as UsableChain
  const newer = chains.find((one) => mayBeNewer(one, chain, ancestors, target))
  if (newer === undefined) return { chain, warnings }
  const why = newer.problems[0] ?? `${newer.name} is a full backup without changes`
  throw invalid(
    `the archive may have newer data than can be merged: ${why}. ${wayOut(chain.end)}, or move those files away`,
  )
}

export function wayOut(end: Point): string {
  return `For the state of ${pointText(end)}, give --before ${end.revision + 1}`
}

function checkEnvironment(chains: readonly StoredChain[], { environment }: Target): void {
  const found = [...new Set(chains.flatMap(({ head }) => head?.environment ?? []))]
  if (found.every((one) => one === (environment ?? found[0]))) return
  const advice = environment === undefined ? 'choose one cluster with --cluster' : `expected only ${environment}`
  throw new NitroError('WrongCluster', `the archive has files of the environment ${found.join(' and of ')}: ${advice}`)
}

/** The chains of the clusters that have shipped data, and of their ancestors. Even an abandoned chain links two clusters. */
function lineOf(all: readonly StoredChain[]): readonly StoredChain[] {
  const clusters = new Set(all.filter(({ isAbandoned }) => !isAbandoned).map(({ cluster }) => cluster))
  const parents = new Map(all.flatMap(({ cluster, head }) => (head?.origin ? [[cluster, head.origin.clusterId]] : [])))
  for (const cluster of clusters) clusters.add((parents.get(cluster) ?? cluster).slice(0, cluster.length))
  return all.filter(({ cluster }) => clusters.has(cluster))
}

/** Returns the clusters that another has followed. */
function checkAncestry(
  chains: readonly StoredChain[],
  line: readonly StoredChain[],
  warnings: string[],
): ReadonlySet<string> {
  const fork = (what: string): NitroError =>
    new NitroError('WrongCluster', `the archive has more than one history: ${what}. Choose one with --cluster`)
  const ancestors = new Set<string>()
  const restored = new Map(line.filter(({ head }) => head?.origin).map(({ cluster, head }) => [cluster, head]))
  for (const [cluster, head] of restored) {
    if (head?.origin === undefined) continue
    const { clusterId, index } = head.origin
    const parent = clusterId.slice(0, cluster.length)
    ancestors.add(parent)
    const later = chains.filter((one) => one.cluster === parent && (one.knownIndex ?? 0) > index)
    // A command can outlive its server, so the last file of a chain may arrive after the restore.
    if (later.some((one) => (one.head?.previousIndex ?? Infinity) > index))
      throw fork(`the cluster ${parent} went on after the point from which ${cluster} was restored`)
    const late = `the cluster ${cluster} was restored without the last changes of ${parent}`
    if (later.length > 0 && !warnings.includes(late)) warnings.push(late)
  }
  const last = new Set(
    chains.filter(({ head, cluster }) => head && !ancestors.has(cluster)).map(({ cluster }) => cluster),
  )
  for (const cluster of last) {
    if (!wasOvertaken(cluster, line)) continue
    warnings.push(`the first backup of the cluster ${cluster} arrived after the next restore, and is not used`)
    ancestors.add(cluster)
    last.delete(cluster)
  }
  if (last.size > 1) throw fork(`of the clusters ${[...last].join(' and ')}, none was restored from another`)
  return ancestors
}

/** Whether a cluster was lost while it shipped its first base, so that its parent was restored again, at higher revisions. */
function wasOvertaken(cluster: string, line: readonly StoredChain[]): boolean {
  const others = line.flatMap((one) => (one.cluster === cluster ? [] : (one.head ?? [])))
  const isOvertaken = ({ head, mayGoFurther }: StoredChain): boolean =>
    head?.origin !== undefined &&
    head.number === 0 &&
    !mayGoFurther &&
    others.some(
      ({ origin, base }) => origin?.clusterId === head.origin?.clusterId && base.revision > head.base.revision,
    )
  return line.filter((one) => one.cluster === cluster).every(isOvertaken)
}

/**
 * An unreadable end does not count if the best chain began after it, as when a maker died while it shipped. Names decide only where
 * contents cannot: for the files of a former key, and for the full backups of an unrelated cluster.
 */
function mayBeNewer(other: StoredChain, best: UsableChain, ancestors: ReadonlySet<string>, target: Target): boolean {
  const isComparable = other.cluster === best.cluster ? other.knownIndex !== undefined : other.head !== undefined
  if (!isComparable && other.namedMs < best.namedMs) return false
  if (other.cluster !== best.cluster) return !ancestors.has(other.cluster)
  const { knownIndex = Infinity } = other
  const mayGoFurther = other.mayGoFurther && !(other.hasCutEnd && target.skipsCutEnd === true)
  return knownIndex > best.end.index || (mayGoFurther && knownIndex >= best.head.base.index)
}

function covering(chains: readonly UsableChain[], target: Target, problems: readonly string[]): UsableChain {
  const distance = (point: Point): number => compareToTarget(point, target)
  const latestFirst = chains.toSorted((a, b) => b.head.base.index - a.head.base.index)
  const found = latestFirst.find(({ head, end }) => distance(head.base) <= 0 && distance(end) >= 0)
  if (found !== undefined) return found
  const points = chains.flatMap(({ head, end }) => [head.base, end]).toSorted((a, b) => distance(a) - distance(b))
  const nearest = [points.findLast((one) => distance(one) < 0), points.find((one) => distance(one) > 0)]
  const listed = nearest.flatMap((one) => (one ? pointText(one) : [])).join(' and ')
  throw new NitroError(
    'NotFound',
    [`the archive does not have that point; nearest: ${listed}`, ...problems.slice(0, 3)].join('; '),
  )
}
