/**
 * Raises and ends a member's alarm that its state may be wrong (ADR 0046).
 *
 *   another state is reported, and no quorum agrees with this member   the alarm begins: requests are refused
 *   a quorum agrees on another state, when the alarm is new            the member stops, once
 *   the operator chooses another member                                this member takes that member's state
 *   a quorum agrees with this member                                   the alarm ends
 *
 * A member with an alarm still takes part in consensus, because its log is not in doubt.
 */
import type { NitroError } from '../../../base/index.ts'
import type { Machine } from '../../../execution/index.ts'
import type { DivergenceStatus } from '../../api/index.ts'
import { frameKinds } from '../../wire/index.ts'
import type { FrameHandlers, MemberPart, PartStatus } from '../part/member-part.ts'
import type { AlarmRecord } from './alarm-file.ts'
import { Choices } from './choices.ts'
import { Comparison } from './comparison.ts'
import type { Dispute, Electorate } from './comparison.ts'
import { decodeFrame } from './frames.ts'
import type { Alarm, Choice, Report } from './frames.ts'
import { HashExchange } from './hash-exchange.ts'
import { alarmError, describeAlarm } from './messages.ts'
import type { DivergenceOptions } from './options.ts'
import { OriginSearch } from './origin-search.ts'
import { RecentCalls } from './recent-calls.ts'

/** How long an alarm waits for the hashes that could still make a quorum, and for the name of the call. */
const patienceMs = 1_000
/** A member that is outvoted later than this after its alarm began stays up, since an operator may be at work on it. */
const stopWithinMs = 1_000
const warnEveryMs = 60_000

export class Divergence implements MemberPart {
  readonly frames: FrameHandlers = {
    [frameKinds.divergence]: (from, payload) => this.message(from, payload),
  }
  readonly calls: RecentCalls = new RecentCalls()
  readonly choices: Choices
  /** The error for requests; undefined without an alarm. */
  refusal: NitroError | undefined
  private readonly options: DivergenceOptions
  private readonly comparison = new Comparison()
  private readonly exchange: HashExchange
  private readonly search: OriginSearch
  /** The oldest dispute that is still open. */
  private doubt: { readonly index: number; readonly sinceMs: number } | undefined
  private stopUntilMs = -Infinity
  private isStopping = false
  /** The member whose state is being fetched. */
  private source: number | undefined
  private readonly warnedMs = new Map<number, number>()

  constructor(options: DivergenceOptions) {
    this.options = options
    const { memberStatus, ordering, peers } = options
    const others = (): readonly number[] =>
      ordering.configuration.members.map(({ id }) => id).filter((id) => id !== memberStatus.selfId)
    this.exchange = new HashExchange(peers, others, this.comparison)
    this.search = new OriginSearch(this.calls, (to, frame) => this.exchange.send(to, frame))
    this.choices = new Choices(options, {
      hasAlarm: (id) => this.hasAlarm(id),
      servingQuorum: () => this.servingQuorum(),
    })
  }

  /** Puts an alarm from before a restart into effect. */
  start(): void {
    if (this.record.alarm !== undefined) this.logAlarm()
    this.enforce()
  }

  private get record(): AlarmRecord {
    return this.options.file.record
  }

  status(): PartStatus | undefined {
    const divergence = this.alarmStatus
    return divergence && { divergence }
  }

  private get alarmStatus(): DivergenceStatus | undefined {
    const { alarm, choice, stage } = this.record
    return alarm && { ...alarm, chosen: stage === 'closed' ? '' : (choice?.member ?? '') }
  }

  /** Whether applying has to wait. A state that is fetched must not be older than the one that it replaces. */
  mustWait(): boolean {
    return this.source !== undefined || this.isStopping
  }

  /** Whether peers may get this member's state. Their copies would count as agreement with it. */
  get mayShareState(): boolean {
    const { alarm, stage } = this.record
    return stage === 'followed' || (alarm === undefined && this.doubt === undefined)
  }

  /** Whether an honest member may have another state. */
  get isInDoubt(): boolean {
    return this.refusal !== undefined || this.doubt !== undefined
  }

  // ---- events

  applied(): void {
    const { machine } = this.options.memberStatus
    // A flush or another part may have found damage since the entry was applied.
    if (machine !== undefined && machine.damage === undefined) this.exchange.applied(machine)
  }

  stateReplaced(machine: Machine, chosenFrom: number | undefined): void {
    const { alarm, stage } = this.record
    const isChosen = chosenFrom !== undefined && chosenFrom === this.source
    this.calls.clear()
    this.endDoubt()
    this.exchange.replaced(machine)
    if (alarm === undefined) return
    this.source = undefined
    this.options.stored.snapshots.fetchChosen(undefined, 0)
    this.update({ alarm: { ...alarm, isOutvoted: false }, stage: isChosen ? 'followed' : stage })
  }

