/**
 * Carries out membership and leadership changes in a Raft group: proposes the changes that `membership.ts` plans, waits
 * until they are applied, promotes learners that have caught up, and transfers leadership.
 */
import { NitroError, assert, flagNumbers, latin1, messageOf } from '../../../base/index.ts'
import { asV2, confChangeOf, isLeaveJoint } from '../../../consensus/index.ts'
import type { ConfChangeV2, Entry, RawNode } from '../../../consensus/index.ts'
import { emptyProgramSet, namesOf } from '../../../execution/index.ts'
import type { Machine, ProgramSet } from '../../../execution/index.ts'
import { slownessAtLimit } from '../health/stalls.ts'
import type { ChangeSignal } from '../ports/change-signal.ts'
import {
  changeFits,
  decodeMemberChange,
  encodeConfiguration,
  memberByName,
  nextConfiguration,
} from '../members/configuration.ts'
import type { Configuration } from '../members/configuration.ts'
import { offersOf } from '../members/offers.ts'
import { nextKeys, nextPromotion } from '../members/membership.ts'
import type { MembershipView } from '../members/membership.ts'
import type { Peers } from '../members/peers.ts'
import type { ReplicaPorts, ReplicaTiming } from '../ports/ports.ts'
import type { MemberStatus } from '../members/member-status.ts'

export interface MemberChangesOptions {
  readonly memberStatus: MemberStatus
  readonly core: RawNode
  readonly peers: Peers
  readonly ports: ReplicaPorts
  readonly timing: ReplicaTiming
  /** The member table at the start. */
  readonly configuration: Configuration
  /** A peer's slowness, by its health reports. */
  readonly slownessOf: (id: number) => number
  /** The last index of this member's log. */
  readonly lastIndex: () => number
  /** Calls `run` when everything that was committed before the call is applied here. */
  readonly barrier: (waiter: { deadlineMs: number; run(): void; failed(error: NitroError): void }) => void
  /** Another member table is in force, as of an applied index and its term. */
  readonly configured: (index: number, term: number) => void
  /** Schedules a turn of the driver. */
  readonly wake: () => void
  /** This node's public keys; undefined if it does not offer the flag that enables member keys. */
  readonly keys: () => Uint8Array | undefined
  /** Fires at every change of role, leader, configuration or readiness. */
  readonly signal: ChangeSignal
}

interface ChangeWaiter {
  readonly term: number
  resolve(): void
  reject(error: NitroError): void
}

const promotionTicks = 10

/** Makes the changes of members and leadership that an operator asks for. */
export class MemberChanges {
  /** The member table that this member has applied. */
  configuration: Configuration
  private readonly options: MemberChangesOptions
  private readonly waiters = new Map<number, ChangeWaiter>()
  /** The member table that matches the core's configuration, while the machine is ahead of the core's applied index. */
  private behind: Configuration | undefined
  private ticks = 0
  /** The programs and flags that were in force when links were last reviewed. */
  private active: ProgramSet | undefined
  /** When leadership may be handed over again. */
  private handOverAtMs = 0

  constructor(options: MemberChangesOptions) {
    this.options = options
    this.configuration = options.configuration
    this.active = options.memberStatus.machine?.activation.active
  }

  /** Returns the current state of the group, for planning a membership change. */
  view(): MembershipView {
    const { core, lastIndex, peers, memberStatus } = this.options
    const { selfId } = memberStatus
    const { progress } = core.status()
    return {
      configuration: this.configuration,
      selfId,
      lastIndex: lastIndex(),
      progress: (id) => {
        const one = progress.get(id)
        if (one === undefined) return undefined
        return { match: one.match, replicating: one.state === 'replicate' && one.recentActive }
      },
      connected: (id) => id === selfId || peers.connected(id),
      keysOf: (id) => {
        if (memberStatus.machine?.activation.flagOn(flagNumbers.ground) !== true) return undefined
        return id === selfId ? this.options.keys() : peers.helloOf(id)?.keys
      },
      hasSecret: ({ keys }) => {
        const trust = memberStatus.machine?.trust
        return trust?.authority === undefined || (keys !== undefined && trust.seals.has(latin1(keys)))
      },
    }
  }

  /** The programs and flags that each member supports; undefined while a member is disconnected. */
  offers(): readonly ProgramSet[] | undefined {
    return offersOf(this.configuration, this.options.memberStatus, this.options.peers)
  }

