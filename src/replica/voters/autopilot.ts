/**
 * A discovered replica's part in keeping the voters: it reports its status, runs the leader's steps while it leads, and
 * follows the leader's word on when it is first ready and when it may stop. See `docs/internals/voters.md`.
 */
import { memberFrames } from '../../../base/index.ts'
import { pause } from '../../waiting/index.ts'
import { memberRole } from '../members/configuration.ts'
import type { AutopilotStatus } from '../members/member-status.ts'
import type { FrameHandlers, MemberPart } from '../part/member-part.ts'
import { LeaderSteps } from './leader-steps.ts'
import type { AutopilotOptions } from './options.ts'
import { Majority } from './majority.ts'
import { StatusExchange } from './status-exchange.ts'
import type { LeaderStatus, ReplicaStatus, ShippingStatus } from './status-frame.ts'

/** Leaves time to flush within the ten seconds that Docker allows by default. */
const leaveMsMax = 7_000
/** Dealing the key of draws is slow on a busy machine, so a holder uses most of the 30 seconds that Kubernetes allows by default. */
const holderLeaveMsMax = 25_000
/** Losing that key or the majority is worse than being killed, so a replica on which one depends stays for as long as its platform is likely to let it. */
const neededLeaveMsMax = 110_000
const keepDirectory = 'keep its data directory, and start it again'
const keyAtStake = `the key of draws depends on this replica: ${keepDirectory}`
const majorityAtStake = `the majority depends on this replica, and no successor is ready: ${keepDirectory}`
/** No event tells of a follower that stops answering, or of a new result of discovery. */
const idleReviewMs = 500
const leavePollMs = 10
const logWaitingEveryMs = 5_000
/** The status of a leader that leaves membership to the operator. */
const manualOperation: LeaderStatus = { configuredIndex: 0, waitingFor: '', released: [] }

export class Autopilot implements AutopilotStatus, MemberPart {
  readonly frames: FrameHandlers = {
    [memberFrames.replicaStatus]: (from, payload) => this.exchange.receive(from, payload) ?? this.onPeersChanged?.(),
  }
  readonly majority: Majority
  /** Called when a peer's status has changed, or its link is lost. */
  onPeersChanged: (() => void) | undefined
  /** What this replica's first readiness waits for. Once empty, it stays empty. */
  waitingFor = 'not caught up yet'
  private readonly options: AutopilotOptions
  private readonly member: AutopilotOptions['memberStatus']
  private readonly exchange: StatusExchange
  private steps: LeaderSteps | undefined
  /** Undefined unless this member leads. */
  private leading: LeaderStatus | undefined
  private isLeaving = false
  private awaitsSuccessorUntilMs = -Infinity
  private shipping: ShippingStatus | undefined
  private logWaitingAtMs: number

  constructor(options: AutopilotOptions) {
    this.options = options
    this.member = options.memberStatus
    this.exchange = new StatusExchange(options)
    this.majority = new Majority(options, this.exchange)
    this.logWaitingAtMs = options.ports.clock.monotonicMs() + logWaitingEveryMs
  }

  get isActive(): boolean {
    return this.exchange.linked.every((id) => this.exchange.hasDiscovery(id))
  }

  /** A member's zone; empty if it has none or is not connected. */
  zoneOf(id: number): string {
    return (id === this.member.selfId ? this.options.discovery.options : this.exchange.statusOf(id))?.zone ?? ''
  }

  tick(): void {
    if (this.member.halted) return
    this.lead()
    this.exchange.send(this.ownStatus())
    if (this.waitingFor !== '') this.reviewReadiness()
  }

  nextTickMs(nowMs: number): number {
    return this.waitingFor !== '' || this.isLeaving || this.steps?.isIdle === false ? nowMs : nowMs + idleReviewMs
  }

  heartbeat(peer: number): void {
    this.exchange.repeatFor(peer)
  }

  measure(): void {
    this.options.ports.metrics.set('nitrostate_network_peers_departed', this.departedCount())
  }

  linkChanged(id: number, isUp: boolean): void {
    if (isUp) return
    this.exchange.linkLost(id)
    this.steps?.linkLost(id)
    this.onPeersChanged?.()
  }

  private lead(): void {
    const { ordering } = this.options
    const { isLeader, machine } = this.member
    // A leader knows the configuration only when it has applied an entry of its own term.
    const isInformed = isLeader && machine?.appliedTerm === ordering.term
    if (!isInformed || !this.isActive) this.steps = undefined
    else if (this.steps?.term !== ordering.term)
      this.steps = new LeaderSteps(this.options, this.exchange, () => this.ownStatus())
    this.leading = isInformed ? (this.steps?.advance() ?? manualOperation) : undefined
  }

  private get leaderStatus(): LeaderStatus | undefined {
    const { peers } = this.options
    const { isLeader, leaderId } = this.member
    if (isLeader) return this.leading
    if (peers.linked(leaderId) && !this.exchange.hasDiscovery(leaderId)) return manualOperation
    return this.exchange.statusOf(leaderId)?.leader
  }

