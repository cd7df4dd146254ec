/**
 * The probation of a release with a liveness path. For a while after such a release has become good, the progress
 * remembers the previous good one, which becomes good again if the new one keeps failing. Later failures are more likely
 * caused by something else, such as a database, and only lead to restarts.
 */
import type { Failure } from '../state/model.ts'
import { probationFailureOf } from './failure.ts'
import { plannerLimits } from './model.ts'
import type { KnownService, Waits } from './model.ts'
import type { InstanceSpec, Roster } from './roster.ts'

/** The spec to roll back to; undefined unless the good release is on probation. */
export function previousOf({ progress, goodSinceMs }: KnownService, waits: Waits): InstanceSpec | undefined {
  return progress?.previous === undefined || waits.isOver(goodSinceMs, plannerLimits.probationMs)
    ? undefined
    : progress.previous
}

/** The value of `previous` after a step that changes the good spec from `before` to `after`, or leaves it. */
export function previousAfter(
  service: KnownService,
  before: InstanceSpec | undefined,
  after: InstanceSpec | undefined,
  waits: Waits,
): InstanceSpec | undefined {
  // Going back begins no probation, so that an abandoned release never returns by itself.
  if (before === undefined || after === undefined || after.release < before.release) return undefined
  if (after.release === before.release) return previousOf(service, waits)
  const hasLiveness = service.instances.some(
    ({ report }) => report?.release === after.release && report.hasLiveness === true,
  )
  return hasLiveness ? before : undefined
}

/** Returns a failure if one of the current instances keeps failing, even if it is ready at the moment. */
export function failedProbation({ current }: Roster): Failure | undefined {
  return current.map(({ state, host, report }) => state && report && probationFailureOf(host, report)).find(Boolean)
}