  /** The connected voter that is least slow, and among equals has the longest log, not counting this node. */
  private bestSuccessor(): number | undefined {
    const { core, peers, memberStatus, slownessOf } = this.options
    const { progress } = core.status()
    const candidates = this.configuration.confState.voters
      .filter((id) => id !== memberStatus.selfId && peers.connected(id))
      .map((id) => ({
        id,
        slowness: Math.floor(slownessOf(id) / slownessAtLimit),
        match: progress.get(id)?.match ?? 0,
      }))
      .toSorted((a, b) => a.slowness - b.slowness || b.match - a.match || a.id - b.id)
    return candidates[0]?.id
  }

  /**
   * Makes one change and resolves when the change is in force and no joint configuration is left. Throws `NotLeader`, `Unavailable`
   * without a majority, `MembershipChangePending`, and what `plan` throws.
   *
   * The change is planned after a read barrier. Without it, a leader that was deposed without knowing it, or that has not applied all that
   * the leader before it committed, could refuse for good a member that was admitted long ago.
   */
  async change(plan: (view: MembershipView) => ConfChangeV2 | undefined): Promise<void> {
    const { signal, memberStatus } = this.options
    this.mustLead()
    await this.barrier()
    this.mustLead()
    if (this.pending) {
      throw new NitroError('MembershipChangePending', 'another membership change is still in progress')
    }
    const cc = plan(this.view())
    if (cc === undefined) return
    await this.propose(cc)
    while (this.configuration.confState.votersOutgoing.length > 0 && !memberStatus.halted) await signal.next()
  }

  private mustLead(): void {
    const { isLeader, selfName } = this.options.memberStatus
    if (!isLeader) throw new NitroError('NotLeader', `${selfName} does not lead`)
  }

  /** Resolves when everything that was committed before the call is applied here. Throws `Unavailable`. */
  private barrier(): Promise<void> {
    const { barrier, ports, timing } = this.options
    const deadlineMs = ports.clock.monotonicMs() + 2 * timing.electionTicks * timing.tickMs
    return new Promise((resolve, reject) => barrier({ deadlineMs, run: resolve, failed: reject }))
  }

  private get pending(): boolean {
    return this.waiters.size > 0 || this.configuration.confState.votersOutgoing.length > 0
  }

  private propose(cc: ConfChangeV2): Promise<void> {
    return new Promise((resolve, reject) => {
      const { core, wake } = this.options
      const ref = core.proposeConfChange(cc)
      wake()
      if (ref.refused === '') this.waiters.set(ref.index, { term: ref.term, resolve, reject })
      else reject(new NitroError('MembershipChangePending', ref.refused))
    })
  }

  /** Puts a committed configuration entry in force: in the core, in the member table, in the machine. */
  applyEntry(machine: Machine, entry: Entry): void {
    this.behind = undefined
    this.configuration = this.afterChange(this.configuration, entry)
    machine.applyConfiguration(entry.index, entry.term, encodeConfiguration(this.configuration))
    this.options.configured(entry.index, entry.term)
  }

  /** The entry at `index` was applied: a change that waits for this index is in force, or was overwritten. */
  applied(index: number, term: number): void {
    this.reviewActive()
    const waiter = this.waiters.get(index)
    if (waiter === undefined) return
    this.waiters.delete(index)
    if (waiter.term === term) waiter.resolve()
    else waiter.reject(new NitroError('ProposalDropped', 'another leader overwrote the change', { executed: 'no' }))
  }

  /** Reviews the links when programs or flags were switched: a peer that lacks one of them can't go on with this member. */
  private reviewActive(): void {
    const active = this.options.memberStatus.machine?.activation.active
    if (active === this.active) return
    const { programs, flags } = active ?? emptyProgramSet
    const isNew = namesOf({ programs, flags }).join() !== namesOf(this.active ?? emptyProgramSet).join()
    this.active = active
    this.options.peers.review()
    if (!isNew) return
    const fields = { programs: namesOf({ programs, flags: [] }), flags: flags.join() }
    this.options.ports.logger.info(fields, 'programs and flags in force')
  }

  /** The table after `entry`. If the change fits the table before, the core puts it in force; otherwise the table stays. */
  private afterChange(before: Configuration, entry: Entry): Configuration {
    const cc = confChangeOf(entry)
    assert(cc !== undefined, 'a configuration entry holds a change')
    const v2 = asV2(cc)
    const change = decodeMemberChange(v2.context)
    const removes = v2.changes.filter((step) => step.type === 'removeNode').map((step) => step.nodeId)
    if (!isLeaveJoint(v2) && !changeFits(before, change, removes)) return before
    return nextConfiguration(before, change, this.options.core.applyConfChange(cc))
  }

