/**
 * Remembers cancels that found no acquisition, so that an acquire which arrives later has no effect. A mark is a key on the
 * acquisition's lease. A busy process keeps one lease for as long as it runs, so old marks must go, or they would fill that lease.
 */
import { emptyBytes, fromLatin1 } from '../../base/index.ts'
import type { MachineLimits } from '../format/limits.ts'
import { isMark, markName } from '../format/sync-key.ts'
import type { Meter } from '../fuel/meter.ts'
import { prices } from '../fuel/prices.ts'
import type { KeyId } from '../keys/key-table.ts'
import type { State } from '../keys/state.ts'
import type { Leases } from '../leases/leases.ts'

interface MarkContext {
  readonly state: State
  readonly leases: Leases
  readonly limits: MachineLimits
  readonly meter: Meter
}

/** Throws `LimitExceeded`, `PermissionDenied`. */
export function rememberCancel(context: MarkContext, lease: number, acquireId: string): void {
  const { state, leases } = context
  const mark = markName(lease, acquireId)
  // An acquire for an expired lease fails anyway, so a cancel has to be remembered only while the lease lives.
  if (leases.find(lease) === undefined || state.index.get(mark) !== undefined) return
  const outdated = state.hasExpiryFlag() ? outdatedMarks(context, lease) : []
  leases.checkAttach(lease, 1 - outdated.length)
  outdated.forEach((key, position) => state.remove(key, state.revision + 1, position))
  state.put(fromLatin1(mark), emptyBytes, state.revision + 1, outdated.length, lease)
  state.revision++
}

/**
 * While a command can still be executed, its session executes only numbers within a window on either side of it. So an acquire
 * is `Superseded` once two windows of later cancels have been applied. Marks go a window at a time, which spreads the cost of sorting.
 */
function outdatedMarks({ state, limits: { sessionWindow }, meter }: MarkContext, lease: number): KeyId[] {
  if (state.index.count(markName(lease, ''), markName(lease + 1, '')) < 3 * sessionWindow) return []
  meter.charge(prices.sort * state.leaseKeys.count(lease))
  const revisionOf = (key: KeyId): number => state.records.mod(state.keys.record(key))
  const marks = state.leaseKeys.sorted(lease).filter(isMark)
  const keys = marks.map((mark) => state.index.get(mark) as KeyId)
  return keys.sort((a, b) => revisionOf(a) - revisionOf(b)).slice(0, sessionWindow)
}