  linkChanged(peer: number): void {
    this.exchange.repeatFor(peer)
  }

  /** Throws `MalformedFrame`. */
  private message(from: number, payload: Uint8Array): void {
    const frame = decodeFrame(payload)
    if (frame.type === 'report') this.reported(from, frame)
    else if (frame.type === 'ask') this.exchange.repeatFor(from)
    else if (frame.type === 'probe') this.search.answer(from, frame.places)
    else this.search.answered(from, frame.calls)
  }

  private reported(from: number, report: Report): void {
    const { memberStatus, peers, ports } = this.options
    if (memberStatus.halted) return
    const { alarm, choice } = report
    this.exchange.reported(from, report)
    if (choice !== undefined && this.choices.accepts(choice)) this.follow(choice)
    const nowMs = ports.clock.monotonicMs()
    if (alarm === undefined || nowMs - (this.warnedMs.get(from) ?? -Infinity) < warnEveryMs) return
    this.warnedMs.set(from, nowMs)
    const { index, program, method } = alarm
    ports.logger.warn({ peer: peers.nameOf(from), index, program, method }, 'a member reports that its state differs')
  }

  async idle(): Promise<void> {
    await this.options.file.written
  }

  nextTickMs(nowMs: number): number {
    const { alarm, stage } = this.record
    if (alarm !== undefined || stage !== 'closed' || this.doubt !== undefined || this.exchange.hasNews) return nowMs
    return this.exchange.nextTickMs(this.options.memberStatus.machine?.appliedIndex ?? 0)
  }

  tick(): void {
    const { exchange } = this
    const { halted, machine } = this.options.memberStatus
    if (halted) return
    const nowMs = this.options.ports.clock.monotonicMs()
    if (this.options.applier.isQuiet && machine !== undefined) exchange.paused(machine, nowMs)
    this.giveUpInterruptedCall()
    exchange.ask(nowMs, this.record.alarm !== undefined)
    if (!exchange.hasNews && this.doubt === undefined) return
    if (!this.mustWait()) this.judge(nowMs)
    this.enforce()
    exchange.hasNews = false
    exchange.report(this.record, this.source !== undefined)
  }

  // ---- the alarm

  private electorate(): Electorate {
    const { faultyAmong, memberStatus, ordering, quorumOf } = this.options
    const { voters } = ordering.configuration.confState
    const faulty = faultyAmong(voters.length)
    return { selfId: memberStatus.selfId, voters, quorum: quorumOf(voters.length), faulty }
  }

  private judge(nowMs: number): void {
    const { comparison } = this
    const electorate = this.electorate()
    const dispute = comparison.judge(electorate)
    if (this.doubt !== undefined && (dispute === undefined || this.doubt.index <= comparison.agreedIndex))
      this.endDoubt()
    if (dispute !== undefined) return this.disputed(dispute, electorate, nowMs)
    const { alarm, stage } = this.record
    if (alarm === undefined && stage === 'closed') return
    if (comparison.agreedIndex < (alarm?.index ?? 0) || !comparison.isUpToDate(electorate)) return
    this.update({ alarm: undefined, stage: 'closed' })
  }

  private endDoubt(): void {
    this.doubt = undefined
    this.search.reset()
  }

  private disputed(dispute: Dispute, { voters, quorum, faulty }: Electorate, nowMs: number): void {
    const { search } = this
    if (this.record.stage === 'followed' && this.isChoiceSpent(dispute, faulty)) this.update({ stage: 'closed' })
    const { alarm: before, stage, hasStopped } = this.record
    this.doubt ??= { index: dispute.index, sinceMs: nowMs }
    for (const peer of dispute.peers) search.begin(peer, this.comparison.matchWith(peer)?.own.index ?? 0)
    if (before === undefined) {
      const mayAgree = voters.filter((id) => this.isConnected(id) && !dispute.peers.includes(id)).length >= quorum
      if ((mayAgree || search.isRunning) && nowMs - this.doubt.sinceMs < patienceMs) return
      this.stopUntilMs = nowMs + stopWithinMs
    }
    const known = before ?? { index: this.doubt.index, program: '', method: '' }
    const { index, program, method } = known.program === '' ? (search.origin(faulty) ?? known) : known
    const isOutvoted = dispute.isOutvoted || before?.isOutvoted === true
    if (before?.isOutvoted === isOutvoted && before.program === program) return
    const differsFrom = dispute.peers.map((id) => this.options.peers.nameOf(id)).toSorted()
    const alarm: Alarm = { index, program, method, differsFrom, isOutvoted }
    this.update({ alarm })
    this.logAlarm()
    if (isOutvoted && !hasStopped && stage === 'closed' && nowMs <= this.stopUntilMs)
      this.stop(alarm).catch(this.options.failed)
  }

