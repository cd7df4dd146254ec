/** Describes scheduled backups for the dashboard's Overview page: their age, and whether they fail or are overdue. */
import { latestBackupStatus } from '../../../api/codec.ts'
import type { BackupStatus, NodeStatus } from '../../../api/index.ts'
import { durationText } from '../components/format.ts'
import type { Finding } from './problem.ts'

/** A figure for the head of the page; undefined without scheduled backups. */
export function backupFigure(statuses: readonly NodeStatus[]): string | undefined {
  const status = latestBackupStatus(statuses)
  if (status === undefined) return undefined
  return status.last === undefined ? 'no backup yet' : `last backup ${durationText(status.last.ageMs)} ago`
}

export function backupProblems(statuses: readonly NodeStatus[]): readonly Finding[] {
  const { last, failure, isOverdue = false }: BackupStatus = latestBackupStatus(statuses) ?? {}
  if (failure === undefined && !isOverdue) return []
  const age = last === undefined ? 'There is no good one yet.' : `The last good one is ${durationText(last.ageMs)} old.`
  const cause = failure === undefined ? '' : ` The latest attempt failed on ${failure.member}: ${failure.reason}.`
  return [
    {
      id: 'backups',
      tone: isOverdue ? 'bad' : 'warn',
      what: failure === undefined ? 'A backup is overdue' : 'Backups are failing',
      follows: age + cause,
      helps:
        failure === undefined
          ? 'Only a member that has --backup-dir and is ready makes backups. Look at the logs of those members.'
          : `The log of ${failure.member} has the details. The members try again by themselves.`,
    },
  ]
}
