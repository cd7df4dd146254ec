/**
 * The gate that holds the requests of applications until the baseline is on: the flags that all code above the machine assumes (ADR 0109).
 * A member votes and replays meanwhile. A held request gets a retryable error, so it waits in its caller, under the caller's deadline.
 *
 * Nothing but a running member that lacks the baseline may keep the gate closed. So a member that stays absent counts as offering it,
 * and a leader of 0.5.0, which knows no such rule, is asked for the flags and then for its leadership.
 */
import { NitroError, flagNumbers, memberFrames } from '../../../base/index.ts'
import { baselineFlags, lastBaselineFlag } from '../../../execution/index.ts'
import type { ProgramSet } from '../../../execution/index.ts'
import { isClaimed } from '../members/configuration.ts'
import type { Member } from '../members/configuration.ts'
import type { BaselineStatus } from '../members/member-status.ts'
import { offerOf } from '../members/offers.ts'
import type { MemberContext } from '../part/member-context.ts'
import type { MemberPart } from '../part/member-part.ts'
import { encodeReport } from './progress.ts'

export type BaselineOptions = Pick<
  MemberContext,
  'memberStatus' | 'ports' | 'settings' | 'peers' | 'ordering' | 'catchUp' | 'changed'
>

/** A running member is linked or refused within this time, whichever of the two dials. */
const absenceMs = 4_000
/** A usual activation is over by then, and has cost no client its connection and no leader its role. */
const patienceMs = 1_000
const moveLeadershipEveryMs = 2_000
const waitingForFlags = `waiting for the flags up to ${lastBaselineFlag} to come on`
const stepForOldRelease =
  'a release before 0.5.0: stop it and start this release there, or upgrade the whole cluster to 0.5.0 first'
const stepForLimit = 'a limit on flags: restart it without --flags-up-to (flagsUpTo)'
const stepForAbsence = 'away, and members of 0.5.0 wait for it: start or remove it, or upgrade them too'

export class Baseline implements MemberPart, BaselineStatus {
  /** The error for the requests of applications; undefined while the gate is open. */
  refusal: NitroError | undefined
  private readonly options: BaselineOptions
  private readonly baseline: ProgramSet
  /** Times are counted in ticks, because a process that was blocked has not answered the dials of its peers either. */
  private heldMs = 0
  private absentMs = new Map<number, number>()
  private moveLeadershipAtMs = patienceMs

  constructor(options: BaselineOptions) {
    this.options = options
    this.baseline = { programs: [], flags: baselineFlags(options.settings.consensus) }
    if (this.mustHold) this.refusal = new NitroError('Unavailable', waitingForFlags)
  }

  get isHolding(): boolean {
    return this.refusal !== undefined
  }

  /** Names the members that keep the gate closed, and the upgrade step; undefined if none does. */
  get obstacle(): string | undefined {
    return this.refusal?.message === waitingForFlags ? undefined : this.refusal?.message
  }

  /** Whether the gate has been closed for so long that clients should try another member. */
  get isOverdue(): boolean {
    return this.heldMs >= patienceMs && this.others.length > 0
  }

  assumedOffer(id: number): ProgramSet | undefined {
    const { autopilot, machine } = this.options.memberStatus
    // Discovered replicas give a lost founder up, and then begin with all flags and programs.
    if (autopilot?.isActive === true && machine?.isNewCluster === true) return undefined
    const isAbsent = (this.absentMs.get(id) ?? 0) >= absenceMs && !this.isRunning(id)
    return isAbsent ? this.baseline : undefined
  }

  applied(): void {
    if (this.isHolding) this.review()
  }

  /** A state from a peer may be older than the one that it replaces. */
  stateReplaced(): void {
    this.review()
  }

  nextTickMs(nowMs: number): number {
    return this.isHolding ? nowMs : Infinity
  }

  tick(): void {
    if (this.isHolding) this.review()
    if (!this.isHolding || this.options.memberStatus.halted) return
    const { changed, ordering, settings } = this.options
    const wasOverdue = this.isOverdue
    this.heldMs += settings.timing.tickMs
    if (this.isOverdue && !wasOverdue) changed()
    this.countAbsences()
    this.explain()
    if (!ordering.isBft) this.dealWithLeader()
  }

