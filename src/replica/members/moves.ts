/**
 * Follows members without `discover` to new addresses, which takes no majority.
 *
 * A member *has moved* if `peers` names the address at which it runs, and the member table has another one. That does not
 * count if the table has had this address during the member's last run there: then `member update` is newer than `peers`.
 *
 * 1. A member that has moved dials the others where `peers` says, and never at the addresses that this replaces. So a copy
 *    of a whole cluster leaves the original alone. Every other member ignores `peers`.
 * 2. It announces its address in its hellos. That becomes a hint in the address books of the others, as with discovery.
 * 3. A Raft leader records the announced addresses in the member table. On BFT the operator signs them.
 *
 * A hint ends when the table gives its member another address, or when the member answers with the address of the table.
 */
import { capabilities, messageOf } from '../../../base/index.ts'
import type { ConfChangeV2 } from '../../../consensus/index.ts'
import { isWildcard, parseAddress } from '../../../net/index.ts'
import type { Hello } from '../../../net/index.ts'
import { type NextStep, TaskLoop } from '../../waiting/index.ts'
import type { ReplicaOptions } from '../ports/options.ts'
import type { ReplicaPorts } from '../ports/ports.ts'
import type { AddressBook } from './address-book.ts'
import { memberById, memberByName } from './configuration.ts'
import type { Founder, Member } from './configuration.ts'
import { planAddress } from './membership.ts'
import type { MembershipView } from './membership.ts'
import { adviceOnMoves } from './move-advice.ts'
import type { MoveFile } from './move-file.ts'
import type { Peers } from './peers.ts'

/** The running member, as far as moves concern it. */
export interface MovingMember {
  readonly selfId: number
  readonly isLeader: boolean
  readonly leaderId: number
  readonly halted: boolean
  readonly peers: Peers
  readonly ordering: {
    readonly operators?: readonly unknown[]
    change(plan: (view: MembershipView) => ConfChangeV2 | undefined): Promise<void>
  }
}

export interface MovesOptions {
  readonly settings: Pick<ReplicaOptions, 'address' | 'consensus' | 'hasPeers' | 'name' | 'peers'>
  readonly ports: Pick<ReplicaPorts, 'logger' | 'scheduler'>
  readonly member: MovingMember
  readonly addressBook: AddressBook
  readonly file: MoveFile
  /** Undefined if this member has joined. */
  readonly founders: readonly Founder[] | undefined
}

interface Move {
  /** The member's address in the table when the move became known. */
  readonly from: string
  readonly to: string
  /** Whether the member itself has said so. An entry of `peers` may be mistyped. */
  readonly isAnnounced: boolean
}

const stepMs = 250
/** Advice is logged when it has held for this many steps, so that a move that is going well needs none. */
const adviceSteps = 24

export class Moves {
  private readonly options: MovesOptions
  /** The moves that the member table lacks, by raft id. */
  private readonly pending = new Map<number, Move>()
  private readonly loop: TaskLoop
  /** Whether `peers` names this member's address, so that it describes the place where this member runs. */
  private readonly isListed: boolean
  private lastAdvice = ''
  private sameAdviceSteps = 0

  /** Call before the member dials its peers. */
  constructor(options: MovesOptions) {
    this.options = options
    this.loop = new TaskLoop(options.ports.scheduler, { firstWait: { ms: stepMs }, step: () => this.step() })
    const { addressBook, file, member, settings } = options
    const { address, name, peers } = settings
    this.isListed = settings.hasPeers === true && peers[name] === address && isDialable(address)
    const { self } = this
    if (this.isListed && self !== undefined && self.address !== address && this.settledAt !== address) {
      const others = addressBook.configuration.members.filter((one) => one !== self && this.listedElsewhere(one))
      file.save({ settledAt: this.settledAt, replaced: new Map(others.map((one) => [one.id, one.address])) })
      this.follow(self, address, true)
      options.ports.logger.info({ from: self.address, address }, 'this member has moved, and looks for its peers')
    }
    for (const one of addressBook.configuration.members) {
      const listed = this.isListed && one.id !== member.selfId ? this.listedElsewhere(one) : undefined
      if (listed !== undefined && file.record?.replaced.get(one.id) === one.address) this.follow(one, listed, false)
    }
    if (settings.hasPeers && self?.address !== peers[name]) this.loop.start()
    this.review()
  }

  /**
   * Whether hellos say that this member's address counts before the peer's table. BFT members take no tables from each
   * other, so they also vouch for an address that their own table has.
   */
  get announcesAddress(): boolean {
    const { member, settings } = this.options
    return this.pending.has(member.selfId) || (settings.consensus === 'bft' && this.self?.address === settings.address)
  }

