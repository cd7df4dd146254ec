/** Reports the cluster's scheduled backups in a member's status and metrics, also on members that make none. */
import type { Metrics, Scheduler } from '../../../base/index.ts'
import type { BackupStatus } from '../../api/index.ts'
import type { Replica } from '../../replica/index.ts'
import type { BackupPlan } from './options.ts'
import type { BackupRecords } from './records.ts'

const measureMs = 1_000

/** Only a member with a schedule reports that backups fail or are overdue, so those reports end when the schedule is removed. */
export function backupStatus(
  replica: Replica,
  records: BackupRecords,
  plan: BackupPlan | undefined,
): BackupStatus | undefined {
  const record = records.current
  if (record === undefined) return undefined
  const { last, failure } = record
  const { clock } = replica.ports
  const nowMs = clock.wallMs()
  const good = last && { last: { ...last, ageMs: Math.max(0, nowMs - last.timeMs) } }
  if (plan === undefined) return good
  const dueForMs = last === undefined ? clock.monotonicMs() - replica.startedMs : nowMs - plan.next(last.timeMs)
  return { ...good, ...(failure && { failure }), isOverdue: dueForMs > plan.timeoutMs }
}

/** Keeps the gauges up to date until `end` resolves. */
export function measureBackups(
  status: () => BackupStatus | undefined,
  { metrics, scheduler }: { readonly metrics: Metrics; readonly scheduler: Scheduler },
  end: Promise<unknown>,
): void {
  const measure = (): void => {
    const { last, isOverdue } = status() ?? {}
    metrics.set('nitrostate_backup_age_seconds', last === undefined ? -1 : Math.round(last.ageMs / 1000))
    metrics.set('nitrostate_backup_overdue', isOverdue === true ? 1 : 0)
    metrics.set('nitrostate_backup_scheduled', isOverdue === undefined ? 0 : 1)
    timer = scheduler.after(measureMs, measure)
  }
  let timer = scheduler.after(0, measure)
  void end.then(() => timer.cancel())
}
