/**
 * Moves queued commands into the Raft log. The leader batches them into entries, and a follower forwards them to the
 * leader.
 */
import { ByteWriter, NitroError, isNitroError } from '../../../base/index.ts'
import type { RawNode } from '../../../consensus/index.ts'
import { EntryBuilder, encodeCommand, nextActivation } from '../../../execution/index.ts'
import type { Machine, ProgramSet } from '../../../execution/index.ts'
import { forEachCommand, frameKinds } from '../../wire/index.ts'
import type { CommandOwner } from '../../wire/index.ts'
import { ForwardedOwner, Forwarder } from './forwarder.ts'
import type { Proposals } from '../commands/proposals.ts'
import type { LogWriter } from './log-writer.ts'
import { encodeOffer } from '../members/offers.ts'
import type { Peers } from '../members/peers.ts'
import type { MemberStatus } from '../members/member-status.ts'
import type { LogClock } from './log-clock.ts'
import type { ReplicaPorts } from '../ports/ports.ts'

export interface ProposerOptions {
  readonly memberStatus: MemberStatus
  readonly core: RawNode
  readonly proposals: Proposals
  readonly ports: ReplicaPorts
  readonly logClock: LogClock
  /** Whether nothing may get a stamp yet, because the stamps of the last entry are needed to count the downtime. */
  readonly isHeld: () => boolean
  readonly writer: LogWriter
  readonly peers: Peers
  /** Whether a forwarded command may be proposed now. If not, `Intake` has failed or deferred it. */
  readonly admit: (command: Uint8Array, owner: CommandOwner, tag: number) => boolean
  /** The programs and flags that each member supports; undefined while a member is disconnected. */
  readonly offers: () => readonly ProgramSet[] | undefined
  /** Schedules a turn of the driver. */
  readonly wake: () => void
}

/**
 * The longest that commands wait for a fuller batch, in ms. More arrive after the next commit, which is slow if members
 * are far apart.
 */
const gatherMs = 5

export class Proposer {
  private readonly options: ProposerOptions
  private readonly forwarder: Forwarder
  private readonly builder = new EntryBuilder()
  private readonly followers = new Map<number, ForwardedOwner>()
  private timeEntry = 0
  private activationEntry = 0
  /** When the wait for a fuller batch ends; undefined while there is no such wait. */
  private gatheringUntilMs: number | undefined

  constructor(options: ProposerOptions) {
    this.options = options
    const { peers } = options
    this.forwarder = new Forwarder((to, channel, kind, payload) => peers.send(to, channel, kind, payload))
  }

  /** The number of commands that were forwarded to the leader and have no outcome yet. */
  get forwarding(): number {
    return this.forwarder.pending
  }

  /** Whether this node leads, or has a link to the leader. */
  get reachesLeader(): boolean {
    const { peers, memberStatus } = this.options
    return memberStatus.isLeader || (memberStatus.leaderId !== 0 && peers.connected(memberStatus.leaderId))
  }

  /**
   * Proposes or forwards the queued commands, once per turn before the Ready is taken. While the leader is unreachable
   * they stay queued, as if there were no leader, because usually it has died. Rejected clients would back off, and
   * might retry long after a new leader is elected.
   */
  turn(): void {
    const { proposals, memberStatus } = this.options
    const { leaderId } = memberStatus
    if (memberStatus.isLeader) {
      if (this.options.isHeld()) return
      this.proposeActivation()
      this.proposeWaiting()
      if (memberStatus.machine?.hasOverdueLeases === true) this.proposeTime(memberStatus.machine)
    } else if (proposals.queued > 0 && this.reachesLeader) {
      proposals.drain((command, owner, tag) => this.forwarder.add(leaderId, command, owner, tag))
      this.forwarder.flush()
    }
  }

  /** Makes entries of all waiting commands, once that is worth it. During a durable write, commands gather for the next entry. */
  private proposeWaiting(): void {
    const { core, proposals, writer } = this.options
    if (proposals.queued === 0 || writer.writing || !this.shouldPropose()) return
    while (proposals.queued > 0) {
      this.builder.clear()
      const batch = proposals.fill(this.builder, core.term)
      try {
        proposals.record(core.propose(this.finishEntry()).index, batch)
      } catch (error) {
        if (!isNitroError(error)) throw error
        proposals.refuse(batch, new NitroError('ProposalDropped', error.message, { executed: 'no' }))
      }
    }
  }

