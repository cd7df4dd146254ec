/**
 * Tracks whether a BFT member is connected to a quorum, itself included. While it is, it appears as the leader to the
 * rest of the node, because it submits its clients' commands itself.
 */
import { quorumOf } from '../../../consensus/simplex/index.ts'
import type { QuorumStatus } from '../../api/index.ts'
import type { OrderingStatus } from '../commands/ordering.ts'
import { LagTimer } from '../health/stalls.ts'
import { memberById } from '../members/configuration.ts'
import type { Configuration } from '../members/configuration.ts'
import type { MembershipView } from '../members/membership.ts'
import type { Peers } from '../members/peers.ts'

export interface QuorumMonitorOptions {
  readonly selfId: number
  readonly peers: Peers
  readonly timing: { readonly tickMs: number; readonly electionTicks: number }
  readonly configuration: () => Configuration
  /** The present view. */
  readonly view: () => number
  readonly changed: (status: OrderingStatus) => void
}

export class QuorumMonitor {
  /** This member's id while it reaches a quorum, else 0. */
  leader = 0
  private readonly options: QuorumMonitorOptions
  private readonly nextCommit = new LagTimer()

  constructor(options: QuorumMonitorOptions) {
    this.options = options
  }

  private connected(id: number): boolean {
    return id === this.options.selfId || this.options.peers.connected(id)
  }

  count(): QuorumStatus {
    const { voters } = this.options.configuration().confState
    const connected = voters.filter((id) => this.connected(id)).length
    return { members: voters.length, needed: quorumOf(voters.length), connected }
  }

  /** Recounts the connected voters, and reports a change of status. */
  update(): void {
    const { changed, selfId } = this.options
    const { connected, needed } = this.count()
    const leader = connected >= needed ? selfId : 0
    if (leader === this.leader) return
    this.leader = leader
    changed(this.status())
  }

  /** Called once a tick. */
  sample(commitIndex: number, isWorkPending: boolean): void {
    this.nextCommit.sample(commitIndex, commitIndex + Number(isWorkPending), this.options.timing.tickMs)
  }

  /** Whether work has waited for longer than the turns of faulty members explain. A connected member may refuse to vote. */
  get isStalled(): boolean {
    const { electionTicks, tickMs } = this.options.timing
    return this.nextCommit.waitedMs >= 1_000 + 4 * electionTicks * tickMs
  }

  status(): OrderingStatus {
    return { role: this.leader === 0 ? 'candidate' : 'leader', leaderId: this.leader, term: this.options.view() }
  }

  /** Returns the current `MembershipView`. */
  viewAt(lastIndex: number): MembershipView {
    const configuration = this.options.configuration()
    return {
      configuration,
      lastIndex,
      selfId: this.options.selfId,
      progress: () => undefined,
      connected: (id) => this.connected(id),
      keysOf: (id) => memberById(configuration, id)?.keys,
      hasSecret: () => true,
    }
  }
}
