/**
 * Forwards commands from a Raft follower to the leader, and returns their outcomes.
 *
 * Followers send commands, never entries: the leader puts the commands into its own batch. A command is forwarded at
 * most once per attempt, and the receiver never forwards it again, so there are no loops and no silent second
 * execution. The client decides whether to retry, within its session.
 */
import { NitroError } from '../../../base/index.ts'
import type { Scheduler } from '../../../base/index.ts'
import { explainedResult } from '../../../execution/codec.ts'
import type { Answer } from '../../../execution/codec.ts'
import { CommandBatchWriter, forEachCommand, frameKinds } from '../../wire/index.ts'
import type { CommandOwner } from '../../wire/index.ts'
import type { MemberSender } from '../members/peers.ts'

interface ForwardedCommand {
  readonly to: number
  readonly owner: CommandOwner
  readonly tag: number
}

const frameBytesMax = 1 << 20

/** The sending half: on a follower. */
export class Forwarder {
  private readonly send: MemberSender
  private readonly inFlight = new Map<number, ForwardedCommand>()
  private nextTag = 1
  private batch = new CommandBatchWriter()
  private batchTags: number[] = []
  private to = 0

  constructor(send: MemberSender) {
    this.send = send
  }

  /** Commands sent and not yet answered. */
  get pending(): number {
    return this.inFlight.size
  }

  /** Adds a command for the leader `to`. The command leaves with {@link flush}. */
  add(to: number, command: Uint8Array, owner: CommandOwner, tag: number): void {
    if (this.to !== to || this.batch.sizeBytes >= frameBytesMax) this.flush()
    this.to = to
    const own = this.nextTag++
    this.inFlight.set(own, { to, owner, tag })
    this.batchTags.push(own)
    this.batch.add(own, command)
  }

  /** Sends the added commands. Commands that can't be sent fail at once, as not executed: they never left this node. */
  flush(): void {
    if (this.batch.count === 0) return
    const tags = this.batchTags
    this.batchTags = []
    if (this.send(this.to, 'bulk', frameKinds.forward, this.batch.take())) return
    for (const tag of tags) {
      this.fail(tag, new NitroError('NotLeader', 'the leader cannot be reached from this node', { executed: 'no' }))
    }
  }

  /** Takes an answer of the leader: the results of forwarded commands. */
  answered(payload: Uint8Array): void {
    forEachCommand(payload, (tag, bytes, start, end) => {
      const one = this.inFlight.get(tag)
      if (one === undefined) return
      this.inFlight.delete(tag)
      one.owner.completed(one.tag, bytes.slice(start, end))
    })
  }

  /** Fails the commands in flight to a member whose link broke. They may or may not have been executed. */
  lost(to: number): void {
    for (const [tag, one] of this.inFlight) {
      if (one.to !== to) continue
      this.fail(tag, new NitroError('ConnectionClosed', 'the link to the leader broke', { executed: 'maybe' }))
    }
  }

  /**
   * After a leader change, fails the commands in flight to other members with `executed: 'maybe'`. Waiting for the old
   * leader is no option, because it may hang with its link open.
   */
  leaderChanged(leader: number): void {
    for (const [tag, one] of this.inFlight) {
      if (one.to === leader) continue
      this.fail(tag, new NitroError('NotLeader', 'another node leads now', { executed: 'maybe' }))
    }
  }

  /** Fails all forwarded commands when the node stops. */
  failAll(error: NitroError): void {
    for (const tag of [...this.inFlight.keys()]) this.fail(tag, error)
  }

  private fail(tag: number, error: NitroError): void {
    const one = this.inFlight.get(tag)
    if (one === undefined) return
    this.inFlight.delete(tag)
    one.owner.failed(one.tag, error)
  }
}

const fullPauseMs = 10

/**
 * The receiving half on the leader, one per bulk link from a follower: owns the forwarded commands and gathers their results.
 * It ends with the link, because tags are unique only within the process at the other end of that link.
 */
export class ForwardedOwner implements CommandOwner {
  private readonly send: (payload: Uint8Array) => boolean
  private readonly scheduler: Scheduler
  private results = new CommandBatchWriter()
  /** Batches of results that the link had no room for, oldest first. */
  private readonly unsent: Uint8Array[] = []
  private isClosed = false

  constructor(send: (payload: Uint8Array) => boolean, scheduler: Scheduler) {
    this.send = send
    this.scheduler = scheduler
  }

  completed(tag: number, result: Uint8Array): void {
    this.completedWith(tag, result)
  }

  completedWith(tag: number, answer: Answer): void {
    if (this.isClosed) return
    if (this.results.count === 0) this.scheduler.endOfTurn(() => this.flush())
    this.results.addAnswer(tag, answer)
    if (this.results.sizeBytes >= frameBytesMax) this.flush()
  }

  failed(tag: number, error: NitroError): void {
    this.completed(tag, explainedResult(error))
  }

  /**
   * Discards all results after the link has closed. The follower has already failed these commands and forgotten their
   * tags.
   */
  end(): void {
    this.isClosed = true
    this.unsent.length = 0
  }

  private flush(): void {
    if (this.isClosed || this.results.count === 0) return
    this.unsent.push(this.results.take())
    if (this.unsent.length === 1) this.sendUnsent()
  }

  private sendUnsent(): void {
    while (!this.isClosed && this.unsent.length > 0) {
      if (!this.send(this.unsent[0] as Uint8Array)) {
        this.scheduler.after(fullPauseMs, () => this.sendUnsent())
        return
      }
      this.unsent.shift()
    }
  }
}