  private get self(): Member | undefined {
    return memberById(this.options.addressBook.configuration, this.options.member.selfId)
  }

  private get settledAt(): string {
    const { file, founders, settings } = this.options
    return file.record?.settledAt ?? founders?.find(({ name }) => name === settings.name)?.address ?? ''
  }

  private listedElsewhere({ name, address }: Member): string | undefined {
    const { peers } = this.options.settings
    return Object.hasOwn(peers, name) && peers[name] !== address ? peers[name] : undefined
  }

  private follow(member: Member, to: string, isAnnounced: boolean): void {
    this.pending.set(member.id, { from: member.address, to, isAnnounced })
    this.options.addressBook.setHint(member, to)
    this.loop.start()
  }

  private forget(id: number): void {
    this.pending.delete(id)
    this.options.addressBook.clearHint(id)
  }

  /** Whether a hello may change where its sender is dialed. Most do not, and so need no proof of their address. */
  isNews({ name, address }: Hello): boolean {
    const peer = memberByName(this.options.addressBook.configuration, name)
    return peer !== undefined && (peer.address !== address || this.pending.has(peer.id))
  }

  /** Takes the address from the hello of a peer that has proved who it is. */
  heard(hello: Hello): void {
    const { addressBook, member } = this.options
    const peer = memberByName(addressBook.configuration, hello.name)
    if (peer === undefined || member.halted || !isDialable(hello.address)) return
    const before = addressBook.addressOf(peer)
    if (hello.address === peer.address) this.forget(peer.id)
    else if (hello.capabilities?.includes(capabilities.announcesAddress) === true)
      this.follow(peer, hello.address, true)
    if (addressBook.addressOf(peer) !== before) member.peers.relink()
  }

  /** Call when the member table may have changed. */
  review(): void {
    const { addressBook, file, member, settings } = this.options
    if (member.halted) return
    const ended = [...this.pending].filter(([id, { from, to }]) => {
      const address = memberById(addressBook.configuration, id)?.address
      return id === member.selfId ? address === to : address !== from
    })
    for (const [id] of ended) this.forget(id)
    if (ended.length > 0) member.peers.relink()
    const { settledAt } = this
    if (this.self?.address !== settings.address || settledAt === settings.address) return
    // A member that has joined needs the file only once it is given `peers`.
    if (settledAt === '' && !settings.hasPeers) return
    file.save({ settledAt: settings.address, replaced: file.record?.replaced ?? new Map() })
  }

  /** Records moves and gives advice, for as long as there is something to record or to say. */
  private async step(): Promise<NextStep> {
    await this.recordOne()
    const advice = this.advice()
    this.sameAdviceSteps = advice === this.lastAdvice ? this.sameAdviceSteps + 1 : 0
    this.lastAdvice = advice
    if (advice !== '' && this.sameAdviceSteps === adviceSteps) this.options.ports.logger.warn({}, advice)
    return advice === '' && this.pending.size === 0 ? 'done' : { ms: stepMs }
  }

  private async recordOne(): Promise<void> {
    const { member, ports, settings } = this.options
    const [due] = [...this.pending].filter(([, { isAnnounced }]) => isAnnounced)
    if (due === undefined || settings.consensus === 'bft' || !member.isLeader) return
    const [id, move] = due
    const name = member.peers.nameOf(id)
    try {
      // The operator may have changed the member while the change waited for its turn.
      await member.ordering.change((view) =>
        this.pending.get(id) === move ? planAddress(view, name, move.to) : undefined,
      )
      if (memberById(this.options.addressBook.configuration, id)?.address === move.to)
        ports.logger.info({ member: name, address: move.to }, 'recorded the new address of a member')
    } catch (error) {
      ports.logger.debug({ member: name, reason: messageOf(error) }, 'the new address was not recorded yet')
    }
  }

  private advice(): string {
    const { addressBook, member, settings } = this.options
    const { members } = addressBook.configuration
    return adviceOnMoves({
      settings,
      knownAs: this.self?.address ?? settings.address,
      hasMoved: this.pending.has(member.selfId),
      hasQuorum: member.leaderId !== 0,
      hasOperator: (member.ordering.operators ?? []).length > 0,
      moves: members.flatMap(({ id, name }) => {
        const address = this.pending.get(id)?.to
        return address === undefined ? [] : [{ name, address }]
      }),
      missing: members
        .filter(({ id }) => id !== member.selfId && !member.peers.linked(id))
        .map((one) => ({ name: one.name, address: addressBook.addressOf(one) })),
    })
  }

  stop(): void {
    this.loop.stop()
  }
}

/** An announced address comes from a peer, and may appear in a command that the log recommends. */
function isDialable(address: string): boolean {
  try {
    return !isWildcard(parseAddress(address).host)
  } catch {
    return false
  }
}