  /** A test plays an old release with a member that does not offer the baseline. Such a member has no gate. */
  private get mustHold(): boolean {
    const { memberStatus, settings } = this.options
    return this.isIn(settings.flags ?? []) && !this.isIn(memberStatus.machine?.activation.active.flags ?? [])
  }

  private isIn(flags: readonly number[]): boolean {
    return this.baseline.flags.every((flag) => flags.includes(flag))
  }

  private review(): void {
    if (this.mustHold === this.isHolding) return
    this.refusal = this.isHolding ? undefined : new NitroError('Unavailable', waitingForFlags)
    this.heldMs = 0
    this.moveLeadershipAtMs = patienceMs
    this.absentMs.clear()
    this.options.changed()
  }

  private get others(): readonly Member[] {
    const { configuration, selfId } = this.options.memberStatus
    return configuration.members.filter((member) => member.id !== selfId && isClaimed(member))
  }

  private isRunning(id: number): boolean {
    const { peers } = this.options
    return peers.hasSession(id) || peers.isTooOld(id)
  }

  /** The linked members that do not offer a flag. */
  private lacking(flag: number): readonly Member[] {
    return this.others.filter(({ id }) => {
      const hello = this.options.peers.helloOf(id)
      return hello !== undefined && !offerOf(hello).flags.includes(flag)
    })
  }

  private countAbsences(): void {
    const { catchUp, memberStatus, ordering, settings } = this.options
    // A member that replays its log may have an outdated member table, and one without a quorum may be cut off itself.
    const absent =
      catchUp.wasDone && memberStatus.leaderId !== 0 ? this.others.filter(({ id }) => !this.isRunning(id)) : []
    this.absentMs = new Map(absent.map(({ id }) => [id, (this.absentMs.get(id) ?? 0) + settings.timing.tickMs]))
    if (absent.length > 0) ordering.wake()
  }

  private explain(): void {
    const { ordering, peers, ports } = this.options
    const by = (members: readonly Member[], why: string): readonly string[] =>
      members.length === 0 ? [] : [`they are held back by ${members.map(({ name }) => name).join(', ')} (${why})`]
    const tooOld = this.others.filter(({ id }) => peers.isTooOld(id))
    const hasOlderVoters = ordering.isBft && this.lacking(flagNumbers.safeDefaults).length > 0
    const awaited = hasOlderVoters ? this.others.filter(({ id }) => this.assumedOffer(id) !== undefined) : []
    const obstacles = [
      ...by(tooOld, stepForOldRelease),
      ...by(this.lacking(lastBaselineFlag), stepForLimit),
      ...by(awaited, stepForAbsence),
    ]
    const reason = [waitingForFlags, ...obstacles].join('; ')
    if (reason === this.refusal?.message) return
    this.refusal = new NitroError('Unavailable', reason)
    if (obstacles.length > 0) ports.logger.warn({ reason }, 'this member serves no applications')
  }

  private dealWithLeader(): void {
    const { memberStatus, peers } = this.options
    const { configuration, leaderId, selfId } = memberStatus
    const isLeaderOlder = this.lacking(flagNumbers.safeDefaults).some(({ id }) => id === leaderId)
    if (isLeaderOlder) {
      const need = encodeReport({ flag: lastBaselineFlag, ranMs: 0, isNeeded: true })
      peers.send(leaderId, 'control', memberFrames.upgrade, need)
    }
    if (this.heldMs < this.moveLeadershipAtMs) return
    const { voters } = configuration.confState
    const holders = this.lacking(lastBaselineFlag)
    // Clients follow the leader, and a member that holds the flags back serves them.
    if (memberStatus.isLeader) this.moveLeadership(holders.find(({ id }) => voters.includes(id))?.id)
    else if (isLeaderOlder && holders.length === 0 && voters.includes(selfId) && this.hasAbsentMembers)
      this.moveLeadership(selfId)
  }

  private get hasAbsentMembers(): boolean {
    const unlinked = this.others.filter(({ id }) => !this.options.peers.linked(id))
    return unlinked.length > 0 && unlinked.every(({ id }) => this.assumedOffer(id) !== undefined)
  }

  private moveLeadership(to: number | undefined): void {
    if (to === undefined) return
    this.moveLeadershipAtMs = this.heldMs + moveLeadershipEveryMs
    this.options.ordering.askToLead?.(to)
  }
}
