/**
 * Decides when this member makes a scheduled backup.
 *
 * A backup is due from the first scheduled time after the last good one, until some member records a newer one. So a time
 * that was missed, or whose maker failed or ended, is made up once. A member claims a due backup with a key on a lease. That
 * write goes through the log, so the member's state is current. The claim only saves work: two backups at once do no harm.
 * While signatures are required, nothing can be claimed, and each member makes all its backups itself.
 */
import { NitroError, backoffMs, isNitroError, messageOf } from '../../../base/index.ts'
import type { OpenSession, Store } from '../../api/index.ts'
import type { Replica } from '../../replica/index.ts'
import { TaskLoop, atMost, pause, unlessAborted } from '../../waiting/index.ts'
import { BackupFolder } from './folder.ts'
import { CommandFailed, makeBackup } from './maker.ts'
import type { MakerParts } from './maker.ts'
import type { BackupPlan } from './options.ts'
import { decodeRecord, encodeRecord, makerKey, recordKey } from './record.ts'
import type { BackupRecord } from './record.ts'
import type { BackupRecords } from './records.ts'

export interface ScheduleParts {
  readonly plan: BackupPlan
  readonly replica: Replica
  readonly store: Store
  readonly session: OpenSession
  readonly records: BackupRecords
  readonly maker: MakerParts
  readonly isReady: () => boolean
}

export const pollMs = 500
/** The maker of the last backup has this head start, so that the backups gather in one folder. */
const headStartMs = 2_000
/** How long a member leaves a claimed backup alone before it looks whether the maker has ended. */
const claimedMs = 5_000
export const claimTtlMs = 10_000
/** A member that has failed leaves the backup to the others for this long. The time doubles with each failure in a row. */
const retryMs = { first: 10_000, max: 900_000 }
/** A recorded time that is further ahead was written by a wrong clock. */
const aheadMsMax = 60_000
const closingMs = 2_000

export class BackupSchedule {
  protected readonly parts: ScheduleParts
  protected readonly loop: TaskLoop
  /** The time of the last good backup that this member has seen, and the monotonic time before which it makes no other. */
  private seen: { readonly timeMs: number | undefined; readonly notBeforeMs: number } | undefined
  private failures = 0
  /** The work of the latest attempt. It outlasts the attempt if the disk hangs. */
  protected work: Promise<unknown> = Promise.resolve()

  constructor(parts: ScheduleParts) {
    this.parts = parts
    const { scheduler, logger } = parts.replica.ports
    this.loop = new TaskLoop(scheduler, {
      firstWait: { ms: pollMs },
      step: async () => ({ ms: await this.step() }),
      failed: (error) => {
        logger.warn({ reason: messageOf(error) }, 'a backup could not be claimed or recorded')
        return { ms: retryMs.first }
      },
    })
    this.loop.start()
  }

  /** Stops a backup that is under way, and waits briefly for its files and its claim to go. */
  async close(): Promise<void> {
    this.loop.stop(new NitroError('Closed', 'the node is stopping'))
    await atMost(this.parts.replica.ports.scheduler, closingMs, Promise.all([this.loop.idle, this.work]))
  }

  protected get folder(): BackupFolder {
    const { maker, plan, records } = this.parts
    return new BackupFolder(maker.files, plan.dir, records.clusterId)
  }

  /** Makes a backup, and returns the name of its file. */
  protected make(timeMs: number, signal: AbortSignal): Promise<string> {
    return makeBackup(this.parts.maker, this.parts.records.clusterId, timeMs, signal)
  }

  /** Returns how long to wait before the next step. */
  protected async step(): Promise<number> {
    const { records, replica, store, session } = this.parts
    if (!records.isShared) return this.stepAlone()
    const { name } = replica.options
    const { signal } = this.loop
    const known = records.current
    if (!this.isDue(known)) return pollMs
    if (known?.last !== undefined && known.last.member !== name)
      await pause(replica.ports.scheduler, headStartMs, signal)
    // A disk that hangs gets no second backup, since each would block one of the few threads that do file I/O.
    await unlessAborted(this.work, signal)
    if (!this.isDue(records.current)) return pollMs
    if ((await store.get(makerKey, { signal })) !== undefined) return Math.min(claimedMs, this.periodMs())
    const claim = await session({ ttlMs: claimTtlMs })
    try {
      if (!(await store.putIfAbsent(makerKey, name, { lease: claim.lease, signal })).succeeded) return pollMs
      return this.isDue(records.current) ? await this.attempt() : pollMs
    } finally {
      await claim[Symbol.asyncDispose]()
    }
  }

