/**
 * Reads all that a member has on disk, once in each interval, so that damage is found while peers still have good copies.
 *
 * A pass takes at most one bounded step in a tick, and holds no view of the state between steps. It reads the small
 * files, the logs and the database without pauses, so that little can happen to a table between the check of its file
 * and the reading of its records. The long values, which are most of a large state, are spread over the interval.
 */
import { isNitroError, messageOf } from '../../../base/index.ts'
import type { NitroError } from '../../../base/index.ts'
import type { SmallFile, StateDirectory } from '../../disk/index.ts'
import { replacementAdvice } from '../members/membership.ts'
import type { StateDamage } from '../snapshots/state-damage.ts'
import type { MemberContext } from '../part/member-context.ts'
import type { MemberPart, PartStatus } from '../part/member-part.ts'

export type ScrubberOptions = Pick<
  MemberContext,
  'ports' | 'settings' | 'memberStatus' | 'dataDirectory' | 'data' | 'stored' | 'ordering'
>

interface Pass {
  readonly kv: StateDirectory['kv']
  readonly steps: AsyncGenerator<number, void>
  readonly startedMs: number
  /** The time over which the long values are spread. */
  readonly spreadMs: number
  /** The share of the long values that was read. */
  progress: number
}

const stepBytes = 512 << 10
/** The least that an item counts for in a step, since each has a fixed cost. */
const itemBytesMin = 512
/** A pass ends this early, so that the next one begins on time. */
const spreadShare = 0.9
/** After a pass that could not be finished, and after a small file has failed. */
const retryMs = 60_000

export class Scrubber implements MemberPart {
  private readonly options: ScrubberOptions
  /** 0 for no regular passes. */
  private readonly intervalMs: number
  private readonly state: StateDirectory
  private readonly damage: StateDamage
  private readonly smallFiles: readonly SmallFile[]
  private pass: Pass | undefined
  private stepping: Promise<void> | undefined
  private dueMs: number
  /** The wall time at which the last pass ended that found nothing. */
  private lastPassMs = 0
  /** The state's damage for which a quick pass was begun, to see whether it lasts. */
  private recheckedDamage: object | undefined
  private logDamage: string | undefined
  private fileDamage: string | undefined
  private filesDueMs = Infinity

  constructor(options: ScrubberOptions) {
    this.options = options
    const { data, memberStatus, ports, settings, stored } = options
    this.intervalMs = settings.scrubIntervalMs
    this.state = data.state
    this.damage = stored.damage
    this.smallFiles = Object.values(options.dataDirectory.smallFiles)
    // A start has just verified everything. Members that start together take turns.
    this.dueMs = ports.clock.monotonicMs() + ((this.intervalMs || Infinity) / 24) * (1 + (memberStatus.selfId % 4))
  }

  /** Undefined if scrubbing is off and no damage is known. */
  status(): PartStatus | undefined {
    const { damage, intervalMs } = this
    const found = [damage.description, this.fileDamage, this.logDamage].filter((one) => one !== undefined).join(' ')
    if (intervalMs === 0 && found === '') return undefined
    return { scrub: { intervalMs, progressPercent: this.progressPercent, lastPassMs: this.lastPassMs, damage: found } }
  }

  private get progressPercent(): number {
    return Math.floor(100 * (this.pass?.progress ?? 0))
  }

  measure(): void {
    const found = this.damage.found ?? this.fileDamage ?? this.logDamage
    this.options.ports.metrics.set('nitrostate_scrub_damaged', found === undefined ? 0 : 1)
  }

  nextTickMs(nowMs: number): number {
    const { pass } = this
    if (this.stepping !== undefined) return nowMs
    return Math.min(this.filesDueMs, pass === undefined ? this.dueMs : pass.startedMs + pass.progress * pass.spreadMs)
  }

  tick(): void {
    const { damage, state } = this
    const { memberStatus, ports, stored } = this.options
    if (this.stepping !== undefined || memberStatus.halted || !stored.flusher.isIntact) return
    const nowMs = ports.clock.monotonicMs()
    if (nowMs >= this.filesDueMs && this.logDamage === undefined) {
      this.stepping = this.mendSmallFiles().then(() => (this.stepping = undefined))
      return
    }
    if (this.pass !== undefined && this.pass.kv !== state.kv) this.end(nowMs)
    if (damage.found !== undefined && damage.found !== this.recheckedDamage) this.begin(nowMs, 0)
    else if (this.pass === undefined && nowMs >= this.dueMs) this.begin(nowMs, spreadShare * this.intervalMs)
    const { pass } = this
    if (pass === undefined || nowMs < pass.startedMs + pass.progress * pass.spreadMs) return
    this.stepping = this.step(pass)
      .catch((error: unknown) => this.failed(pass, error))
      .then(() => (this.stepping = undefined))
  }

  /** Resolves when nothing is being read or written. */
  async idle(): Promise<void> {
    await this.stepping
  }

