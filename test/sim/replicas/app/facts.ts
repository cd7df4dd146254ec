/** What the checkers of the application are told, and whom they tell. They know nothing of the simulator. */
import type { Property, Report } from '../../../simulator/checkers/checker.ts'
import type { Exempt } from '../exemptions.ts'

export const applicationProperties = [
  'a session in use lasts',
  'an idle session ends',
  'a logout is final',
  'a window admits no more than its limit',
  'the cache is never stale',
  'cache entries last',
] as const

export type ApplicationProperty = (typeof applicationProperties)[number]

export interface Verdicts {
  reportOf(property: Property | ApplicationProperty): Report
  readonly exempt: Exempt
}

export interface ClusterFacts {
  /** Every later cluster has what this one had acknowledged before this time. */
  readonly archivedMs: number
}

/** A call to a cluster, in true time. */
export interface Call {
  readonly cluster: ClusterFacts
  readonly startMs: number
  /** Infinity while it has no answer. A call that has failed keeps that value, since it may still take effect. */
  endMs: number
}

/** Whether `cluster` must have the effect of an answered call. */
export function isKeptIn(cluster: ClusterFacts, call: Call): boolean {
  return call.cluster === cluster || call.endMs < call.cluster.archivedMs
}
