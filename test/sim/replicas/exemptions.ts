/** The exemptions that runs of replicas count. The names of their own checkers are here, so that they stay out of the package. */
import { standardExemptions, workloadExemptions } from '../../simulator/coverage-table/exemptions.ts'
import type { Exemption } from '../../simulator/coverage-table/exemptions.ts'

const ofReplicas = [
  'one cluster grants: the older cluster was hidden from the founders',
  'voters stay at the target: the cluster has never had enough voters',
  'rollouts keep quorum and key: a request failed outside a rollout',
  'rollouts keep quorum and key: a request failed at a replica that stops',
  'rollouts keep quorum and key: a voter left without a successor',
  'data is not discarded early: a reset followed the loss of the quorum',
  'members converge: the key of draws was lost with a disk',
  'acknowledged is kept: a write was lost with its cluster',
  'nodes stay up: the replica was removed',
  'nodes stay up: the replica gave up its cluster',
  'nodes stay up: the directory was damaged',
] as const

const ofApplication = [
  'a session in use lasts: a write had no answer',
  'a session in use lasts: a write was lost with its cluster',
  'a session in use lasts: a write came as the session ended',
  'a session in use lasts: the clock of a writer was ahead',
  'a logout is final: a write had no answer',
  'a logout is final: a write was lost with its cluster',
  'a window admits no more than its limit: hits were lost with their cluster',
  'the cache is never stale: a write had no answer',
  'the cache is never stale: a write was lost with its cluster',
  'cache entries last: a write had no answer',
  'cache entries last: a write was lost with its cluster',
  'cache entries last: the clock of a writer was ahead',
  'queues keep their jobs: a job was lost with its cluster',
  'due times run once: a run was lost with its cluster',
  'due times run once: times were skipped around a fault',
] as const

/** The checker of queues is the only one that these runs share with the workloads of `npm run sim`. */
const ofQueues = workloadExemptions.filter((name) => /^(jobs of a key|queues keep their jobs)/.test(name))

export const replicaExemptions = [...standardExemptions, ...ofQueues, ...ofReplicas, ...ofApplication] as const

export type ReplicaExemption = Exemption | (typeof replicaExemptions)[number]

/** Counts one use of an exemption, and returns true. */
export type Exempt = (exemption: ReplicaExemption) => true

/** Zeros are left out. */
export type ExemptionCounts = Partial<Record<ReplicaExemption, number>>

/** How often these runs used each exemption, as lines of text. */
export function exemptionLines(runs: readonly ExemptionCounts[]): string[] {
  const names = new Set([...replicaExemptions, ...runs.flatMap((run) => Object.keys(run) as ReplicaExemption[])])
  const usesOf = (name: ReplicaExemption): number => runs.reduce((sum, run) => sum + (run[name] ?? 0), 0)
  return [' uses  exemption', ...Array.from(names, (name) => `${String(usesOf(name)).padStart(5)}  ${name}`)]
}
