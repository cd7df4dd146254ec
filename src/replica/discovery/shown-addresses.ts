/**
 * Chooses the addresses of members that a replica shows to clients. The member table of a copied disk has the original's addresses,
 * and clients of every kind and release dial what they are shown.
 */
import { formatAddress, isWildcard, parseAddress } from '../../../net/index.ts'
import type { Group } from '../group/group.ts'
import { isClaimed } from '../members/configuration.ts'
import type { Member } from '../members/configuration.ts'
import { hasDiscover } from './environment.ts'
import type { Surveyor } from './survey.ts'

/** The member was seen at its address in the table, so this environment has recorded that address and all later ones. */
const inPlace = Symbol('in place')

export class ShownAddresses {
  private readonly group: Group
  private readonly surveyor: Surveyor
  /** Where this process has seen each member, by raft id. */
  private readonly seen = new Map<number, string | typeof inPlace>()

  constructor(group: Group, surveyor: Surveyor) {
    this.group = group
    this.surveyor = surveyor
  }

  /** Call regularly, so that a member that goes down keeps its address. */
  observe(): void {
    const { members } = this.group.configuration
    for (const id of this.seen.keys()) if (!members.some((one) => one.id === id)) this.seen.delete(id)
    for (const member of members) this.note(member)
  }

  /** For an address that may be of another environment, returns a name that never resolves. Clients would throw on an empty one. */
  of(member: Member): string {
    const { id, address } = member
    this.note(member)
    const seenAt = this.seen.get(id)
    if (seenAt === inPlace || !isClaimed(member) || this.surveyor.resolved.includes(address)) return address
    return seenAt ?? formatAddress(`member-${id}.invalid`, parseAddress(address).port)
  }

  private note(member: Member): void {
    if (this.seen.get(member.id) === inPlace) return
    const present = this.presentAddress(member)
    if (present === member.address) this.seen.set(member.id, inPlace)
    else if (present !== '' && !isWildcard(parseAddress(present).host)) this.seen.set(member.id, present)
  }

  /** Empty for a member that is not linked. One without `discover` may be behind a proxy, so its hello does not count. */
  private presentAddress({ id }: Member): string {
    const { peers, selfId } = this.group
    if (id === selfId) return this.surveyor.address
    const hello = peers.helloOf(id)
    if (hello === undefined) return ''
    return hasDiscover(hello) ? hello.address : peers.addressOf(id)
  }
}
