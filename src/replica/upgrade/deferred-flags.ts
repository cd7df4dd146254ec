/**
 * Keeps the flags of a new release off, so that an update can be rolled back (ADR 0088). In a cluster that is not new, they are
 * proposed only when a request or an operator needs one, or once the cluster has run for three days with every member supporting them.
 *
 * Each member counts that time, saves it, and adopts the count of a peer that is ahead. So it outlasts restarts, changes of the
 * leader, and the replacement of every member. A member that lacks the flags sets it back to zero.
 */
import { NitroError, memberFrames, messageOf } from '../../../base/index.ts'
import { flagsUpTo, nextActivation } from '../../../execution/index.ts'
import type { ProgramSet } from '../../../execution/index.ts'
import type { RequestOptions } from '../../api/index.ts'
import { pause } from '../../waiting/index.ts'
import type { FlagDeferral } from '../members/member-status.ts'
import { isDeferred, isLacking, membersLacking, offersOf } from '../members/offers.ts'
import { PeerTable } from '../members/peer-table.ts'
import type { MemberContext } from '../part/member-context.ts'
import type { FrameHandlers, MemberPart, PartStatus } from '../part/member-part.ts'
import { decodeReport, decodeSaved, encodeReport, encodeSaved, noProgress } from './progress.ts'
import type { Progress, ProgressReport } from './progress.ts'

export type DeferredFlagsOptions = Pick<
  MemberContext,
  'memberStatus' | 'ports' | 'settings' | 'dataDirectory' | 'peers' | 'ordering' | 'catchUp' | 'wakeParts'
>

const previousRelease = '0.5.0'
const deferralMs = 3 * 24 * 3_600_000
const saveEveryMs = 60_000
/** A request repeats its need with every attempt. One that has given up must not end the deferral later. */
const needLastsMs = 2_000
const finishWithinMs = 5_000
const finishPauseMs = 100

export class DeferredFlags implements MemberPart, FlagDeferral {
  readonly frames: FrameHandlers = { [memberFrames.upgrade]: (_, payload) => this.received(decodeReport(payload)) }
  private readonly options: DeferredFlagsOptions
  private readonly table: PeerTable<never>
  private progress = noProgress
  /** When `progress` was last brought up to date; undefined while the time does not count. */
  private countedMs: number | undefined
  private neededUntilMs = -Infinity
  /** The flag in the file, and when it was written. Undefined until the file has been read. */
  private saved: { readonly flag: number; readonly atMs: number } | undefined

  constructor(options: DeferredFlagsOptions) {
    this.options = options
    this.table = new PeerTable(options.peers, memberFrames.upgrade)
  }

  start(): void {
    void this.load()
  }

  tick(): void {
    this.count()
    const { progress, saved, nowMs } = this
    if (saved === undefined) return
    if (progress.flag !== saved.flag || (progress.flag !== 0 && nowMs - saved.atMs >= saveEveryMs)) this.save()
  }

  applied(): void {
    if (this.progress.flag !== 0 && this.isOn(this.progress.flag)) this.count()
  }

  nextTickMs(): number {
    return this.progress.flag === 0 || this.saved === undefined ? Infinity : this.saved.atMs + saveEveryMs
  }

  heartbeat(peer: number): void {
    if (this.countedMs === undefined) return
    this.count()
    this.table.send(peer, encodeReport({ ...this.progress, isNeeded: false }))
  }

  status(): PartStatus | undefined {
    const { flag, ranMs } = this.progress
    if (!this.isWaiting(flag)) return undefined
    const leftMs = Math.max(0, deferralMs - ranMs - (this.nowMs - (this.countedMs ?? this.nowMs)))
    return { rollbackUntilMs: Math.round(this.options.ports.clock.wallMs() + leftMs) }
  }

  async idle(reason: NitroError | undefined): Promise<void> {
    if (reason === undefined && this.saved !== undefined && this.progress.flag !== 0) this.save()
    await this.options.dataDirectory.smallFiles.upgrade.idle()
  }

  get isNeeded(): boolean {
    return this.nowMs < this.neededUntilMs
  }

  due(changes: ProgramSet | undefined): ProgramSet | undefined {
    if (changes === undefined || !changes.flags.some(isDeferred)) return changes
    const { catchUp, memberStatus } = this.options
    // An old cluster looks new to a member that has only begun to apply its log.
    if (memberStatus.machine?.isNewCluster === true) return catchUp.isDone ? changes : undefined
    const { flag, ranMs } = this.progress
    if (this.isNeeded || (ranMs >= deferralMs && flag === changes.flags.at(-1))) return changes
    const flags = changes.flags.filter((one) => !isDeferred(one))
    return changes.programs.length + flags.length === 0 ? undefined : { programs: changes.programs, flags }
  }

  need(flag: number): void {
    const { leaderId, selfId } = this.options.memberStatus
    if (!this.isWaiting(flag)) return
    if (leaderId === selfId || this.options.ordering.isBft) this.endDeferralFor(flag)
    else this.table.send(leaderId, encodeReport({ flag, ranMs: 0, isNeeded: true }))
  }

