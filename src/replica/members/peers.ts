/** Addresses a member's peers by raft id. Links are keyed by name, and the address book maps between the two. */
import type { Hello } from '../../../net/index.ts'
import { frameKinds } from '../../wire/index.ts'
import { memberById, memberByName } from './configuration.ts'
import type { IndexedTable, AddressBook } from './address-book.ts'
import type { Links, PeerChannel } from './links.ts'

/** Sends a frame to a member; false when the link is down or full. */
export type MemberSender = (to: number, channel: PeerChannel, kind: number, payload: Uint8Array) => boolean

export class Peers {
  /** Set while this member is suspended for lack of room. It then exchanges no consensus messages. */
  isWithdrawn = false
  /** Runs before {@link send}, which carries the answers to forwarded commands. */
  beforeSend: (() => void) | undefined
  private readonly suspended = new Set<number>()
  private readonly links: Links
  private readonly addressBook: AddressBook

  constructor(links: Links, addressBook: AddressBook) {
    this.links = links
    this.addressBook = addressBook
  }

  /** Returns a member's name, even while a pending change removes it; empty for an unknown id. */
  nameOf(id: number): string {
    return memberById(this.addressBook.configuration, id)?.name ?? ''
  }

  /** Raft id of a member; undefined for an unknown name. */
  idOf(name: string): number | undefined {
    return memberByName(this.addressBook.configuration, name)?.id
  }

  /** Where a member is reached, even if the member table does not have that address yet; empty for an unknown id. */
  addressOf(id: number): string {
    const member = memberById(this.addressBook.configuration, id)
    return member === undefined ? '' : this.addressBook.addressOf(member) || member.address
  }

  /** Whether a peer can be counted on: it is linked, and not suspended. */
  connected(id: number): boolean {
    return this.linked(id) && !this.suspended.has(id)
  }

  setSuspended(id: number, isSuspended: boolean): void {
    if (isSuspended) this.suspended.add(id)
    else this.suspended.delete(id)
  }

  /** Whether this member sends and takes messages of a kind. */
  exchanges(kind: number): boolean {
    return !this.isWithdrawn || (kind !== frameKinds.raft && kind !== frameKinds.bft)
  }

  /** Whether both links of a peer are up. */
  linked(id: number): boolean {
    return this.links.connected(this.nameOf(id))
  }

  /** Whether at least one link of a peer is up, or that of this channel. */
  hasSession(id: number, channel?: PeerChannel): boolean {
    return this.links.hasSession(this.nameOf(id), channel)
  }

  /** Whether a peer was lately refused because its release is too old. It is not linked, but it is not absent either. */
  isTooOld(id: number): boolean {
    return this.links.isTooOld(this.nameOf(id))
  }

  /** The hello of a peer, while both links to the peer are up. */
  helloOf(id: number): Hello | undefined {
    return this.links.helloOf(this.nameOf(id))
  }

  /** Sends one message at once; false when there is no link or its queue is full. */
  send(to: number, channel: PeerChannel, kind: number, payload: Uint8Array): boolean {
    this.beforeSend?.()
    return this.exchanges(kind) && this.links.send(this.nameOf(to), channel, kind, payload)
  }

  /** As `send`, for a payload given in pieces. */
  sendParts(to: number, channel: PeerChannel, kind: number, parts: readonly Uint8Array[]): boolean {
    return this.exchanges(kind) && this.links.sendParts(this.nameOf(to), channel, kind, parts)
  }

  /** Bytes waiting towards a peer on one channel. */
  bufferedBytes(to: number, channel: PeerChannel): number {
    return this.links.bufferedBytes(this.nameOf(to), channel)
  }

  /** Adopts a verified member table if it is newer. */
  adoptTable(table: IndexedTable): void {
    if (this.addressBook.adoptIfNewer(table)) this.relink()
  }

  /** Updates the links after the address book changed. */
  relink(): void {
    const { members } = this.addressBook.configuration
    this.links.setPeers(members.map((member) => ({ name: member.name, address: this.addressBook.addressOf(member) })))
    this.links.review()
  }

  /** Validates all peers again, after the requirements on them changed. */
  review(): void {
    this.links.review()
  }
}