  /**
   * The core handed out a configuration entry that the machine already contains. After a repair, the core still has to learn of this entry:
   * the core does not know which state the machine got from a peer.
   */
  passed(entry: Entry): void {
    if (this.behind !== undefined) this.behind = this.afterChange(this.behind, entry)
  }

  /**
   * Call after the state was replaced by one at `index`. Pending changes up to there fail with an unknown outcome. A
   * leader's snapshot also moves the core to that index; a repair moves only the machine.
   */
  stateReplaced(index: number, repaired: boolean): void {
    this.behind = repaired ? (this.behind ?? this.configuration) : undefined
    for (const [at, waiter] of this.waiters) {
      if (at > index) continue
      this.waiters.delete(at)
      waiter.reject(new NitroError('Unavailable', 'the outcome was lost in a snapshot', { executed: 'maybe' }))
    }
  }

  /**
   * Called once per tick on the leader. Promotes the next learner that has caught up, or records a member's public
   * keys.
   */
  tick(): void {
    const { autopilot, machine } = this.options.memberStatus
    this.dropOverwritten(machine?.appliedTerm ?? 0)
    this.ticks++
    if (this.ticks % promotionTicks !== 0 || this.pending) return
    const view = this.view()
    const cc = (autopilot?.isActive === true ? undefined : nextPromotion(view)) ?? nextKeys(view)
    if (cc === undefined) return
    this.propose(cc).catch((error: unknown) => {
      this.options.ports.logger.info({ reason: messageOf(error) }, 'membership change postponed')
    })
  }

  /** A change of an earlier term would count as pending until the log reaches its index, which an idle log never does. */
  private dropOverwritten(appliedTerm: number): void {
    for (const [index, { term }] of this.waiters) if (term < appliedTerm) this.applied(index, appliedTerm)
  }

  /** Hands leadership to another member, because this one has no state or is unhealthy. */
  handOver(): void {
    // Rate-limited: if no member has a state, leadership would otherwise circulate as fast as messages travel.
    // A leader takes no commands during an attempt, which lasts up to one election timeout.
    const { core, ports, timing } = this.options
    const nowMs = ports.clock.monotonicMs()
    if (nowMs < this.handOverAtMs) return
    this.handOverAtMs = nowMs + 2 * timing.electionTicks * timing.tickMs
    const best = this.bestSuccessor()
    if (best !== undefined) core.transferLeadership(best)
  }

  /**
   * Hands leadership to `name`, or to the best connected voter; resolves with the new leader's name. Throws `NotLeader`,
   * `MemberUnknown`, `Unavailable` when that member did not take over within two election timeouts.
   */
  async transfer(name: string | undefined): Promise<string> {
    const { core, peers, ports, signal, memberStatus, timing, wake } = this.options
    this.mustLead()
    const to = name === undefined ? this.bestSuccessor() : memberByName(this.configuration, name)?.id
    if (to === undefined) {
      if (name !== undefined) throw new NitroError('MemberUnknown', `no member is called ${name}`)
      throw new NitroError('Unavailable', 'no other voter is connected')
    }
    if (to === memberStatus.selfId) return memberStatus.selfName
    if (!this.configuration.confState.voters.includes(to)) {
      throw new NitroError('InvalidArgument', `${name ?? to} is not a voter`)
    }
    // A flag set by the timer ends the wait, not the clock: the timer may fire a fraction too early by the clock, and fires only once.
    let late = false
    const timer = ports.scheduler.after(2 * timing.electionTicks * timing.tickMs, () => {
      late = true
      signal.fire()
    })
    core.transferLeadership(to)
    wake()
    while (memberStatus.leaderId !== to && !late && !memberStatus.halted) await signal.next()
    timer.cancel()
    if (memberStatus.leaderId === to) return peers.nameOf(to)
    throw new NitroError('Unavailable', `${peers.nameOf(to)} did not take over in time`, { executed: 'maybe' })
  }

  /** Fails all pending changes when the node stops. */
  failAll(error: NitroError): void {
    for (const waiter of this.waiters.values()) waiter.reject(error)
    this.waiters.clear()
  }
}
