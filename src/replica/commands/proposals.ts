/**
 * Queues submitted commands, batches them into log entries, and tracks each until its outcome is known.
 *
 * There is one queue per owner (a connection, the local engine, a follower that forwards). Queues are served
 * round-robin, so that one busy connection can't starve the rest. Each contributes a run of consecutive commands, so
 * that one owner's results can be sent together while later commands still execute.
 *
 * A batch of commands becomes one entry, and its owners are recorded under (index, term). If an entry of the same term
 * is applied at that index, the commands ran. If an entry of a later term is applied there or before, they were
 * overwritten and will never run. Losing leadership alone decides nothing.
 */
import { NitroError } from '../../../base/index.ts'
import type { EntryBuilder } from '../../../execution/index.ts'
import type { CommandOwner } from '../../wire/index.ts'

/** The waiting commands of an owner, from `at` on. */
interface OwnerQueue {
  readonly owner: CommandOwner
  readonly commands: Uint8Array[]
  readonly tags: number[]
  at: number
}

/** The owners of one entry's commands, by position. */
export interface ProposedBatch {
  readonly term: number
  readonly owners: readonly CommandOwner[]
  readonly tags: readonly number[]
}

/** Waiting and proposed commands of one node. */
export class Proposals {
  /**
   * The queue of each owner, kept for as long as the owner lives. In V8, a `Map` whose keys come and go all the time becomes a chain of
   * tables, each linked to the next. One table in old memory then keeps all later tables alive, with their commands and frames.
   */
  private readonly queues = new WeakMap<CommandOwner, OwnerQueue>()
  /** The non-empty queues in round-robin order, from `rotationAt` on. */
  private rotation: OwnerQueue[] = []
  private rotationAt = 0
  /** Caches the queue that was used last, because one frame often carries many commands of one owner. */
  private latest: OwnerQueue | undefined
  /**
   * Batches by index. An index has several when this node led, was deposed and leads again: the older batch was displaced here, but
   * another node may still hold that batch and make it win. Only the entry that is applied in the end decides between them.
   */
  private readonly proposed = new Map<number, ProposedBatch[]>()
  private readonly pendingMax: number
  private readonly runCommands: number
  /** The term of the newest entry that was applied. */
  private appliedTerm = 0
  /** Commands waiting or proposed. */
  pending = 0
  /** Commands waiting. */
  queued = 0
  /** Commands that ended here without an outcome from the machine. */
  failed = 0

  /** `runCommands`: how many commands of one owner are taken in a row. */
  constructor(pendingMax: number, runCommands = 64) {
    this.pendingMax = pendingMax
    this.runCommands = runCommands
  }

  /** Queues a command. `owner` gets its outcome exactly once. The bytes must not change. */
  submit(command: Uint8Array, owner: CommandOwner, tag: number): void {
    if (this.pending >= this.pendingMax) {
      owner.failed(tag, new NitroError('Overloaded', `${this.pending} commands are already waiting`))
      return
    }
    const queue = this.latest?.owner === owner ? this.latest : this.queueOf(owner)
    if (queue.commands.length === 0) this.rotation.push(queue)
    queue.commands.push(command)
    queue.tags.push(tag)
    this.pending++
    this.queued++
  }

  /** Queues a member's own command before all others, even if the node is overloaded. */
  submitFirst(command: Uint8Array, owner: CommandOwner): void {
    this.rotation.splice(this.rotationAt, 0, { owner, commands: [command], tags: [0], at: 0 })
    this.pending++
    this.queued++
  }

  /** Counts a command that bypasses the queues and gets an entry of its own. */
  single(owner: CommandOwner): ProposedBatch {
    this.pending++
    return { term: 0, owners: [owner], tags: [0] }
  }

  private queueOf(owner: CommandOwner): OwnerQueue {
    let queue = this.queues.get(owner)
    if (queue === undefined) {
      queue = { owner, commands: [], tags: [], at: 0 }
      this.queues.set(owner, queue)
    }
    this.latest = queue
    return queue
  }

  /** Whether commands wait, or are proposed above this index. */
  isBusyBeyond(index: number): boolean {
    if (this.queued > 0) return true
    for (const at of this.proposed.keys()) if (at > index) return true
    return false
  }

  /** Fills an entry round-robin until it is full, or nothing waits. */
  fill(builder: EntryBuilder, term: number): ProposedBatch {
    const owners: CommandOwner[] = []
    const tags: number[] = []
    // An owner that has more commands goes to the back of the rotation.
    while (this.rotationAt < this.rotation.length) {
      if (!this.takeRun(this.rotation[this.rotationAt] as OwnerQueue, builder, owners, tags)) break
      this.rotationAt++
    }
    if (2 * this.rotationAt >= this.rotation.length) {
      this.rotation.splice(0, this.rotationAt)
      this.rotationAt = 0
    }
    return { term, owners, tags }
  }

  /**
   * Adds a run of one owner's commands to the entry, and requeues the owner if it has more. Returns false when the
   * entry is full.
   */
  private takeRun(queue: OwnerQueue, builder: EntryBuilder, owners: CommandOwner[], tags: number[]): boolean {
    const { owner, commands } = queue
    const end = Math.min(queue.at + this.runCommands, commands.length)
    for (; queue.at < end; queue.at++) {
      const command = commands[queue.at] as Uint8Array
      if (!builder.fits(command)) return false
      builder.add(command)
      owners.push(owner)
      tags.push(queue.tags[queue.at] as number)
      this.queued--
    }
    if (queue.at < commands.length) this.rotation.push(queue)
    else empty(queue)
    return true
  }

