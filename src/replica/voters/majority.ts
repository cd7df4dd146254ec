/** Tells from a replica's links and its peers' statuses whether a majority of the voters stays while replicas stop. */
import type { AutopilotOptions } from './options.ts'
import { mayTakeVote } from './planner.ts'
import type { StatusExchange } from './status-exchange.ts'

export class Majority {
  private readonly options: AutopilotOptions
  private readonly exchange: StatusExchange

  constructor(options: AutopilotOptions, exchange: StatusExchange) {
    this.options = options
    this.exchange = exchange
  }

  /** Whether the connected voters that are not leaving are a majority without this replica. */
  get staysWithoutSelf(): boolean {
    return this.isMadeOf((id) => this.options.peers.connected(id) && !this.isLeaving(id))
  }

  /** Whether this replica votes, and no majority stays without it. */
  get dependsOnSelf(): boolean {
    return this.voters.includes(this.options.memberStatus.selfId) && !this.staysWithoutSelf
  }

  /** Whether no majority is connected, after a voter has stopped in order. */
  get hasLeft(): boolean {
    return !this.isConnected && this.voters.some((id) => this.exchange.hasLeft(id))
  }

  /** Whether a learner can take a vote, or is expected to once it has loaded the state. */
  get hasSuccessor(): boolean {
    const { exchange, voters } = this
    const mayTake = (id: number): boolean => !voters.includes(id) && mayTakeVote(exchange.statusOf(id))
    return exchange.linked.some(mayTake) || exchange.arriving().length > 0
  }

  /** Whether some member stays, and enough voters are connected to change anything. */
  get mayHandOver(): boolean {
    const { exchange } = this
    return this.isConnected && (exchange.linked.some((id) => !this.isLeaving(id)) || exchange.arriving().length > 0)
  }

  private get isConnected(): boolean {
    const { memberStatus, peers } = this.options
    return this.isMadeOf((id) => id === memberStatus.selfId || peers.connected(id))
  }

  /** During a change of voters, the old and the new ones. */
  private get voters(): readonly number[] {
    const { voters, votersOutgoing } = this.options.memberStatus.configuration.confState
    return [...voters, ...votersOutgoing]
  }

  private isLeaving(id: number): boolean {
    return this.exchange.statusOf(id)?.isLeaving === true
  }

  private isMadeOf(counts: (id: number) => boolean): boolean {
    const { voters, votersOutgoing } = this.options.memberStatus.configuration.confState
    const hasMajority = (ids: readonly number[]): boolean => 2 * ids.filter(counts).length > ids.length
    return hasMajority(voters) && (votersOutgoing.length === 0 || hasMajority(votersOutgoing))
  }
}
