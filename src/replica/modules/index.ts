/**
 * Runs deployed WebAssembly programs on a member: compiles the modules in its state ahead of their activation, and
 * measures their calls for throttling and metrics.
 */
import { isNitroError } from '../../../base/index.ts'
import type { Machine, ModuleWatcher } from '../../../execution/index.ts'
import { pause } from '../../waiting/index.ts'
import { Examiner } from './examiner.ts'
import type { ModulesOptions } from './options.ts'
import { Share } from './share.ts'
import { Tally } from './tally.ts'
import { Workshop } from './workshop.ts'

/** Modules up to this size compile in a few time slices, and start without a staggered delay. */
const atOnceBytes = 64 * 1024
const turnsMsMax = 2_000

export class Deployed implements ModuleWatcher {
  readonly examiner: Examiner
  readonly share: Share
  private readonly options: ModulesOptions
  private readonly workshop: Workshop
  private readonly tally = new Tally()
  private readonly life = new AbortController()
  private isPreparing = false
  private beganMs = 0
  private beganBytes = 0
  /** Commands for deployed programs, and all others, that have been applied. */
  private calls = 0
  private others = 0

  constructor(options: ModulesOptions) {
    this.options = options
    this.workshop = new Workshop(options)
    this.examiner = new Examiner(options, this.workshop)
    this.share = new Share(options, this.tally)
  }

  seen(name: string): void {
    this.calls++
    this.share.seen(name)
  }

  private get unflushedBytes(): number {
    return this.options.standing.machine?.overlayBytes ?? 0
  }

  began(): void {
    this.beganBytes = this.unflushedBytes
    this.beganMs = this.options.ports.clock.monotonicMs()
  }

  ended(name: string, fuel: number, failure: string | undefined, isQuery: boolean): void {
    const tookMs = this.options.ports.clock.monotonicMs() - this.beganMs
    this.share.spent(name, tookMs, fuel, this.unflushedBytes - this.beganBytes, failure, isQuery)
    this.tally.ran(name, tookMs, fuel, failure)
  }

  /** Starts compiling the next module of the state that is not ready. */
  review(): void {
    const { machine } = this.options.standing
    if (machine === undefined) return
    machine.modules.watcher = this
    if (this.isPreparing || machine.modules.unprepared.length === 0) return
    this.isPreparing = true
    this.prepare(machine).then(
      () => this.prepared(),
      (error: unknown) => this.prepared(error),
    )
  }

  private async prepare(machine: Machine): Promise<void> {
    const { modules } = machine
    const [version] = modules.unprepared
    if (version === undefined) return
    const { name: program, origin, bytes, fromMs } = version
    if (bytes > atOnceBytes) await this.turnBefore(fromMs)
    if (
      this.options.standing.halted ||
      this.options.standing.machine !== machine ||
      !modules.unprepared.includes(version)
    )
      return
    const runnable = await this.workshop.prepared(modules.versions.moduleOf(version)).catch((error: unknown) => {
      if (!isNitroError(error, 'InvalidModule')) throw error
      this.options.ports.logger.warn({ program, version: origin, reason: error.message }, 'a stored module is invalid')
      return null
    })
    modules.provide(version, runnable)
  }

  /**
   * Staggers compilation across members, within the first half of the time until activation. A majority then stays free
   * to process commands, and members on one machine do not compete for its cores.
   */
  private async turnBefore(switchMs: number): Promise<void> {
    const { members, now, ports, standing } = this.options
    const ids = members()
    const spanMs = Math.min((switchMs - now()) / 2, turnsMsMax)
    if (spanMs >= 1)
      await pause(
        ports.scheduler,
        (spanMs * (ids.indexOf(standing.selfId) + 1)) / Math.max(1, ids.length),
        this.life.signal,
      )
  }

  private prepared(error?: unknown): void {
    const { failed, prepared, standing } = this.options
    this.isPreparing = false
    if (standing.halted) return
    if (error !== undefined) return failed(error)
    this.review()
    this.share.wake()
    prepared()
  }

  tick(): void {
    const { commands, ports, standing } = this.options
    if (commands() - this.calls > this.others) this.share.inCompany()
    this.others = commands() - this.calls
    this.share.tick()
    this.tally.tell(ports.metrics)
    ports.metrics.set('nitrostate_store_deployed_programs', standing.machine?.modules.count ?? 0)
  }

  stop(): void {
    this.life.abort()
    this.share.stop()
  }
}