  private ownStatus(): ReplicaStatus {
    const { catchUp, discovery, health, stored } = this.options
    const { machine, selfId } = this.member
    return {
      zone: this.zoneOf(selfId),
      voters: discovery.options.voters,
      mayVote: discovery.mayVote(),
      address: discovery.address(),
      isHealthy: health.reason === undefined,
      isCaughtUp: catchUp.isDone && machine !== undefined,
      isLeaving: this.isLeaving,
      awaitsSuccessor: this.options.ports.clock.monotonicMs() < this.awaitsSuccessorUntilMs,
      flushedIndex: Math.min(stored.flusher.durable.index, this.leaderStatus?.configuredIndex ?? 0),
      absences: this.exchange.absences(),
      leader: this.leading,
      shipping: this.shipping,
    }
  }

  // ---- shipping

  /** Tells the peers at once. */
  reportShipping(status: ShippingStatus): void {
    if (this.member.halted || JSON.stringify(status) === JSON.stringify(this.shipping)) return
    this.shipping = status
    this.exchange.send(this.ownStatus())
  }

  /** The reports of the linked peers that have a continuous backup. */
  get peersShipping(): readonly (ShippingStatus & { readonly id: number })[] {
    return this.exchange.linked.flatMap((id) => {
      const shipping = this.exchange.statusOf(id)?.shipping
      return shipping === undefined ? [] : { ...shipping, id }
    })
  }

  // ---- absent members

  /** Counts the learners that are not linked, while a leader is there to remove them. */
  private departedCount(): number {
    const { configuration, leaderId, selfId } = this.member
    if (leaderId === 0 || !this.isActive) return 0
    return configuration.members.filter(
      ({ id }) => id !== selfId && !this.options.peers.linked(id) && memberRole(configuration, id) === 'learner',
    ).length
  }

  mayActivateWithout(id: number): boolean {
    const { peers } = this.options
    const { configuration, machine } = this.member
    if (this.steps?.isGone(id) !== true || peers.linked(id)) return false
    // No successor can join before the first flags are active.
    return memberRole(configuration, id) === 'learner' || machine?.activation.active.flags.length === 0
  }

  hasMissed(id: number, index: number): boolean {
    const { exchange, member } = this
    if (memberRole(member.configuration, id) !== 'learner') return false
    const reports = [exchange.absences(), ...exchange.linked.map((peer) => exchange.statusOf(peer)?.absences ?? [])]
    return reports.every((absences) => absences.some((one) => one.id === id && one.lastIndex < index))
  }

  // ---- starting

  private reviewReadiness(): void {
    const { clock, logger } = this.options.ports
    this.waitingFor = this.obstacle()
    if (this.waitingFor === '' || clock.monotonicMs() < this.logWaitingAtMs) return
    this.logWaitingAtMs = clock.monotonicMs() + logWaitingEveryMs
    logger.info({ reason: this.waitingFor }, 'this replica is not ready yet')
  }

  private obstacle(): string {
    const { catchUp, peers } = this.options
    const { leaderId, machine } = this.member
    const { leaderStatus } = this
    if (leaderId === 0) return 'no leader is known'
    if (leaderStatus === undefined || !catchUp.isDone || (machine?.appliedIndex ?? 0) < leaderStatus.configuredIndex)
      return `not caught up with the leader ${peers.nameOf(leaderId)} yet`
    if (leaderStatus.waitingFor !== '') return leaderStatus.waitingFor
    return this.options.draws.awaitsShare ? 'waiting for a share of the key of draws' : ''
  }

  // ---- stopping

  /**
   * Announces that this replica stops, and waits until the cluster can do without it, or nothing more can be done.
   * Returns false if membership is left to the operator or the deadline has passed, so that it may still lead.
   */
  async leave(): Promise<boolean> {
    const { clock, logger, scheduler } = this.options.ports
    const isHolder = this.options.draws.mayHoldShare(this.member.selfId)
    const startedMs = clock.monotonicMs()
    let limitMs = isHolder ? holderLeaveMsMax : leaveMsMax
    const { archive, dns } = this.options.discovery.options
    // With a list, the successor may need this replica's address. Without automatic restore, the disks are likely to be kept.
    if (dns !== undefined && archive !== undefined) this.awaitsSuccessorUntilMs = startedMs + leaveMsMax
    this.isLeaving = true
    this.options.wakeParts()
    this.tick()
    while (!this.member.halted && this.majority.mayHandOver) {
      const isNeeded = isHolder && this.isKeyAtStake
      if (!isNeeded && this.leaderStatus?.released.includes(this.member.selfId) === true) return true
      if (!this.isActive || this.leaderStatus?.configuredIndex === manualOperation.configuredIndex) return false
      const elapsedMs = clock.monotonicMs() - startedMs
      const { dependsOnSelf, hasSuccessor } = this.majority
      // After the key and the majority are safe, the rest of the handover still gets its usual time.
      if (isNeeded || (dependsOnSelf && hasSuccessor))
        limitMs = Math.min(Math.max(limitMs, elapsedMs + leaveMsMax), neededLeaveMsMax)
      if (elapsedMs >= limitMs) {
        const reason = isNeeded ? keyAtStake : dependsOnSelf ? majorityAtStake : this.obstacle()
        logger.warn({ reason: reason || 'the leader has not confirmed it' }, 'stopping before the handover is complete')
        return false
      }
      await pause(scheduler, leavePollMs)
    }
    return true
  }

  private get isKeyAtStake(): boolean {
    const { draws } = this.options
    const { selfId } = this.member
    return draws.isAtStake((id) => id === selfId || this.exchange.statusOf(id)?.isLeaving === true)
  }
}