  /** Stops only once alarm and state are durable: the next start must neither stop again nor run the call again. */
  private async stop(alarm: Alarm): Promise<void> {
    const { applier, failed, file, memberStatus, stored } = this.options
    this.isStopping = true
    file.update({ hasStopped: true })
    const isDurable = (await file.written) && (await stored.flusher.flushAll())
    this.isStopping = false
    if (isDurable) failed(alarmError('StateDiverged', memberStatus.selfName, { ...alarm, chosen: '' }))
    else applier.resume()
  }

  private logAlarm(): void {
    this.options.ports.logger.error({ ...this.record.alarm }, 'the states of the members differ')
  }

  private update(changes: Partial<AlarmRecord>): void {
    this.options.file.update(changes)
    this.options.wakeParts()
    this.exchange.hasNews = true
    this.enforce()
  }

  /** Makes the member behave as its record says. */
  private enforce(): void {
    const { health, interruptRequests, memberStatus, ports, stored } = this.options
    const { alarmStatus: status, refusal: before } = this
    const { selfName } = memberStatus
    // While others serve, the error must be one after which clients of every release try again.
    this.refusal =
      status && alarmError(this.servingQuorum().length > 0 ? 'Unavailable' : 'StateDiverged', selfName, status)
    if (before === undefined && this.refusal !== undefined) interruptRequests(this.refusal)
    health.set('divergence', status && describeAlarm(selfName, status))
    ports.metrics.set('nitrostate_server_state_diverged', status === undefined ? 0 : 1)
    if (status !== undefined && !this.mayShareState) stored.snapshots.stopSending()
    this.fetchChosen()
  }

  private isConnected(id: number): boolean {
    return id === this.options.memberStatus.selfId || this.options.peers.connected(id)
  }

  private hasAlarm(id: number): boolean {
    const known = id === this.options.memberStatus.selfId ? this.record : this.comparison.reports.get(id)
    return this.isConnected(id) && known?.alarm !== undefined
  }

  private servingQuorum(): readonly number[] {
    const { voters, quorum } = this.electorate()
    const serving = voters.filter((id) => this.isConnected(id) && !this.hasAlarm(id))
    return serving.length >= quorum ? serving : []
  }

  // ---- the operator's choice

  /** Resolves when this member has recorded the choice. Throws as {@link Choices.requested}. */
  async choose(member: string, signed: Uint8Array | undefined): Promise<void> {
    this.follow(this.choices.requested(member, signed))
    this.exchange.report(this.record, this.source !== undefined)
    await this.options.file.written
  }

  private follow(choice: Choice): void {
    const { memberStatus, ports } = this.options
    const { alarm } = this.record
    ports.logger.info({ chosen: choice.member }, 'an operator has chosen the state of a member')
    if (choice.member !== memberStatus.selfName) this.update({ choice, stage: 'pending', hasStopped: false })
    else this.update({ choice, stage: 'followed', hasStopped: false, alarm: alarm && { ...alarm, isOutvoted: false } })
  }

  /** A member that cannot finish a call has no hash to compare. It differs from a chosen member that has completed the call. */
  private giveUpInterruptedCall(): void {
    const { alarm, choice, stage } = this.record
    if (alarm !== undefined || choice === undefined || stage !== 'pending') return
    const { interruptions, peers } = this.options
    const call = interruptions.completedBy(peers.idOf(choice.member) ?? 0)
    if (call === undefined) return
    const { index, program, method } = call
    this.update({ alarm: { index, program, method, differsFrom: [choice.member], isOutvoted: false } })
    this.logAlarm()
  }

  /** Whether members differ again after following the choice. Members that are still following it report no hashes. */
  private isChoiceSpent({ isOutvoted, peers }: Dispute, faulty: number): boolean {
    const followers = peers
      .map((id) => this.comparison.reports.get(id))
      .filter((report) => report?.alarm !== undefined && report.choice?.timeMs === this.record.choice?.timeMs)
    return isOutvoted || followers.length > faulty
  }

  /** Begins, redirects or ends the fetching of the chosen state. */
  private fetchChosen(): void {
    const { applier, memberStatus, ordering, peers, stored } = this.options
    const { alarm, choice, stage } = this.record
    const source = alarm !== undefined && stage === 'pending' ? peers.idOf(choice?.member ?? '') : undefined
    if (source === this.source) return
    this.source = source
    // The state must contain every call that may differ, so that neither member runs it again after a restart.
    const minIndex = Math.max(ordering.commitIndex, memberStatus.machine?.appliedIndex ?? 0, alarm?.index ?? 0)
    stored.snapshots.fetchChosen(source, minIndex)
    if (source === undefined) applier.resume()
  }
}
