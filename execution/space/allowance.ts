/**
 * The room that coordination may use while data is refused. Without it no lock could change hands, no service could
 * restart, and the writer that fills the cluster could not be stopped.
 *
 * It is measured from the size that the state had at its first use, because a shortage has no limit to measure from, and
 * a quota may be far below the size. Whatever is released can be used again.
 *
 * Methods that work off a backlog have a larger allowance, which is measured from the quota, and never passes a shortage.
 */
import { keyTags } from '../../base/index.ts'
import { shortLeaseMsMax } from '../leases/leases.ts'

/** `bytesWithHistory` bounds rewrites in a shortage. It leaves room for the history that a shortage never trims. */
const allowed = { bytes: 1 << 20, keys: 4096, bytesWithHistory: 4 << 20 } as const

/** The least by which marked methods may exceed a quota. */
export type BacklogFloors = Readonly<Record<'bytes' | 'keys', number>>

export const defaultBacklogFloors: BacklogFloors = { bytes: 16 << 20, keys: 65_536 }

/** By how much methods with `mayExceedQuota` may exceed a quota. */
export function backlogAllowanceOf(quota: number, floor: number): number {
  return Math.max(Math.floor(quota / 4), floor)
}

export type Measure = keyof typeof allowed
export type Baselines = Readonly<Partial<Record<Measure, number>>>

/**
 * How much of the allowance each kind of write may fill. A writer that leaks long leases for its refused keys leaves room
 * for sessions, and one that leaks locks can still be stopped.
 */
export const shares = { data: 0, longLease: 1 / 4, coordination: 3 / 4, control: 1 } as const

const controlValueBytesMax = 16 << 10
/** The records of the registry, of runners and of logins by OIDC. Releases, code, settings and tables are data. */
const controlKey =
  /^\0n(?:[^/]+\/(?:services|apps|removed|progress|reports)\/|nitro\/(?:(?:hosts|drained|placed)\/|runs-in$)|_oidc\/)/

export function shareOfLease(ttlMs: number): number {
  return ttlMs <= shortLeaseMsMax ? shares.coordination : shares.longLease
}

export function shareOfPut(key: string, valueBytes: number): number {
  if (key[0] !== '\0') return shares.data
  if (key[1] === keyTags.syncEntry || key[1] === keyTags.syncCell) return shares.coordination
  return valueBytes <= controlValueBytesMax && controlKey.test(key) ? shares.control : shares.data
}

export class Allowance {
  /** Replicated and stored. Undefined while the allowance is not in use. */
  baselines: Baselines | undefined

  /** Whether a write with this share fits. The first one that does sets the baseline. */
  admits(measure: Measure, share: number, used: number, needed: number): boolean {
    if (share === shares.data) return false
    if (needed <= 0) return true
    const baseline = this.baselines?.[measure]
    if (used + needed > (baseline ?? used) + share * allowed[measure]) return false
    if (baseline === undefined) this.baselines = { ...this.baselines, [measure]: used }
    return true
  }

  /** Moves a baseline along with a change that is not to count against the allowance, but does not raise it beyond `ceiling`. */
  shift(measure: Measure, by: number, ceiling = Infinity): void {
    const baseline = this.baselines?.[measure]
    if (baseline === undefined || baseline >= ceiling) return
    this.baselines = { ...this.baselines, [measure]: Math.min(Math.max(0, baseline + by), ceiling) }
  }

  /** Makes the allowance whole again for a measure that has room. */
  renew(measure: Measure): void {
    if (this.baselines?.[measure] === undefined) return
    const others = Object.entries(this.baselines).filter(([name]) => name !== measure)
    this.baselines = others.length === 0 ? undefined : Object.fromEntries(others)
  }
}