  private async stepAlone(): Promise<number> {
    const { records, replica } = this.parts
    await unlessAborted(this.work, this.loop.signal)
    if (records.own === undefined) {
      // Otherwise each start would make a backup, and restarts could push all older ones out.
      const reading = this.folder.newest().catch(() => undefined)
      const newest = await unlessAborted(reading, this.loop.signal)
      records.own = { last: newest && { ...newest, member: replica.options.name } }
    }
    return this.isDue(records.own) ? this.attempt() : pollMs
  }

  protected isDue(record: BackupRecord | undefined): boolean {
    const { plan, replica, isReady } = this.parts
    if (record === undefined || !isReady()) return false
    const { clock } = replica.ports
    const timeMs = record.last?.timeMs
    const nowMs = clock.wallMs()
    const isTime = timeMs === undefined || nowMs >= plan.next(timeMs) || timeMs > nowMs + aheadMsMax
    this.seen ??= { timeMs, notBeforeMs: 0 }
    if (this.seen.timeMs !== timeMs) {
      // A new backup that is out of date at once has taken long, or the clocks differ. Backups must not follow without a break.
      this.seen = { timeMs, notBeforeMs: isTime ? clock.monotonicMs() + this.periodMs() / 2 : 0 }
    }
    return isTime && clock.monotonicMs() >= this.seen.notBeforeMs
  }

  /** The time between the next two scheduled times. */
  private periodMs(): number {
    const { plan, replica } = this.parts
    const nextMs = plan.next(replica.ports.clock.wallMs())
    return nextMs === Infinity ? Infinity : plan.next(nextMs) - nextMs
  }

  /** Makes a backup and records the outcome. Returns how long to wait afterwards. */
  protected async attempt(): Promise<number> {
    const { replica } = this.parts
    const { clock } = replica.ports
    const event = { timeMs: Math.floor(clock.wallMs()), member: replica.options.name }
    let file: string
    try {
      file = await this.makeInTime(event.timeMs)
    } catch (error) {
      this.loop.signal.throwIfAborted()
      return this.fail(error, event.timeMs)
    }
    this.failures = 0
    await this.record((before) => ({ ...before, last: { ...event, file }, failure: undefined }))
    return pollMs
  }

  /** Reports a failure. Returns how long to wait afterwards. */
  protected async fail(error: unknown, timeMs: number): Promise<number> {
    const { options, ports } = this.parts.replica
    ports.logger.error({ reason: messageOf(error) }, 'a backup has failed')
    ports.metrics.add('nitrostate_backup_failures_total')
    await this.record((before) => ({
      ...before,
      failure: { timeMs, member: options.name, reason: publicReason(error) },
    }))
    return backoffMs(retryMs.first, retryMs.max, this.failures++)
  }

  private async makeInTime(timeMs: number): Promise<string> {
    const { plan, replica } = this.parts
    const late = new AbortController()
    const timer = replica.ports.scheduler.after(plan.timeoutMs, () =>
      late.abort(new NitroError('Timeout', `the backup has taken more than ${plan.timeoutMs} ms`)),
    )
    const signal = AbortSignal.any([late.signal, this.loop.signal])
    const work = this.make(timeMs, signal)
    this.work = work.catch(() => undefined)
    try {
      return await unlessAborted(work, signal)
    } finally {
      timer.cancel()
    }
  }

  protected async record(change: (before: BackupRecord) => BackupRecord): Promise<void> {
    const { records, store } = this.parts
    const { clusterId } = records
    records.own = records.isShared ? undefined : change(records.own ?? {})
    if (!records.isShared) return
    await store.update(recordKey, (entry) => encodeRecord(clusterId, change(decodeRecord(clusterId, entry?.value))))
  }
}

/** Anybody may read a member's status, so the reason has no paths and no output of the command. */
function publicReason(error: unknown): string {
  if (error instanceof CommandFailed || isNitroError(error, 'Timeout')) return error.message
  return isNitroError(error) ? error.code : 'an unexpected error'
}
