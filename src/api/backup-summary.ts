/** Combines what several members report about scheduled backups, for the command line and the dashboard. */
import type { NodeStatus } from './status.ts'
import type { BackupStatus } from './backups.ts'

/** The report of a member that knows the newest backup, if possible of one that has a schedule. */
export function latestBackupStatus(statuses: readonly NodeStatus[]): BackupStatus | undefined {
  const timeOf = ({ last }: BackupStatus): number => last?.timeMs ?? 0
  const detailOf = ({ isOverdue, failure, isBehind }: BackupStatus): number =>
    isOverdue === undefined ? 0 : 1 + Number(isOverdue) + Number(failure !== undefined) + Number(isBehind !== undefined)
  const pointOf = ({ shipped }: BackupStatus): number => shipped?.timeMs ?? 0
  const reports = statuses.flatMap(({ backup }) => backup ?? [])
  return reports.toSorted((a, b) => timeOf(b) - timeOf(a) || pointOf(b) - pointOf(a) || detailOf(b) - detailOf(a))[0]
}
