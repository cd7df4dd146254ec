/**
 * What a replica concludes from a survey, as pure functions: whether to join, found or wait, and whether the quorum of its
 * cluster is gone. `docs/internals/discovery.md` says why this is safe.
 */
import { equalBytes, hex } from '../../../base/index.ts'
import { sameFounders } from '../members/bootstrap.ts'
import { membersIn, revisionEntry, sortFounders } from '../members/configuration.ts'
import type { Configuration, Founder } from '../members/configuration.ts'
import { membersMax } from '../ports/discovery-options.ts'
import type { DiscoveryOptions } from '../ports/discovery-options.ts'
import type { Greeting } from './greeting.ts'
import { choosingAdvice } from './other-clusters.ts'
import { emptyFoundingRefusal, firstStartAdvice, foundUntilOf } from './permission.ts'
import { replicasOf } from './survey.ts'
import type { Survey } from './survey.ts'

export type EntryStep =
  | { readonly kind: 'wait'; readonly why: string }
  | { readonly kind: 'join'; readonly address: string }
  | { readonly kind: 'intend' | 'form'; readonly founders: readonly Founder[] }

/** How long the same replicas must have been seen before they found a cluster. */
export const settleMs = 5_000
/** How the seed of a replica begins that restores the archive. */
export const fetchedSeedPrefix = 'archive '
/** The year 2200. Revisions begin at the time in microseconds, and must stay safe integers. */
const wallMsMax = 7_258_118_400_000

/** Decides the next step of a replica that is no member. `isSettled`: further replicas have had time to appear. */
export function entryStep(survey: Survey, options: DiscoveryOptions, isSettled: boolean, wallMs: number): EntryStep {
  const members = replicasOf(survey).filter(({ clusterId }) => clusterId !== '')
  if (members.length > 0) return joiningStep(survey, members)
  if (survey.failures.length > 0) return wait(`waiting for ${survey.failures.join(', ')}`)
  const candidates = candidatesOf(survey, options)
  // A backup needs to be restored only once. The others get its data when they join.
  const restored = candidates.filter(({ seed }) => seed !== '')
  const expected = expectedCount(candidates, options, restored.length > 0)
  // With an archive, nobody knows yet whether the cluster would be empty.
  const isEmpty = restored.length === 0 && options.archive === undefined
  const refusal = isEmpty ? emptyFoundingRefusal(replicasOf(survey), options, wallMs) : undefined
  const obstacle = tooFew(candidates, options, expected) ?? foundingObstacle(survey, candidates)
  if (obstacle !== undefined) return wait(obstacle)
  if (refusal !== undefined && isSettled) return wait(refusal)
  if (expected === undefined && !isEmpty) {
    return wait(
      `no cluster is behind ${options.dns?.host}, and replicas restore the archive only with bootstrapExpect. ${firstStartAdvice(wallMs)}`,
    )
  }
  const founders = restored.length > 0 ? restored : candidates
  const task = restored[0]?.seed.startsWith(fetchedSeedPrefix)
    ? 'restore the archive; its log says how that goes'
    : 'found the cluster'
  if (!founders.includes(survey.self)) return wait(`waiting for ${namesOf(founders)} to ${task}`)
  if (!isSettled) return wait(`found ${namesOf(candidates)}, and waiting briefly for further replicas`)
  return foundingStep(survey.self, founders, wallMs)
}

function joiningStep(survey: Survey, members: readonly Greeting[]): EntryStep {
  const { self, answers, failures } = survey
  const conflict = clusterConflict(survey)
  if (conflict !== undefined) return wait(conflict)
  const fellow = members.find(({ founders }) => founders.some((one) => equalBytes(one.incarnation, self.incarnation)))
  if (fellow !== undefined) return { kind: 'form', founders: fellow.founders }
  if (self.seed !== '') {
    return wait(
      `this directory was restored from a backup, but ${namesOf(members)} still belong to a cluster: empty either their directories or this one`,
    )
  }
  const [address] = [...answers].find(([, { isLeader }]) => isLeader) ?? []
  if (address !== undefined && self.address !== '') return { kind: 'join', address }
  if (address !== undefined) return wait('waiting for discover to name this replica, or give it advertise')
  const silent = failures.length === 0 ? '' : `; no greeting came from ${failures.join(', ')}`
  return wait(`waiting for a leader in the cluster of ${namesOf(members)}${silent}`)
}

/** The replica with the lowest incarnation proposes the list, all write it to disk, and each forms once all hold it. */
function foundingStep(self: Greeting, founders: readonly Greeting[], wallMs: number): EntryStep {
  const [proposer = self] = founders
  const expected = sortFounders(
    founders.map(({ name, incarnation, address, keys }) => ({ name, incarnation, address, keys })),
  )
  if (!sameFounders(membersIn(proposer.founders), expected)) {
    if (proposer !== self) return wait(`waiting for ${namesOf([proposer])} to propose the founding list`)
    if (wallMs < 0 || wallMs > wallMsMax)
      return wait('waiting for the clock to be set: it is before 1970 or after 2200')
    return { kind: 'intend', founders: [...expected, revisionEntry(Math.floor(wallMs) * 1_000)] }
  }
  const behind = founders.filter((one) => !sameFounders(one.founders, proposer.founders))
  if (behind.includes(self)) return { kind: 'intend', founders: proposer.founders }
  if (behind.length > 0) return wait(`waiting for ${namesOf(behind)} to accept the founding list`)
  return { kind: 'form', founders: self.founders }
}

