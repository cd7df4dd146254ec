/** Expires leases, time-limited lock grants, reports of shortages, abandoned uploads and old stream events at the start of each log entry. */
import type { LeaseKind } from '../leases/lease.ts'
import type { Leases } from '../leases/leases.ts'
import { roundsDueMs } from '../programs/draws.ts'
import type { MachineParts } from './parts.ts'

/**
 * Expires the due leases and grants in deadline order, leases first on a tie, up to the per-entry limits on expiries
 * and keys. Automatic leases come last, so that no lock waits for data to expire. Then grants the freed resources to their waiters.
 * The limits are those without settings, so that a higher `transactionKeys` does not make this step longer.
 */
export function expire(parts: MachineParts): void {
  const { leases, sync } = parts
  const limits = parts.settings.givenLimits
  let ends = limits.leaseExpiriesPerEntry
  let keys = limits.transactionKeys
  while (ends > 0 && keys > 0) {
    const lease = leases.stored.ordinary.nextDeadline
    const grant = sync.nextDeadline ?? Number.POSITIVE_INFINITY
    if (Math.min(lease, grant) > leases.logTime) break
    ends--
    keys -= lease <= grant ? leases.endFirst('ordinary') : sync.endFirst()
  }
  expireAutomatic(parts, ends, keys)
  sync.settle()
}

/**
 * Expires as many overdue automatic leases as the last command has granted. An entry can grant more of them than
 * {@link expire} ends, so under load the backlog would otherwise grow without bound.
 */
export function expireAfterGrants(parts: MachineParts): void {
  const { leases, sync, settings } = parts
  expireAutomatic(parts, leases.newAutomatic, settings.givenLimits.transactionKeys)
  leases.newAutomatic = 0
  sync.settle()
}

function expireAutomatic({ leases, space }: MachineParts, most: number, keysMax: number): void {
  const { emptied } = leases.stored
  for (let ends = 0, keys = 0; ends < most && keys < keysMax; ends++) {
    const kind = firstDue(leases)
    if (kind === undefined) break
    keys += leases.endFirst(kind)
  }
  for (let ends = 0; ends < most && emptied.nextDeadline <= leases.timeOf('emptied'); ends++) leases.endFirst('emptied')
  for (let ends = 0; ends < most && space.hasOrphansToEnd; ends++) leases.endFirst('orphaned')
}

/** Older releases keep automatic and orphaned leases in one table, so these end in one order: by deadline, then by id. */
function firstDue(leases: Leases): LeaseKind | undefined {
  const { automatic, orphaned } = leases.stored
  if (Math.min(automatic.nextDeadline, orphaned.nextDeadline) > leases.timeOf('automatic')) return undefined
  const order = automatic.nextDeadline - orphaned.nextDeadline || (automatic.first?.id ?? 0) - (orphaned.first?.id ?? 0)
  return order < 0 ? 'automatic' : 'orphaned'
}

const uploadExpiriesPerEntry = 16

/** Discards the uploads of documents that were abandoned. */
export function expireUploads({ documents: { uploads }, state }: MachineParts, logTime: number): void {
  if (uploads.nextDeadline <= logTime) uploads.expire(logTime, uploadExpiriesPerEntry, ++state.revision)
}

const streamSweepMs = 1000

/**
 * Drops lapsed reports of shortages, and once a second the expired events of streams. While growth is limited, that
 * includes streams from before flag 13, since the append that would drop their events could be refused because of them.
 */
export function expireForSpace({ space, streams }: MachineParts, previousLogTime: number, logTime: number): void {
  space.shortages.expire(logTime)
  space.renewAllowance()
  if (logTime >= sweepAfter(previousLogTime)) streams.expire(logTime, space.isLimited)
}

function sweepAfter(logTime: number): number {
  return (Math.floor(logTime / streamSweepMs) + 1) * streamSweepMs
}

/** When events of a stream expire, or a delayed one is due if the wall time advances like the log time. */
function streamsDueMs({ leases: { logTime }, state, streams }: MachineParts, wallTime: number): number {
  if (!state.hasJobsFlag()) return Infinity
  return Math.min(
    sweepAfter(Math.max(logTime, streams.nextExpiry(logTime))),
    logTime + Math.max(0, streams.delayed.nextDueMs - wallTime),
  )
}

/** The earliest log time at which something expires or is due, history is trimmed, a phase of a dealing ends, or a deployed module becomes active. */
export function nextDeadline(parts: MachineParts, configuration: Uint8Array, wallTime: number): number | undefined {
  const { documents, leases, sync, modules, space, trimmer } = parts
  const next = Math.min(
    leases.nextDeadline,
    space.hasOrphansToEnd ? leases.logTime : Infinity,
    sync.nextDeadline ?? Infinity,
    modules.nextSwitch(leases.logTime),
    space.shortages.nextDeadline,
    documents.uploads.nextDeadline,
    streamsDueMs(parts, wallTime),
    roundsDueMs(parts, configuration),
    trimmer.pending?.dueMs ?? Infinity,
  )
  return next === Infinity ? undefined : next
}