  /** Resolves once all flags that this member offers are on. Throws `UnsupportedVersion`, `Unavailable`. */
  async finish({ signal, timeoutMs = finishWithinMs }: RequestOptions): Promise<void> {
    const { memberStatus, ports, settings } = this.options
    const known = flagsUpTo(Infinity, settings.consensus).filter(isDeferred)
    // The caller should get the reason before its own timeout.
    const untilMs = this.nowMs + 0.9 * timeoutMs
    for (; this.nowMs < untilMs && !memberStatus.halted; await pause(ports.scheduler, finishPauseMs)) {
      if (signal?.aborted === true) throw signal.reason
      const activation = memberStatus.machine?.activation
      if (activation === undefined) continue
      const off = known.filter((flag) => !activation.flagOn(flag))
      const flag = off.findLast((one) => activation.offer.flags.includes(one)) ?? off[0]
      if (flag === undefined) return
      this.requireSupport(flag)
      this.need(flag)
    }
    const message =
      'the new flags are not on yet, which takes every member: "nitrostate status --cluster" shows who is away'
    throw new NitroError('Unavailable', message, { executed: 'maybe' })
  }

  private requireSupport(flag: number): void {
    const { memberStatus, peers } = this.options
    const lacking = membersLacking(flag, memberStatus, peers)
    if (lacking.length === 0) return
    const names = lacking.map(({ name }) => name).join(', ')
    const message = `flag ${flag} is not offered by ${names}: run the new release there, without --flags-up-to (flagsUpTo)`
    throw new NitroError('UnsupportedVersion', message, { details: { missing: `flag ${flag}` } })
  }

  private get nowMs(): number {
    return this.options.ports.clock.monotonicMs()
  }

  /** The highest deferred flag that is off and that every member offers: 0 for none, and undefined while a member is away. */
  private get supportedFlag(): number | undefined {
    const { memberStatus, peers } = this.options
    const { configuration, machine } = memberStatus
    if (machine === undefined) return undefined
    if (!machine.activation.offersMore || machine.isNewCluster) return 0
    const offers = offersOf(configuration, memberStatus, peers)
    return offers && (nextActivation(machine.activation.active, offers)?.flags.findLast(isDeferred) ?? 0)
  }

  private isOn(flag: number): boolean {
    return this.options.memberStatus.machine?.activation.flagOn(flag) === true
  }

  /** Whether a flag is deferred and off, and no member is known to lack it. */
  private isWaiting(flag: number): boolean {
    const { memberStatus, peers } = this.options
    if (!isDeferred(flag) || this.isOn(flag)) return false
    return !isLacking(flag, memberStatus.configuration, memberStatus, peers)
  }

  private count(): void {
    const { nowMs, supportedFlag } = this
    const { flag, ranMs } = this.progress
    if (flag !== 0 && this.isOn(flag))
      this.options.ports.logger.info({ flag }, `the new flags are on, so the way back to ${previousRelease} has ended`)
    if (supportedFlag === undefined) this.progress = this.isWaiting(flag) ? this.progress : noProgress
    else if (supportedFlag !== flag) this.begin(supportedFlag)
    else if (this.countedMs !== undefined) this.progress = { flag, ranMs: ranMs + nowMs - this.countedMs }
    this.countedMs = supportedFlag === undefined || supportedFlag === 0 ? undefined : nowMs
  }

  private begin(flag: number): void {
    this.progress = { flag, ranMs: 0 }
    if (flag === 0) return
    const message = 'new flags stay off for up to three days, so that the update can be rolled back'
    this.options.ports.logger.info({ flag }, `${message}; "nitrostate member finish-upgrade" switches them on now`)
  }

  private received({ isNeeded, ...progress }: ProgressReport): 'unchanged' | void {
    const { flag } = this.progress
    if (isNeeded) this.endDeferralFor(progress.flag)
    else this.adopt(progress)
    if (!isNeeded && flag === this.progress.flag) return 'unchanged'
  }

  private adopt(other: Progress): void {
    // Otherwise the time since the last count would be added to a count that includes it already.
    this.count()
    const { flag, ranMs } = this.progress
    const isAhead = flag === 0 || (other.flag === flag && other.ranMs > ranMs)
    if (isAhead && this.isWaiting(other.flag)) this.progress = { flag: other.flag, ranMs: other.ranMs }
  }

  private endDeferralFor(flag: number): void {
    const { ordering, ports } = this.options
    if (!this.isWaiting(flag) || (this.supportedFlag ?? 0) < flag) return
    if (!this.isNeeded)
      ports.logger.info({ flag }, 'a request or an operator needs a new flag, so the way back ends now')
    this.neededUntilMs = this.nowMs + needLastsMs
    ordering.wake()
  }

  private async load(): Promise<void> {
    const { dataDirectory, memberStatus, ports, wakeParts } = this.options
    const lastEntryMs = memberStatus.machine?.wallTime ?? 0
    const found = await dataDirectory.smallFiles.upgrade.read(decodeSaved).catch((error: unknown) => {
      ports.logger.warn({ reason: messageOf(error) }, 'the file upgrade cannot be read, and is ignored')
      return undefined
    })
    if (memberStatus.halted) return
    // If entries were applied long after the last save, an older release has run in this directory since.
    if (found !== undefined && lastEntryMs <= found.savedAtMs + 2 * saveEveryMs) this.adopt(found)
    this.saved = { flag: found?.flag ?? 0, atMs: -Infinity }
    wakeParts()
  }

  private save(): void {
    const { dataDirectory, ports } = this.options
    this.saved = { flag: this.progress.flag, atMs: this.nowMs }
    const bytes = encodeSaved({ ...this.progress, savedAtMs: ports.clock.wallMs() })
    void dataDirectory.smallFiles.upgrade.tryWrite(bytes, (error) =>
      ports.logger.warn({ reason: messageOf(error) }, 'the file upgrade was not written'),
    )
  }
}