  /** Moves the urgent commands before all others. */
  promote(isUrgent: (command: Uint8Array) => boolean): void {
    const urgent: OwnerQueue[] = []
    const queues = this.rotation.slice(this.rotationAt)
    for (const queue of queues) {
      const { owner, commands, tags } = queue
      let kept = 0
      for (let at = queue.at; at < commands.length; at++) {
        const command = commands[at] as Uint8Array
        const tag = tags[at] as number
        if (isUrgent(command)) urgent.push({ owner, commands: [command], tags: [tag], at: 0 })
        else {
          commands[kept] = command
          tags[kept++] = tag
        }
      }
      commands.length = kept
      tags.length = kept
      queue.at = 0
    }
    this.rotation = [...urgent, ...queues.filter(({ commands }) => commands.length > 0)]
    this.rotationAt = 0
  }

  /** Takes out every waiting command, to forward it to the leader or to fail it. */
  drain(each: (command: Uint8Array, owner: CommandOwner, tag: number) => void): void {
    const all = this.rotation.slice(this.rotationAt).map(({ owner, commands, tags, at }) => {
      return { owner, commands: commands.slice(at), tags: tags.slice(at) }
    })
    for (const queue of this.rotation) empty(queue)
    this.rotation = []
    this.rotationAt = 0
    this.pending -= this.queued
    this.queued = 0
    for (const { owner, commands, tags } of all) {
      for (const [i, command] of commands.entries()) each(command, owner, tags[i] as number)
    }
  }

  /** Records that the batch was appended at `index`, uncommitted. */
  record(index: number, batch: ProposedBatch): void {
    const before = this.proposed.get(index)
    if (before === undefined) this.proposed.set(index, [batch])
    else before.push(batch)
  }

  /** Fails a batch that the core rejected, and that therefore reached no log. */
  refuse(batch: ProposedBatch, error: NitroError): void {
    this.failBatch(batch, error)
  }

  /** The entry at `index` is about to be applied: returns this node's batch if the entry holds that batch. */
  applying(index: number, term: number): ProposedBatch | undefined {
    if (term > this.appliedTerm) this.failOverwritten(index, term)
    const batches = this.proposed.get(index)
    if (batches === undefined) return undefined
    this.proposed.delete(index)
    let applied: ProposedBatch | undefined
    for (const batch of batches) {
      if (batch.term === term) applied = batch
      else this.failBatch(batch, overwritten())
    }
    if (applied !== undefined) this.pending -= applied.tags.length
    return applied
  }

  /**
   * Fails the batches above `index` that were proposed before `term`, once an entry of that term is committed at
   * `index`. Terms never decrease along a log, and every later leader has that entry (Raft, section 5.4.3), so those
   * batches can never commit. Without this rule, the commands of a partitioned leader would wait until other entries
   * reach their index.
   */
  private failOverwritten(index: number, term: number): void {
    this.appliedTerm = term
    for (const [at, batches] of this.proposed) {
      if (at <= index) continue
      const left = batches.filter((batch) => batch.term >= term)
      if (left.length === 0) this.proposed.delete(at)
      else this.proposed.set(at, left)
      for (const batch of batches) if (batch.term < term) this.failBatch(batch, overwritten())
    }
  }

  /** Fails a batch's commands from position `done` on, after applying its entry failed. Their outcome is unknown. */
  abandon(batch: ProposedBatch, done: number, error: NitroError): void {
    for (let i = done; i < batch.tags.length; i++)
      (batch.owners[i] as CommandOwner).failed(batch.tags[i] as number, error)
  }

  /** A snapshot up to `index`, whose last entry has this term, replaced the state: the outcome of commands up to there is unknown. */
  snapshotInstalled(index: number, term: number): void {
    const lost = new NitroError('Unavailable', 'the outcome was lost in a snapshot', { executed: 'maybe' })
    for (const [at, batches] of this.proposed) {
      if (at > index) continue
      this.proposed.delete(at)
      for (const batch of batches) this.failBatch(batch, lost)
    }
    if (term > this.appliedTerm) this.failOverwritten(index, term)
  }

  /** Fails the queued commands when there has been no leader for too long. */
  failLeaderless(): void {
    this.failWaiting(new NitroError('Unavailable', 'no leader is known: is a majority of members up?'))
  }

  /** Fails every command that waits and was not proposed. */
  failWaiting(error: NitroError): void {
    this.failed += this.queued
    this.drain((_command, owner, tag) => owner.failed(tag, error))
  }

  /** Fails all queued and proposed commands when the node stops. */
  failAll(): void {
    this.failWaiting(new NitroError('Closed', 'the node is stopping', { retryable: true }))
    const error = new NitroError('Closed', 'the node stopped before the outcome was known', {
      executed: 'maybe',
      retryable: true,
    })
    this.failProposed(error)
  }

  /** Stops waiting for the outcome of the proposed commands. They may still be executed. */
  failProposed(error: NitroError): void {
    for (const batches of this.proposed.values()) for (const batch of batches) this.failBatch(batch, error)
    this.proposed.clear()
  }

  private failBatch(batch: ProposedBatch, error: NitroError): void {
    this.pending -= batch.tags.length
    this.failed += batch.tags.length
    for (let i = 0; i < batch.tags.length; i++) {
      ;(batch.owners[i] as CommandOwner).failed(batch.tags[i] as number, error)
    }
  }
}

function empty(queue: OwnerQueue): void {
  queue.commands.length = 0
  queue.tags.length = 0
  queue.at = 0
}

function overwritten(): NitroError {
  return new NitroError('ProposalDropped', 'another leader overwrote the entry before it was committed', {
    executed: 'no',
  })
}
