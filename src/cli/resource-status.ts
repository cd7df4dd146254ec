/** Formats what `nitrostate status` says about quotas, disks, memory and lag. */
import type { NodeStatus, Shortage, SpaceStatus } from '../api/index.ts'
import { escapeText } from './bytes-text.ts'
import { percent, shortSize, shortTime } from './measures.ts'
import type { Row } from './output.ts'

/** A write that has been pending for this long gets a note. The alert for Prometheus has the same threshold. */
const hungWriteMs = 2000

/** The columns of the table of resources. They are empty for a node that has not answered. */
export function resourceRow({ space, disk, memory, pendingWriteMs, lagEntries }: Partial<NodeStatus> = {}): Row {
  return {
    state: space && sizeOf(space.bytes, space.quotaBytes),
    history: space && shortSize(space.historyBytes),
    diskFree: disk && sizeOf(disk.freeBytes, disk.totalBytes),
    heap: memory && sizeOf(memory.heapUsedBytes, memory.heapLimitBytes),
    memory: memory && sizeOf(memory.usedBytes, memory.limitBytes),
    pendingWrite: pendingWriteMs === undefined ? undefined : waitText(pendingWriteMs),
    lag: lagEntries,
  }
}

function sizeOf(bytes: number, limit: number): string {
  return limit === 0 ? shortSize(bytes) : `${shortSize(bytes)}/${shortSize(limit)}`
}

function waitText(ms: number): string {
  return ms < 1000 ? `${ms}ms` : shortTime(ms)
}

/** Sentences about the quotas that are set, and about every member that is in trouble. */
export function resourceNotes(statuses: readonly NodeStatus[]): readonly string[] {
  // A member that lags may still know a shortage that has ended.
  const [space] = statuses.toSorted((a, b) => b.appliedIndex - a.appliedIndex).flatMap((one) => one.space ?? [])
  const ofCluster = space === undefined ? [] : [...quotaNotes(space), ...space.shortages.map(shortageNote)]
  return [...ofCluster, ...[...statuses.flatMap(memberNotes), ...statuses.flatMap(damageNotes)].map(escapeText)]
}

function damageNotes({ name, scrub }: NodeStatus): readonly string[] {
  return scrub?.damage ? [`${name} has damage on its disk: ${scrub.damage}`] : []
}

function quotaNotes({ bytes, keys, quotaBytes, quotaKeys, reachedQuotas }: SpaceStatus): readonly string[] {
  const quotas = [
    { name: 'quotaBytes', unit: 'bytes', used: bytes, limit: quotaBytes, show: shortSize },
    { name: 'quotaKeys', unit: 'keys', used: keys, limit: quotaKeys, show: String },
  ] as const
  return quotas
    .filter(({ limit }) => limit > 0)
    .map(({ name, unit, used, limit, show }) => {
      const usage = `The state uses ${percent(used, limit)} of quota-${unit}: ${show(used)} of ${show(limit)}.`
      if (!reachedQuotas.includes(name)) return usage
      return `${usage} New data is refused: delete data, or use "nitrostate config cluster set quota-${unit}".`
    })
}

export function shortageNote({ member, resource, blocksGrowth }: Shortage): string {
  const cause = `${escapeText(member)} is short of ${resource === 'disk' ? 'disk space' : 'memory'}`
  return blocksGrowth
    ? `${cause}, so the cluster takes no new data. Delete data, or give the member more.`
    : `${cause}. The cluster takes new data as long as a quorum has room.`
}

function memberNotes({ name, ready, waiting, pendingWriteMs = 0 }: NodeStatus): readonly string[] {
  if (!ready && waiting !== '') return [`${name} is not ready: ${waiting}`]
  return pendingWriteMs < hungWriteMs
    ? []
    : [`${name} has waited ${shortTime(pendingWriteMs)} for a write to its disk.`]
}
