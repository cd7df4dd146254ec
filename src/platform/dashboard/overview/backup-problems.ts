/** Describes scheduled backups for the dashboard's Overview page: their age, and whether they fail or are overdue. */
import { latestBackupStatus } from '../../../api/codec.ts'
import type { BackupStatus, NodeStatus } from '../../../api/index.ts'
import { durationText } from '../components/format.ts'
import type { Finding } from './problem.ts'

/** A figure for the head of the page, and the time that follows it; undefined without scheduled backups. */
export function backupFigure(
  statuses: readonly NodeStatus[],
): { readonly text: string; readonly at?: number } | undefined {
  const status = latestBackupStatus(statuses)
  if (status === undefined) return undefined
  if (status.shipped !== undefined) return { text: 'backed up until', at: status.shipped.timeMs }
  return status.last === undefined ? { text: 'no backup yet' } : { text: 'last backup', at: status.last.timeMs }
}

export function backupProblems(statuses: readonly NodeStatus[]): readonly Finding[] {
  const {
    last,
    failure,
    shipped,
    isOverdue = false,
    isBehind = false,
  }: BackupStatus = latestBackupStatus(statuses) ?? {}
  if (failure === undefined && !isOverdue && !isBehind) return []
  const age = last === undefined ? 'There is no good one yet.' : `The last good one is ${durationText(last.ageMs)} old.`
  const point = shipped === undefined ? '' : ` The newest shipped point is ${durationText(shipped.ageMs)} old.`
  const late = isBehind ? 'The continuous backup is behind' : 'A backup is overdue'
  const cause = failure === undefined ? '' : ` The latest attempt failed on ${failure.member}: ${failure.reason}.`
  return [
    {
      id: 'backups',
      tone: isOverdue || isBehind ? 'bad' : 'warn',
      what: failure === undefined ? late : 'Backups are failing',
      follows: age + point + cause,
      helps:
        failure === undefined
          ? 'Only a member that has --backup-dir and is ready makes backups. Look at the logs of those members.'
          : `The log of ${failure.member} has the details. The members try again by themselves.`,
    },
  ]
}
