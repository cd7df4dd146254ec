/**
 * The rules by which members agree on an interrupted call (ADR 0045). `faulty` members may lie; none on Raft.
 *
 * A call is skipped when every member has promised, or when more than `faulty` members have skipped it or have an
 * operator's approval. An honest member that may have completed the call never promises. So without an operator, no
 * member skips a call that an honest member has completed.
 *
 * A member that has promised runs the call again only when no honest member can skip it by itself any more: either an
 * honest member has completed it, or all members have said that they will not skip it.
 */
import { comparePlaces, hasSkipped, isSamePlace, skippedMax } from './report.ts'
import type { Blocked, Place, Report, Stance } from './report.ts'

/** What a report says about one call. */
export function stateOf(report: Report, call: Place): Stance | 'skipped' | 'completed' | 'unknown' {
  const { appliedIndex, blocked } = report
  if (hasSkipped(report, call)) return 'skipped'
  if (appliedIndex >= call.index) return 'completed'
  if (blocked === undefined || comparePlaces(blocked, call) < 0) return 'unknown'
  return isSamePlace(blocked, call) ? blocked.stance : 'completed'
}

/** The next step of a member. `others` has a report for every other member, an empty one if it is silent. */
export function decide(own: Blocked, others: readonly Report[], faulty: number): Stance | 'skip' {
  const approving = others.filter(
    (report) => hasSkipped(report, own) || (isSamePlace(report.blocked, own) && report.blocked?.isApproved === true),
  )
  if (approving.length + Number(own.isApproved) > faulty) return 'skip'
  const states = others.map((report) => stateOf(report, own))
  const count = (...wanted: typeof states): number => states.filter((state) => wanted.includes(state)).length
  if (own.stance === 'retrying' || count('completed') > faulty) return 'retrying'
  if (own.stance === 'withdrawn')
    return count('completed', 'withdrawn', 'retrying') === others.length ? 'retrying' : 'withdrawn'
  if (count('completed') > 0) return 'withdrawn'
  return count('promised', 'skipped') === others.length ? 'skip' : 'promised'
}

/** The calls that an honest peer has skipped, and that are missing in this member's list. */
export function skipsToAdopt(own: Report, others: readonly Report[], faulty: number): Place[] {
  const keyOf = ({ index, position }: Place): string => `${index} ${position}`
  const known = new Set(own.skipped.map(keyOf))
  const oldest = own.skipped.at(-skippedMax)
  const counts = new Map<string, number>()
  const adopted: Place[] = []
  for (const place of others.flatMap(({ skipped }) => skipped)) {
    const key = keyOf(place)
    if (known.has(key) || (oldest !== undefined && comparePlaces(place, oldest) < 0)) continue
    counts.set(key, (counts.get(key) ?? 0) + 1)
    if (counts.get(key) === faulty + 1) adopted.push(place)
  }
  return adopted
}