/** The replicas that would found a cluster: the listed ones, or with DNS all. */
function candidatesOf(survey: Survey, { dns, list }: DiscoveryOptions): readonly Greeting[] {
  const listed = list.flatMap((address) => survey.answers.get(address) ?? [])
  return replicasOf(survey).filter(
    ({ startId }) => dns !== undefined || listed.some((one) => equalBytes(one.startId, startId)),
  )
}

/** How many replicas a founding needs; undefined if nobody has asked for one. */
function expectedCount(
  candidates: readonly Greeting[],
  options: DiscoveryOptions,
  isRestored = false,
): number | undefined {
  const { dns, list, bootstrapExpect, voters } = options
  if (dns === undefined) return list.length
  // To restore a backup is to ask for a new cluster, once.
  return bootstrapExpect ?? (isRestored || foundUntilOf(candidates) > 0 ? voters : undefined)
}

function tooFew(candidates: readonly Greeting[], options: DiscoveryOptions, expected = 0): string | undefined {
  const { dns, bootstrapExpect } = options
  if (candidates.length >= expected) return undefined
  const found = namesOf(candidates)
  if (dns === undefined) return `the ${expected} listed addresses lead only to ${found}`
  const option = bootstrapExpect === undefined ? 'voters' : 'bootstrapExpect'
  return `waiting for ${expected} replicas behind ${dns.host} (${option}); found only ${found}`
}

function foundingObstacle(survey: Survey, candidates: readonly Greeting[]): string | undefined {
  const replicas = replicasOf(survey)
  const keepers = replicas.filter(({ hasOldFiles }) => hasOldFiles)
  if (keepers.length > 0) {
    return `no member was found, but ${namesOf(keepers)} had been in a cluster: to give up its data and found a new one, delete the folder set-aside in their data directories`
  }
  if (candidates.length > membersMax) return `${candidates.length} replicas were found, and the limit is ${membersMax}`
  const others = candidates.filter(({ settings }) => settings !== survey.self.settings)
  if (others.length > 0)
    return `${namesOf(others)} and this replica differ in discover, limits or checkPrograms, or in the archive that they fetch`
  const restored = replicas.filter(({ seed }) => seed !== '')
  if (restored.some((one) => one.seed !== restored[0]?.seed || !candidates.includes(one))) {
    return `backups were restored into ${namesOf(restored)}: restore only one, into a replica that discover names`
  }
  const unplaced = candidates.filter(({ address }) => address === '')
  if (unplaced.length > 0) return `waiting for discover to name ${namesOf(unplaced)}`
  const twins = candidates.filter((a) =>
    candidates.some((b) => a !== b && (a.name === b.name || a.address === b.address)),
  )
  return twins.length > 0
    ? `${namesOf(twins)} advertise the same address, or have copies of one data directory`
    : undefined
}

/** Describes the clusters of a survey if there are several. */
function clusterConflict(survey: Survey): string | undefined {
  const replicas = replicasOf(survey)
  const ids = new Set(replicas.map(({ clusterId }) => clusterId).filter((id) => id !== ''))
  if (ids.size < 2) return undefined
  const clusters = [...ids].map(
    (id) => `${id.slice(0, 8)} with ${namesOf(replicas.filter((one) => one.clusterId === id))}`,
  )
  return `discover leads to ${ids.size} clusters: ${clusters.join('; ')}. ${choosingAdvice}`
}

/** Whether no replica of a survey is a member of a cluster. */
export function areEmpty(survey: Survey): boolean {
  return replicasOf(survey).every(({ clusterId }) => clusterId === '')
}

/** Whether every discovered address has answered, and enough replicas for a new cluster are there. */
export function isComplete(survey: Survey, options: DiscoveryOptions): boolean {
  const candidates = candidatesOf(survey, options)
  return survey.failures.length === 0 && candidates.length >= (expectedCount(candidates, options) ?? Infinity)
}

/** The voters of a member's cluster that a survey did not find, if no leader can be elected without them. */
export function missingQuorum(survey: Survey, { members, confState }: Configuration): readonly Founder[] | undefined {
  const fellows = replicasOf(survey).filter(({ clusterId }) => clusterId === survey.self.clusterId)
  if (fellows.some(({ isLeader }) => isLeader)) return undefined
  const present = new Set(fellows.map(({ incarnation }) => hex(incarnation)))
  const { voters, votersOutgoing } = confState
  for (const ids of votersOutgoing.length > 0 ? [voters, votersOutgoing] : [voters]) {
    const missing = members.filter(({ id, incarnation }) => ids.includes(id) && !present.has(hex(incarnation)))
    if (2 * missing.length >= ids.length) return missing
  }
  return undefined
}

export function namesOf(replicas: readonly Founder[]): string {
  return replicas.map(({ name, address }) => (address === '' ? name : `${name} at ${address}`)).join(', ')
}

export function wait(why: string): EntryStep {
  return { kind: 'wait', why }
}

/** Of two processes with one identity, the copy is the one that does not take part yet, or else the one that started later. */
export function isCopy(self: Greeting, other: Greeting): boolean {
  const takesPart = ({ table }: Greeting): boolean => table.length > 0
  if (takesPart(self) !== takesPart(other)) return takesPart(other)
  if (self.startedAtMs !== other.startedAtMs) return self.startedAtMs > other.startedAtMs
  return hex(self.startId) > hex(other.startId)
}
