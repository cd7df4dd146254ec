/**
 * Remembers which cluster each discovered address belongs to, and decides whether a member that has met another cluster
 * may go on serving. Silence never changes the record of a listed address, so an outage neither stops the larger
 * cluster nor lets the smaller one resume.
 */
import type { Clock } from '../../../base/index.ts'
import { decodeTable } from '../members/address-book.ts'
import type { Greeting } from './greeting.ts'

/** An unlisted replica may be gone for good, so it is forgotten when at least two routine surveys have missed it. */
const unlistedMs = 70_000

export interface Conflict {
  /** Names the clusters, and says how to choose one. */
  readonly message: string
  readonly mayServe: boolean
}

interface Sighting extends Pick<Greeting, 'clusterId'> {
  readonly atMs: number
  /** The addresses in the member table of another cluster. */
  readonly members: readonly string[]
}

/** A listed address that last answered for another cluster, or for none. */
export interface LostAddress extends Omit<Sighting, 'atMs'> {
  readonly address: string
}

export class OtherClusters {
  private readonly clock: Clock
  /** Empty with DNS. */
  private readonly list: readonly string[]
  private readonly ownId: string
  private readonly sightings = new Map<string, Sighting>()

  constructor(clock: Clock, list: readonly string[], ownId: string, lost: readonly LostAddress[]) {
    this.clock = clock
    this.list = list
    this.ownId = ownId
    for (const { address, ...seen } of lost) this.sightings.set(address, { ...seen, atMs: clock.monotonicMs() })
  }

  get lost(): readonly LostAddress[] {
    return this.list.flatMap((address) => {
      const seen = this.sightings.get(address)
      return seen === undefined || seen.clusterId === this.ownId ? [] : { address, ...seen }
    })
  }

  /** Records a greeting, whose sender has proved the join secret. */
  saw(address: string, { clusterId, table }: Greeting): void {
    if (address === '') return
    const members = (clusterId === this.ownId ? undefined : decodeTable(table))?.configuration.members ?? []
    const atMs = this.clock.monotonicMs()
    this.sightings.set(address, { clusterId, atMs, members: members.map((member) => member.address) })
  }

  /** `present` are the addresses of this member and its linked peers, and `members` all those of its member table. */
  review(present: readonly string[], members: readonly string[]): Conflict | undefined {
    const { list, ownId, sightings } = this
    const nowMs = this.clock.monotonicMs()
    for (const [address, { atMs }] of sightings) {
      if (nowMs - atMs > unlistedMs && !list.includes(address)) sightings.delete(address)
    }
    for (const address of present) sightings.set(address, { clusterId: ownId, atMs: nowMs, members: [] })
    const others = [...sightings].filter(([, { clusterId }]) => clusterId !== '' && clusterId !== ownId)
    if (others.length === 0) return undefined
    const claimed = others.flatMap(([, other]) => other.members)
    const own = list.filter((address) => {
      const seen = sightings.get(address)
      return seen === undefined ? members.includes(address) && !claimed.includes(address) : seen.clusterId === ownId
    })
    // A cluster without any listed address gives way, so it need not stop one that has some.
    const needed = others.some(([address]) => list.includes(address)) ? Math.floor(list.length / 2) + 1 : 1
    const mayServe = own.length >= needed
    const places = others.map(([address, { clusterId }]) => `${address} to ${clusterId.slice(0, 8)}`).toSorted()
    const found = `this replica belongs to cluster ${ownId.slice(0, 8)}, but ${places.join(' and ')}`
    // With DNS, the alarm says what becomes of requests.
    if (list.length === 0) return { mayServe: true, message: `${found}. ${choosingAdvice}` }
    const effect = mayServe
      ? 'It goes on serving'
      : `It refuses requests, because its cluster has only ${own.length} of the ${list.length} listed addresses`
    return { mayServe, message: `${found}. ${effect}. ${choosingAdvice}` }
  }
}

export const choosingAdvice: string =
  'Choose the cluster to keep: stop the replicas of the others, move their data directories aside, and start them again. ' +
  'If they are gone for good, take their addresses out of discover. To keep several, give each its own discover and joinSecret'
