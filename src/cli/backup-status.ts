/** Formats what `nitrostate status` says about scheduled backups. */
import { latestBackupStatus } from '../api/codec.ts'
import type { NodeStatus } from '../api/index.ts'
import { shortTime } from './measures.ts'

/** Nothing if the cluster has no scheduled backups. */
export function backupNotes(statuses: readonly NodeStatus[]): readonly string[] {
  const status = latestBackupStatus(statuses)
  if (status === undefined) return []
  const { last, failure, isOverdue, shipped, isBehind } = status
  const good =
    last === undefined
      ? 'No scheduled backup has been made yet.'
      : `The last good backup is ${shortTime(last.ageMs)} old: ${last.file}, made by ${last.member}.`
  const notes = [isOverdue === true ? `${good} The next one is overdue.` : good]
  if (isBehind !== undefined) {
    const point =
      shipped === undefined
        ? 'No point has been shipped yet.'
        : `The newest shipped point is ${shortTime(shipped.ageMs)} old.`
    notes.push(isBehind ? `${point} The continuous backup is behind.` : point)
  }
  if (failure === undefined) return notes
  return [...notes, `A backup has failed on ${failure.member} (${failure.reason}); its log has the details.`]
}