  /**
   * Whether to propose now. An entry costs every member a write and a few frames, whether it has ten commands or a
   * thousand. So while fewer commands are queued than in flight, the leader waits for those that clients send after the
   * next responses. Clients then settle into two alternating groups (ADR 0024).
   */
  private shouldPropose(): boolean {
    const { ports, proposals, wake } = this.options
    const { queued, pending } = proposals
    const nowMs = ports.clock.monotonicMs()
    if (2 * queued < pending && nowMs < (this.gatheringUntilMs ?? Infinity)) {
      if (this.gatheringUntilMs === undefined) {
        this.gatheringUntilMs = nowMs + gatherMs
        ports.scheduler.after(gatherMs, wake)
      }
      return false
    }
    this.gatheringUntilMs = undefined
    return true
  }

  private finishEntry(): Uint8Array {
    return this.builder.finish(this.options.logClock.now(), Math.floor(this.options.ports.clock.wallMs()))
  }

  /** Proposes an empty entry to advance log time, when a deadline is due and no such entry is pending. */
  proposeTime(machine: Machine): void {
    const { logClock, ports } = this.options
    if (!machine.needsEntry(logClock.now(), ports.clock.wallMs()) || this.timeEntry > machine.appliedIndex) return
    this.builder.clear()
    try {
      this.timeEntry = this.options.core.propose(this.finishEntry()).index
    } catch (error) {
      if (!isNitroError(error)) throw error
    }
  }

  /** Proposes the programs and flags that every member offers and that are due. Waits for members that can't be asked. */
  private proposeActivation(): void {
    const { offers, memberStatus } = this.options
    const { machine } = memberStatus
    if (machine?.activation.offersMore !== true || this.activationEntry > machine.appliedIndex) return
    const known = offers()
    const changes = known && memberStatus.deferredFlags.due(nextActivation(machine.activation.active, known))
    if (changes === undefined) return
    this.activationEntry = this.proposeOwn('system', 'activate', encodeOffer(changes)) ?? this.activationEntry
  }

  /** Proposes a command that nobody but the leader may bring into the log. Returns the index of its entry; undefined if it was dropped. */
  proposeOwn(program: string, method: string, args: Uint8Array): number | undefined {
    const writer = new ByteWriter(args.length + 16)
    // Users can request a hold too, so the machine checks the caller.
    encodeCommand(writer, { program, method, args, caller: method === 'hold' ? 'owner' : undefined })
    this.builder.clear()
    this.builder.add(writer.take())
    try {
      return this.options.core.propose(this.finishEntry()).index
    } catch (error) {
      if (!isNitroError(error)) throw error
      return undefined
    }
  }

  /** Takes commands that a follower forwarded. Throws `MalformedFrame`. */
  forwarded(from: number, payload: Uint8Array): void {
    const { admit, proposals, memberStatus, wake } = this.options
    const owner = this.ownerFor(from)
    const { isLeader, selfName } = memberStatus
    forEachCommand(payload, (tag, bytes, start, end) => {
      const command = bytes.subarray(start, end)
      if (isLeader) {
        if (admit(command, owner, tag)) proposals.submit(command, owner, tag)
      } else owner.failed(tag, new NitroError('NotLeader', `${selfName} does not lead`, { executed: 'no' }))
    })
    wake()
  }

  private ownerFor(from: number): ForwardedOwner {
    let owner = this.followers.get(from)
    if (owner === undefined) {
      const { peers, ports } = this.options
      const answer = (results: Uint8Array): boolean => peers.send(from, 'bulk', frameKinds.forwardResult, results)
      owner = new ForwardedOwner(answer, ports.scheduler)
      this.followers.set(from, owner)
    }
    return owner
  }

  /** Takes the leader's answer to forwarded commands. Throws `MalformedFrame`. */
  answered(payload: Uint8Array): void {
    this.forwarder.answered(payload)
  }

  leaderChanged(leader: number): void {
    this.forwarder.leaderChanged(leader)
    // The entries that this node proposed in an earlier term may have been truncated.
    this.activationEntry = 0
    this.timeEntry = 0
  }

  /** A follower may notice the loss of the control link first, and forward again over the bulk link. It then waits for these results. */
  linkLost(id: number): void {
    this.forwarder.lost(id)
    if (this.options.peers.hasSession(id, 'bulk')) return
    this.followers.get(id)?.end()
    this.followers.delete(id)
  }

  failAll(error: NitroError): void {
    this.forwarder.failAll(error)
  }
}
