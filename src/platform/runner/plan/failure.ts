/** The planner's rules for deciding that an instance has failed, and the failure messages that users see. */
import { keepsCrashing } from '../state/crashes.ts'
import type { ExitStatus, Failure, Report } from '../state/model.ts'
import type { PlacedInstance } from './roster.ts'
import { plannerLimits } from './model.ts'
import type { Waits } from './model.ts'

/** Bounds the log lines that the planner copies from a report, whose size it cannot trust. */
const linesLengthMax = 2_048

/**
 * The restart limit applies only with `isNew`, because the restart count of an instance that has run for months means
 * nothing.
 */
export function failureOf(member: PlacedInstance, isNew: boolean, waits: Waits): Failure | undefined {
  const { state, hostLoad, placed, report, startedMs } = member
  if (state === 'ready' || hostLoad.presence !== 'present') return undefined
  const failed = (code: Failure['code'], what: string): Failure => ({
    code,
    message: `release ${placed.release} ${what}`,
    lines: lastOf(state === undefined ? [] : (report?.lines ?? [])),
  })
  const where = `on ${hostLoad.name}`
  if (state === 'unbuilt') return failed('BuildFailed', `could not be installed ${where}`)
  const restarts = report?.countedRestarts ?? 0
  if (isNew && state === 'crashing' && restarts >= plannerLimits.restarts) {
    return failed('ReleaseFailed', `has ended ${restarts + 1} times ${where}${exitText(report?.last)}`)
  }
  if (startedMs !== undefined) {
    if (!waits.isOver(Math.max(startedMs, hostLoad.sinceMs), plannerLimits.readyMs)) return undefined
    return failed(
      'ReleaseFailed',
      `was not ready within ${plannerLimits.readyMs / 1_000} s ${where}${exitText(report?.last)}`,
    )
  }
  if (!waits.isOver(Math.max(member.sinceMs, hostLoad.sinceMs), plannerLimits.startMs)) return undefined
  const within = `within ${plannerLimits.startMs / 60_000} minutes ${where}`
  if (report?.isHung === true) return failed('ReleaseFailed', `hangs, and has not answered ${within}`)
  if (state === 'installing') return failed('BuildFailed', `was not installed ${within}`)
  return failed('ReleaseFailed', `${state === 'waiting' ? 'did not get its lock' : 'was not started'} ${within}`)
}

/**
 * The failure of a release on probation, if this report of one of its instances shows too many crashes. With only a
 * liveness path, every restart counts, except during an outage of the cluster.
 */
export function probationFailureOf(host: string, report: Report, hasAutoRollback: boolean): Failure | undefined {
  const { release, hasLiveness = false, last, lines = [] } = report
  const restarts = report.countedRestarts ?? 0
  const hasFailed = hasAutoRollback ? keepsCrashing(report) : hasLiveness && restarts >= plannerLimits.restarts
  if (!hasFailed) return undefined
  const what = hasAutoRollback ? `crashed ${report.crashes}` : `hung or ended ${restarts}`
  const message = `release ${release} became ready, but has ${what} times on ${host}${exitText(last)}`
  return { code: 'ReleaseFailed', message, lines: lastOf(lines) }
}

function exitText(end: ExitStatus | undefined): string {
  if (typeof end?.signal === 'string') return `, last by ${end.signal.slice(0, 20)}`
  return typeof end?.code === 'number' ? `, last with exit code ${end.code}` : ''
}

function lastOf(lines: readonly string[]): string[] {
  const kept: string[] = []
  let left = linesLengthMax
  for (const line of lines.toReversed()) {
    if (left <= 0) break
    kept.unshift(line.slice(0, left))
    left -= line.length + 1
  }
  return kept
}
