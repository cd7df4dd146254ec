/** Gathers the facts on which a leader plans. It lasts for one term, so a new leader restarts all timers. */
import type { ConfState } from '../../../consensus/index.ts'
import type { Member } from '../members/configuration.ts'
import { promotionBlocker } from '../members/membership.ts'
import type { MembershipView } from '../members/membership.ts'
import type { AutopilotOptions } from './options.ts'
import { isHealthy } from './planner.ts'
import type { ClusterFacts, MemberFacts } from './planner.ts'
import type { StatusExchange } from './status-exchange.ts'
import type { ReplicaStatus } from './status-frame.ts'

/** Dealings that keep failing must not delay every start and stop. */
const dealingMsMax = 30_000

export class LeaderView {
  /** An index at which the present voters were in force. */
  configuredIndex = 0
  /** The leaving members that were told that they may stop, while their links last. */
  readonly released: Set<number> = new Set()
  private readonly options: AutopilotOptions
  private readonly exchange: StatusExchange
  private voters = ''
  /** Since when each condition has held, as of this observation and of the one before. */
  private sinceMs = new Map<string, number>()
  private earlierSinceMs = new Map<string, number>()

  constructor(options: AutopilotOptions, exchange: StatusExchange) {
    this.options = options
    this.exchange = exchange
  }

  observe(own: ReplicaStatus): ClusterFacts {
    const { discovery, draws, memberStatus, ordering } = this.options
    const view = ordering.view()
    this.earlierSinceMs = this.sinceMs
    this.sinceMs = new Map()
    this.noteVoters(view.configuration.confState)
    const members = view.configuration.members.map((one) => this.factsOf(one, view, own))
    const isSteady = members.every((one) => !one.isVoter || isHealthy(one))
    return {
      leaderId: memberStatus.selfId,
      members,
      steadyMs: this.durationMs(`steady ${this.voters}`, isSteady) ?? 0,
      isDealing: (this.durationMs(`dealing ${this.voters}`, draws.isDealing) ?? Infinity) < dealingMsMax,
      removeAfterMs: discovery.options.removeAfterMs,
    }
  }

  private noteVoters({ voters, votersOutgoing }: ConfState): void {
    const present = `${voters.join()} ${votersOutgoing.join()}`
    if (present !== this.voters) this.configuredIndex = this.options.memberStatus.machine?.appliedIndex ?? 0
    this.voters = present
  }

  private factsOf(one: Member, view: MembershipView, own: ReplicaStatus): MemberFacts {
    const { draws, health, memberStatus, peers, stored } = this.options
    const { id, name, address } = one
    const isSelf = id === memberStatus.selfId
    const status = isSelf ? own : this.exchange.statusOf(id)
    const follows = isSelf || (view.connected(id) && view.progress(id)?.replicating === true)
    const silentMs = this.durationMs(`silent ${id}`, !follows)
    // Raft forgets once per election timeout which members have answered, until their next answer.
    const isAnswerDue = view.connected(id) && (silentMs ?? 0) < health.stallMs / 2
    return {
      id,
      name,
      address,
      status,
      isVoter: view.configuration.confState.voters.includes(id),
      // If a member that is too old were removed, it would set its data aside.
      absentMs: this.durationMs(`absent ${id}`, !isSelf && !peers.linked(id) && !peers.isTooOld(id)),
      silentMs: isAnswerDue ? undefined : silentMs,
      isArriving: this.exchange.arriving().includes(id),
      hasLeft: this.released.has(id) || this.exchange.hasLeft(id),
      isPromotable: promotionBlocker(view, one) === undefined,
      hasFlushed: (isSelf ? stored.flusher.durable.index : (status?.flushedIndex ?? 0)) >= this.configuredIndex,
      holdsShare: draws.mayHoldShare(id),
    }
  }

  /** For how long a condition has held at every observation; undefined if it does not hold. */
  private durationMs(condition: string, holds: boolean): number | undefined {
    if (!holds) return undefined
    const nowMs = this.options.ports.clock.monotonicMs()
    const sinceMs = this.earlierSinceMs.get(condition) ?? nowMs
    this.sinceMs.set(condition, sinceMs)
    return nowMs - sinceMs
  }
}
