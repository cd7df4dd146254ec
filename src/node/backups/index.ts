/** Connects the parts of scheduled backups to a node: the schedule, the maker, and the status with its metrics. */
import type { Files } from '../../../base/index.ts'
import type { OpenSession, Store } from '../../api/index.ts'
import type { Replica } from '../../replica/index.ts'
import type { AdminService } from '../admin/admin-service.ts'
import { runShellCommand } from './command.ts'
import type { MakerParts } from './maker.ts'
import type { BackupPlan } from './options.ts'
import type { BackupRecords } from './records.ts'
import { BackupSchedule } from './schedule.ts'
import { backupStatus, measureBackups } from './status.ts'

export interface BackupParts {
  /** Undefined on a member that makes no backups. */
  readonly plan: BackupPlan | undefined
  readonly replica: Replica
  readonly records: BackupRecords
  readonly service: AdminService
  readonly store: Store
  readonly session: OpenSession
  /** The file system of the folder. It is the real one even for a node in memory. */
  readonly files: Files
}

/** Returns the schedule, which the node must close; undefined without a plan. */
export function startBackups({
  plan,
  replica,
  records,
  service,
  store,
  session,
  files,
}: BackupParts): BackupSchedule | undefined {
  const { ports } = replica
  measureBackups(() => backupStatus(replica, records, plan), ports, replica.stopped)
  if (plan === undefined) return undefined
  const maker: MakerParts = {
    plan,
    files,
    crypto: ports.crypto,
    logger: ports.logger,
    runCommand: runShellCommand,
    dataDisk: replica.dataDirectory.space,
    snapshot: (secretFor, subscriber) => service.snapshot(secretFor, subscriber),
  }
  const parts = { plan, replica, store, session, records, maker, isReady: () => isReady(service, replica) }
  return plan.continuous === undefined
    ? new BackupSchedule(parts)
    : new plan.continuous.Schedule(parts, plan.continuous)
}

/** A member that only waits for the baseline has the state of the cluster, and may be the only one that makes backups. */
function isReady({ waitingFor }: AdminService, { group }: Replica): boolean {
  if (waitingFor === '') return true
  return waitingFor === group?.baseline.obstacle && group.leaderId !== 0 && group.catchUp.isDone
}