  private begin(startedMs: number, spreadMs: number): void {
    const { damage, state } = this
    this.recheckedDamage = damage.found
    this.pass = { kv: state.kv, steps: this.stepsOf(state.kv), startedMs, spreadMs, progress: 0 }
  }

  private async *stepsOf(kv: Pass['kv']): AsyncGenerator<number, void> {
    yield* this.scrubOtherFiles()
    yield* kv.scrubRecords()
    const { liveBytes } = kv.fileUsage
    for await (const bytes of kv.scrubValues()) {
      if (this.pass !== undefined) this.pass.progress = Math.min(1, this.pass.progress + bytes / liveBytes)
      yield bytes
    }
  }

  private async *scrubOtherFiles(): AsyncGenerator<number, void> {
    const { state } = this
    const { data, ordering } = this.options
    try {
      for (const log of [data.log, ordering.voteLog].filter((one) => one !== undefined)) {
        yield* log.scrub()
        if (await log.mendWitness()) this.mended('witness')
      }
      this.logDamage = undefined
    } catch (error) {
      if (!isNitroError(error, 'LogDamaged')) throw error
      // The whole directory may be gone, so nothing is written into it.
      return this.logIsDamaged(error)
    }
    await this.mendSmallFiles()
    if (await state.mendPointer()) this.mended('state/current')
  }

  /** A file that fails does not hold up the pass. It is reported, and tried again soon. */
  private async mendSmallFiles(): Promise<void> {
    const { clock, logger } = this.options.ports
    const failed: string[] = []
    for (const file of this.smallFiles) {
      try {
        if (await file.mend()) this.mended(file.name)
      } catch (error) {
        failed.push(file.name)
        logger.warn({ file: file.name, reason: messageOf(error) }, 'scrubbing cannot check or repair a file')
      }
    }
    this.fileDamage = failed.length === 0 ? undefined : `a file cannot be checked or repaired: ${failed.join(', ')}.`
    this.filesDueMs = failed.length === 0 ? Infinity : clock.monotonicMs() + retryMs
  }

  private async step(pass: Pass): Promise<void> {
    const { damage, state } = this
    const { memberStatus, ports } = this.options
    let bytes = 0
    for (let cost = 0; cost < stepBytes && !memberStatus.halted;) {
      const next = await pass.steps.next()
      if (next.done === true) {
        if (pass.kv === state.kv && damage.found === this.recheckedDamage) this.finished(pass)
        else this.end(ports.clock.monotonicMs())
        break
      }
      bytes += next.value
      cost += Math.max(next.value, itemBytesMin)
    }
    ports.metrics.add('nitrostate_scrub_bytes_total', bytes)
    ports.metrics.set('nitrostate_scrub_progress_percent', this.progressPercent)
  }

  private finished({ startedMs }: Pass): void {
    const { damage, intervalMs } = this
    const { ports } = this.options
    this.end(startedMs + intervalMs)
    damage.gone()
    if ((this.logDamage ?? this.fileDamage) !== undefined) return
    this.lastPassMs = Math.floor(ports.clock.wallMs())
    ports.metrics.set('nitrostate_scrub_last_pass_timestamp_seconds', this.lastPassMs / 1000)
    const seconds = Math.round((ports.clock.monotonicMs() - startedMs) / 1000)
    ports.logger.info({ seconds }, 'scrubbing has read all data, and it is intact')
  }

  private failed({ kv }: Pass, error: unknown): void {
    const { damage, intervalMs, state } = this
    const { memberStatus, ports } = this.options
    const nowMs = ports.clock.monotonicMs()
    const isDamage = isNitroError(error, 'StateDamaged')
    if (memberStatus.halted || kv !== state.kv) return this.end(nowMs)
    this.end(nowMs + (isDamage ? intervalMs : Math.min(intervalMs, retryMs)))
    if (isDamage) damage.report(error, 'scrubbing')
    else ports.logger.warn({ reason: messageOf(error) }, 'scrubbing was interrupted, and will begin again')
  }

  private end(nextMs: number): void {
    const { intervalMs } = this
    const { ports } = this.options
    this.pass = undefined
    this.dueMs = intervalMs === 0 ? Infinity : nextMs
    ports.metrics.set('nitrostate_scrub_progress_percent', 0)
  }

  private mended(file: string): void {
    const { logger, metrics } = this.options.ports
    metrics.add('nitrostate_scrub_damage_found_total')
    metrics.add('nitrostate_scrub_repairs_total')
    logger.warn({ file }, 'scrubbing has found a damaged file, and has written it again: check the disk')
  }

  private logIsDamaged({ message: reason }: NitroError): void {
    const { memberStatus, ports } = this.options
    if (this.logDamage === undefined) ports.metrics.add('nitrostate_scrub_damage_found_total')
    const remedy = `This member serves on, but could not start again. Save a backup. ${replacementAdvice(memberStatus.selfName)}`
    this.logDamage = `${reason}. ${remedy}`
    ports.logger.error({ reason, remedy }, 'scrubbing has found damage in the log')
  }
}
