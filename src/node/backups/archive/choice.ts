/**
 * Chooses the chain that a merge reads.
 *
 * The clusters of an archive must form one line, in which each was restored from the last point of the one before, or from a later
 * one. The newest point is that of the last cluster with the highest log index. Times and revisions, which may follow a clock,
 * have no part in that. A file that cannot be shown to be older leads to a refusal.
 */
import { NitroError } from '../../../../base/index.ts'
import type { Origin } from '../../../replica/index.ts'
import type { ChangesHead, Point } from '../changes-file.ts'
import { timeText } from '../names.ts'
import { invalid } from './archive.ts'
import type { StoredChain } from './archive.ts'
import { ancestorsOf, hasChanges } from './outline.ts'
import type { Outline } from './outline.ts'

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
  const warnings = wanted.flatMap(({ problems }) => problems.slice(0, 1))
  const usable = chains.filter((one): one is UsableChain => one.end !== undefined)
  if (usable.length === 0 && warnings.length > 0)
    throw invalid(`nothing can be restored: ${warnings[0]}${keyAdvice(chains)}`)
  if (usable.length === 0) {
    const whose = target.cluster === undefined ? '' : ` of the cluster ${target.cluster}`
    throw new NitroError(
      'NotFound',
      `the folder has no continuous backup${whose}; subfolders are not read, and a full backup needs no merge`,
    )
  }
  const superseded = checkAncestry(chains, wanted, warnings)
  if ((target.atMs ?? target.beforeRevision) !== undefined)
    return { chain: covering(usable, target, warnings), warnings }
  const age = ({ cluster }: StoredChain): number => Number(superseded.has(cluster))
  const chain = usable.toSorted(
    (a, b) =>
      age(a) - age(b) ||
      b.end.index - a.end.index ||
      b.head.base.index - a.head.base.index ||
      (a.head.chain < b.head.chain ? -1 : 1),
  )[0] as UsableChain
  const newer = chains.filter((one) =>
    one.cluster === chain.cluster ? reachOf(one, target) > chain.end.index : !superseded.has(one.cluster),
  )
  const [first] = newer
  if (first === undefined) return { chain, warnings }
  const whose = first.cluster === chain.cluster ? '' : `, of a cluster that is no known ancestor of ${chain.cluster}`
  const why = first.problems[0] ?? `${first.name} is a full backup without changes${whose}`
  const more = newer.length > 1 ? ` (and ${newer.length - 1} more)` : ''
  throw invalid(
    `the archive may have newer data than can be merged: ${why}${more}${keyAdvice(newer)}. ${wayOut(chain.end)}, or move those files away`,
  )
}

/** The log index up to which a chain may have data. */
function reachOf({ hasCutEnd, previousIndex, knownIndex = Infinity }: StoredChain, { skipsCutEnd }: Target): number {
  return hasCutEnd && skipsCutEnd === true ? previousIndex : knownIndex
}

function keyAdvice(chains: readonly StoredChain[]): string {
  const mayLackKey = chains.some(({ name, head, problems }) => name.endsWith('.age') && !head && problems.length > 0)
  return mayLackKey ? '. If the key was changed, put both private keys into the key file' : ''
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

/** Returns the clusters that another has followed. `all` includes the abandoned chains. Throws `WrongCluster`. */
export function checkAncestry(
  chains: readonly Outline[],
  all: readonly Outline[],
  warnings: string[],
): ReadonlySet<string> {
  const ancestors = ancestorsOf(chains, all)
  const clusters = new Set([...ancestors, ...chains.map(({ cluster }) => cluster)])
  const origins = new Map(
    all.flatMap(({ cluster, origin }) => (origin && clusters.has(cluster) ? [[cluster, origin]] : [])),
  )
  for (const [cluster, { clusterId: parent, index }] of origins) {
    const later = chains.filter((one) => one.cluster === parent && (one.knownIndex ?? 0) > index)
    // A command can outlive its server, so the last file of a chain may arrive after the restore.
    if (later.some((one) => one.lastNumber === undefined || one.previousIndex > index))
      throw fork(`the cluster ${parent} went on after the point from which ${cluster} was restored`)
    if (later.length > 0) warnings.push(`the cluster ${cluster} was restored without the last changes of ${parent}`)
  }
  const overtaken = overtakenClusters(chains, origins, ancestors)
  for (const cluster of overtaken)
    warnings.push(
      `the cluster ${cluster} has shipped no changes and is not used, since another restore of its parent went on`,
    )
  const superseded = new Set([...ancestors, ...overtaken])
  const last = new Set(
    chains.filter((one) => one.lastNumber !== undefined && !superseded.has(one.cluster)).map(({ cluster }) => cluster),
  )
  if (last.size > 1) throw fork(`of the clusters ${[...last].join(' and ')}, none was restored from another`)
  return superseded
}

function fork(what: string): NitroError {
  const advice = 'Move the files of the unwanted cluster away, or merge with --cluster'
  return new NitroError('WrongCluster', `the archive has more than one history: ${what}. ${advice}`)
}

/** The clusters that were lost while they shipped their first base, so that their parent was restored again. */
function overtakenClusters(
  chains: readonly Outline[],
  origins: ReadonlyMap<string, Origin>,
  ancestors: ReadonlySet<string>,
): string[] {
  const wentOn = new Set([...ancestors, ...chains.filter(hasChanges).map(({ cluster }) => cluster)])
  const continued = [...wentOn].flatMap((cluster) => origins.get(cluster) ?? [])
  return [...origins]
    .filter(
      ([cluster]) => !wentOn.has(cluster) && chains.every((one) => one.cluster !== cluster || one.lastNumber === 0),
    )
    .filter(([, own]) => continued.some(({ clusterId, index }) => clusterId === own.clusterId && index >= own.index))
    .map(([cluster]) => cluster)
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
