/**
 * Decides which members of a gossip mesh to dial. Each member keeps links to three random others, which keeps the mesh
 * connected and its routes short. It also keeps three among the members that run each of its protocols. To heal
 * partitions, it redials the join addresses and the addresses of lost members for as long as they belong to no
 * reachable member.
 */
import { below } from '../../base/index.ts'
import type { Random } from '../../base/index.ts'
import type { MemberRecord, Members } from './members.ts'
import type { Neighbours } from './neighbours.ts'
import type { Routes } from './routes.ts'

const dialedLinks = 3
/**
 * A member with more links than this, typically the one that all join through, is disconnected by neighbours that have
 * enough other links.
 */
const crowdedLinks = 12
const pauseTicksMax = 10
const forgottenTicks = 120

export interface TopologyParts {
  readonly random: Random
  readonly members: Members
  readonly neighbours: Neighbours
  readonly routes: Routes
  readonly join: readonly string[]
  /** Whether to dial all addresses of `join` and no others. */
  readonly dialsJoinOnly: boolean
  dial(address: string): void
  hangUp(id: string): void
}

export class Topology {
  private readonly parts: TopologyParts
  /** The id of the member that last answered at each address of `join`. */
  private readonly met = new Map<string, string>()
  private readonly dialing = new Set<string>()
  private readonly pauses = new Map<string, { readonly ticks: number; readonly until: number }>()
  private ticks = 0
  /** The value of `members.changes` when the links were last found to be balanced. */
  private balancedAt = -1

  constructor(parts: TopologyParts) {
    this.parts = parts
  }

  /** Reports the end of a dial attempt. `id` is the member that answered, or undefined if the attempt failed. */
  dialed(address: string, id: string | undefined): void {
    this.dialing.delete(address)
    if (id !== undefined && this.parts.join.includes(address)) this.met.set(address, id)
    const ticks = id === undefined ? Math.min(pauseTicksMax, 2 * (this.pauses.get(address)?.ticks ?? 1)) : 1
    this.pauses.set(address, { ticks, until: this.ticks + ticks })
  }

  tick(): void {
    const { join, dialsJoinOnly, members, neighbours, routes } = this.parts
    this.ticks++
    for (const [address, { until }] of this.pauses) if (this.ticks > until + forgottenTicks) this.pauses.delete(address)
    for (const address of join) {
      const id = this.met.get(address) ?? ''
      if (!(dialsJoinOnly ? neighbours.all.has(id) : routes.reaches(id))) this.dialSome([address], 1)
    }
    if (dialsJoinOnly) return
    if (this.balancedAt !== members.changes && this.balance()) this.balancedAt = members.changes
    if (this.ticks % 4 === 0 && members.suspicions.size + members.tombstones.size > 0) this.dialSome(this.lost(), 1)
  }

  /** Dials and closes links as needed. Returns true if the links were already balanced. */
  private balance(): boolean {
    const { members, neighbours, routes, random } = this.parts
    const others = [...members.living.values()].filter((record) => record !== members.own)
    const isDialed = ({ id }: MemberRecord): boolean => neighbours.all.get(id)?.isDialed === true
    const isCrowded = ({ links }: MemberRecord): boolean => links.length > crowdedLinks
    const spare = new Set(others.filter((record) => isDialed(record) && isCrowded(record)))
    let isBalanced = true
    const groups = members.own.protocols.map((name) => others.filter(({ protocols }) => protocols.includes(name)))
    for (const group of [...groups, others]) {
      const dialed = group.filter(isDialed)
      const lacking = dialedLinks - dialed.filter((record) => !isCrowded(record)).length
      if (lacking <= 0) continue
      for (const record of dialed) spare.delete(record)
      const free = group.filter(({ id, address }) => address !== '' && !neighbours.all.has(id))
      const roomy = free.filter((record) => !isCrowded(record))
      const [choice, count] = roomy.length > 0 ? [roomy, lacking] : [free, dialedLinks - dialed.length]
      const addresses = choice.map(({ address }) => address)
      this.dialSome(addresses, count - addresses.filter((address) => this.dialing.has(address)).length)
      isBalanced &&= choice.length === 0 || count <= 0
    }
    // Disconnect at random, so that the crowded member does not lose all of its links at once.
    for (const { id } of spare) if (below(random, 4) === 0 && routes.detours(id).length > 0) this.parts.hangUp(id)
    return isBalanced && spare.size === 0
  }

  private lost(): string[] {
    const { members, routes } = this.parts
    const lost = new Set([...members.tombstones.values(), ...members.living.values()].map(({ address }) => address))
    for (const { id, address } of members.living.values()) if (routes.reaches(id)) lost.delete(address)
    lost.delete('')
    return [...lost]
  }

  private dialSome(addresses: readonly string[], count: number): void {
    const isReady = (one: string): boolean => !this.dialing.has(one) && this.ticks >= (this.pauses.get(one)?.until ?? 0)
    const ready = [...new Set(addresses)].filter(isReady)
    for (let left = Math.min(count, ready.length); left > 0; left--) {
      const [address] = ready.splice(below(this.parts.random, ready.length), 1) as [string]
      this.dialing.add(address)
      this.parts.dial(address)
    }
  }
}
