/**
 * The probation of a release with `autoRollback` or a liveness path. For a while after such a release has become good,
 * the progress remembers the previous good one, which becomes good again if the new one keeps failing. Later failures
 * are more likely caused by something else, such as a database, and only lead to restarts.
 *
 * A hasty fix often has the fault of the release that it replaces. So with `autoRollback`, a release that was replaced
 * during its probation is on probation again when it returns.
 */
import type { Failure, Progress } from '../state/model.ts'
import { probationFailureOf } from './failure.ts'
import { plannerLimits, stateOf } from './model.ts'
import type { KnownService, Waits } from './model.ts'
import { isSameSpec } from './roster.ts'
import type { InstanceSpec } from './roster.ts'

type Probation = Pick<Progress, 'previous' | 'proven'>

const hasAutoRollback = ({ wanted }: KnownService): boolean =>
  typeof wanted?.value === 'object' && wanted.value.autoRollback === true

/** The specs to roll back to; none unless the good release is on probation. */
export function probationOf({ progress, goodSinceMs }: KnownService, waits: Waits): Probation {
  return progress?.previous === undefined || waits.isOver(goodSinceMs, plannerLimits.probationMs) ? {} : progress
}

/** The probation after a step that changes the good spec from `before` to `after`, or leaves it. */
export function probationAfter(
  service: KnownService,
  before: InstanceSpec | undefined,
  after: InstanceSpec | undefined,
  waits: Waits,
): Probation {
  if (before === undefined || after === undefined) return {}
  const { previous, proven } = probationOf(service, waits)
  if (after.release === before.release) return { previous, proven }
  if (after.release < before.release) {
    // A release that a user has gone back to stays.
    const desired = service.wanted?.value
    return typeof desired === 'object' && desired.release === after.release ? {} : { previous: proven }
  }
  if (hasAutoRollback(service)) return { previous: before, proven: proven ?? previous }
  const hasLiveness = service.instances.some(
    ({ report }) => report?.release === after.release && report.hasLiveness === true,
  )
  return hasLiveness ? { previous: before } : {}
}

/** Returns a failure if an instance of the good spec keeps failing, even if it is ready at the moment. */
export function failedProbation(service: KnownService, good: InstanceSpec | undefined): Failure | undefined {
  return service.instances
    .filter((one) => one.placed !== undefined && isSameSpec(one.placed, good) && stateOf(one) !== undefined)
    .map(({ host, report }) => report && probationFailureOf(host, report, hasAutoRollback(service)))
    .find(Boolean)
}
