/**
 * Reads all that a member has on disk, once in each interval, so that damage is found while peers still have good copies.
 *
 * A pass takes at most one bounded step in a tick, and holds no view of the state between steps. It reads the small
 * files, the logs and the database without pauses, so that little can happen to a table between the check of its file
 * and the reading of its records. The long values, which are most of a large state, are spread over the interval.
 */
import { isNitroError, messageOf } from '../../../base/index.ts'
import type { NitroError } from '../../../base/index.ts'
import type { ScrubStatus } from '../../api/index.ts'
import type { DurableLog, StateDirectory } from '../../storage/index.ts'
import type { MemberStatus } from '../members/member-status.ts'
import { replacementAdvice } from '../members/membership.ts'
import type { ReplicaPorts } from '../ports/ports.ts'
import type { StateDamage } from '../snapshots/state-damage.ts'

export interface ScrubberOptions {
  readonly ports: Pick<ReplicaPorts, 'clock' | 'logger' | 'metrics'>
  readonly memberStatus: MemberStatus
  /** 0 for no regular passes. */
  readonly intervalMs: number
  readonly state: StateDirectory
  readonly damage: StateDamage
  /** Whether the state is in use, and not being replaced or waiting for room. */
  readonly isReadable: () => boolean
  readonly logs: () => readonly DurableLog[]
  /** Checks the small files, and writes damaged ones again from memory. Calls `mended` with the name of each. */
  readonly mendFiles: (mended: (file: string) => void) => Promise<void>
}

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
/** After a pass that could not be finished. */
const retryMs = 60_000

export class Scrubber {
  private readonly options: ScrubberOptions
  private pass: Pass | undefined
  private stepping: Promise<void> | undefined
  private dueMs: number
  /** The wall time at which the last pass ended that found nothing. */
  private lastPassMs = 0
  /** The state's damage for which a quick pass was begun, to see whether it lasts. */
  private recheckedDamage: object | undefined
  private logDamage: string | undefined

  constructor(options: ScrubberOptions) {
    this.options = options
    const { intervalMs, memberStatus, ports } = options
    // A start has just verified everything. Members that start together take turns.
    this.dueMs = ports.clock.monotonicMs() + ((intervalMs || Infinity) / 24) * (1 + (memberStatus.selfId % 4))
  }

  /** Undefined if scrubbing is off and no damage is known. */
  get status(): ScrubStatus | undefined {
    const { damage, intervalMs } = this.options
    const found = [damage.description, this.logDamage].filter((one) => one !== undefined).join(' ')
    if (intervalMs === 0 && found === '') return undefined
    return { intervalMs, progressPercent: this.progressPercent, lastPassMs: this.lastPassMs, damage: found }
  }

  private get progressPercent(): number {
    return Math.floor(100 * (this.pass?.progress ?? 0))
  }

  tick(): void {
    const { damage, isReadable, ports, state } = this.options
    ports.metrics.set('nitrostate_scrub_damaged', damage.found === undefined && this.logDamage === undefined ? 0 : 1)
    if (this.stepping !== undefined || !isReadable()) return
    const nowMs = ports.clock.monotonicMs()
    if (this.pass !== undefined && this.pass.kv !== state.kv) this.end(nowMs)
    if (damage.found !== undefined && damage.found !== this.recheckedDamage) this.begin(nowMs, 0)
    else if (this.pass === undefined && nowMs >= this.dueMs) this.begin(nowMs, spreadShare * this.options.intervalMs)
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
    const { damage, state } = this.options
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
    const { logs, mendFiles, state } = this.options
    try {
      for (const log of logs()) {
        yield* log.scrub()
        if (await log.mendWitness()) this.mended('witness')
      }
      this.logDamage = undefined
    } catch (error) {
      if (!isNitroError(error, 'LogDamaged')) throw error
      // The whole directory may be gone, so nothing is written into it.
      return this.logIsDamaged(error)
    }
    await mendFiles((file) => this.mended(file))
    if (await state.mendPointer()) this.mended('state/current')
  }

  private async step(pass: Pass): Promise<void> {
    const { damage, memberStatus, ports, state } = this.options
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
    const { damage, intervalMs, ports } = this.options
    this.end(startedMs + intervalMs)
    damage.gone()
    if (this.logDamage !== undefined) return
    this.lastPassMs = Math.floor(ports.clock.wallMs())
    ports.metrics.set('nitrostate_scrub_last_pass_timestamp_seconds', this.lastPassMs / 1000)
    const seconds = Math.round((ports.clock.monotonicMs() - startedMs) / 1000)
    ports.logger.info({ seconds }, 'scrubbing has read all data, and it is intact')
  }

  private failed({ kv }: Pass, error: unknown): void {
    const { damage, intervalMs, memberStatus, ports, state } = this.options
    const nowMs = ports.clock.monotonicMs()
    const isDamage = isNitroError(error, 'StateDamaged')
    if (memberStatus.halted || kv !== state.kv) return this.end(nowMs)
    this.end(nowMs + (isDamage ? intervalMs : Math.min(intervalMs, retryMs)))
    if (isDamage) damage.report(error, 'scrubbing')
    else ports.logger.warn({ reason: messageOf(error) }, 'scrubbing was interrupted, and will begin again')
  }

  private end(nextMs: number): void {
    const { intervalMs, ports } = this.options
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
