/**
 * Snapshots between peers: for followers that need entries the log no longer has, and for nodes whose state is damaged or differs.
 *
 * A node sends at most one snapshot to each peer and two in all at a time, and receives one at a time. The core learns of a received
 * snapshot only when all of it is here and verified: then its MsgSnap is stepped.
 */
import { ByteReader, ByteWriter, isNitroError, messageOf } from '../../../base/index.ts'
import type { NitroError } from '../../../base/index.ts'
import { decodeMessage, encodeMessage, newMessage } from '../../../consensus/index.ts'
import type { Message } from '../../../consensus/index.ts'
import type { BlockReader, Machine } from '../../../execution/index.ts'
import type { StateDirectory } from '../../disk/index.ts'
import { frameKinds } from '../../wire/index.ts'
import { chunksOf } from './backup.ts'
import type { DurablePosition, Flusher } from '../data/flusher.ts'
import type { StateChecks } from '../data/state-checks.ts'
import type { MemberSender } from '../members/peers.ts'
import type { ReplicaPorts } from '../ports/ports.ts'
import { decodeChunk, decodeControl, encodeControl } from './snapshot-frames.ts'
import type { SnapshotControl } from './snapshot-frames.ts'
import { IncomingSnapshot } from './snapshot-receive.ts'
import type { ReceivedState } from './snapshot-receive.ts'
import { SendBackoff } from './send-backoff.ts'
import { OutgoingSnapshot, outageMsMax } from './snapshot-send.ts'

export type { ReceivedState } from './snapshot-receive.ts'

export interface SnapshotsOptions {
  readonly ports: ReplicaPorts
  readonly selfId: number
  readonly flusher: Flusher
  readonly state: StateDirectory
  readonly newMachine: (readBlock: BlockReader) => Machine
  readonly send: MemberSender
  readonly sendChunk: (to: number, parts: readonly Uint8Array[]) => boolean
  /** So many bytes of an arriving snapshot are written together. */
  readonly batchBytes: number
  readonly buffered: (to: number) => number
  /** Whether this member is short of room, which the view of a waiting transfer would keep occupied. */
  readonly isShort: () => boolean
  /** Whether peers may get this member's state. Default: always. */
  readonly mayShare?: () => boolean
  /** The other members to which there is a link. */
  readonly askable: () => readonly number[]
  /** A state is complete: if it has a message, it is offered to the core; otherwise it is used at once. */
  readonly received: (state: ReceivedState) => void
  /** This node can't go on with a state that it received. */
  readonly unable: (error: unknown) => void
  /** This node's own state could not be read for sending. */
  readonly damaged: (error: NitroError) => void
  /** A snapshot that the core had asked for was sent, or failed. */
  readonly finished: (to: number, ok: boolean) => void
  /** A follower has received the snapshot at `index`, and needs the log after it. */
  readonly delivered: (to: number, index: number) => void
  readonly term: () => number
  /** Set in a BFT cluster. */
  readonly checks?: StateChecks | undefined
}

/** The request for the state that an operator has chosen. */
interface ChosenRequest {
  readonly from: number
  readonly minIndex: number
  received?: ReceivedState
}

const outgoingMax = 2
const bufferedMax = 4 << 20
const requestEveryTicks = 20
/** A sender that is silent for this long has ended or is cut off: a member that needs a state asks another one. */
const silenceMs = 15_000
/** After a reconnect, a sender resumes within this time if it is the same process and still has something to send. */
const resumptionMs = 3_000

export class Snapshots {
  private readonly options: SnapshotsOptions
  private readonly outgoing = new Map<number, OutgoingSnapshot>()
  /** Peers to which a snapshot is about to begin, and whether it is a repair. */
  private readonly starting = new Map<number, boolean>()
  private readonly backoff: SendBackoff
  private receiving: IncomingSnapshot | undefined
  /** A fully received state that has been offered to the core. */
  private staged: { readonly state: ReceivedState; accepted: boolean } | undefined
  /** The last snapshot that was received completely, in case its sender did not hear of that. */
  private lastCompleted: { readonly from: number; readonly id: number } | undefined
  private cleared: Promise<void> = Promise.resolve()
  /** Starts at a random number, so that a receiver does not take this process's snapshots for those of an earlier process. */
  private nextId: number
  private wanted: number | undefined
  /** While it is set, no other member is asked for a state. */
  private chosen: ChosenRequest | undefined
  /** The request for a state that this member can do without. It counts only while no state is wanted or chosen. */
  private spare: { readonly minIndex: number; readonly from: number | undefined } | undefined
  private ticks = 0
  private asked = 0
  /** Whether there was no member to ask when it was last time to ask. */
  private askMissed = false
  private isLoadingOwn = false
  private stopped = false
  private isSuspended = false
  /** When the sender of the incoming snapshot was last heard. */
  private heardMs = 0
  /** Another member is asked if that sender is silent until then. */
  private silentUntilMs = 0
  /** The deadline of the incoming snapshot, even if its sender is active. */
  private endMs = Infinity
  private tickedMs = 0

  constructor(options: SnapshotsOptions) {
    this.options = options
    this.backoff = new SendBackoff(options.ports.clock)
    this.nextId = options.ports.random.u32()
  }

  private nowMs(): number {
    return this.options.ports.clock.monotonicMs()
  }

  /** The log must not be compacted beyond this index. */
  get neededFrom(): number {
    let index = Number.MAX_SAFE_INTEGER
    for (const sending of this.outgoing.values()) index = Math.min(index, sending.options.index)
    return index
  }

  // ---- sending

  /** The core wants a snapshot to be sent to `to`: sends the newest flushed state. */
  start(to: number): void {
    this.launch(to, false, 0)
  }

  /** Begins a snapshot. If no view of the state can be taken, the core is told that the snapshot failed, and tries again. */
  private launch(to: number, repair: boolean, minIndex: number, isChosen = false): void {
    this.begin(to, repair, minIndex, isChosen).catch((error: unknown) => {
      this.starting.delete(to)
      this.options.ports.logger.warn({ to, reason: messageOf(error) }, 'snapshot not begun')
      if (!repair && !this.stopped) this.options.finished(to, false)
    })
  }

  private async begin(to: number, repair: boolean, minIndex: number, isChosen: boolean): Promise<void> {
    const { checks } = this.options
    const refuse = (): void => {
      if (!repair) this.options.finished(to, false)
    }
    const other = this.outgoing.get(to)?.options.repair ?? this.starting.get(to)
    // The core waits for the outcome of its snapshot. A running repair would never report one, so the request fails at
    // once.
    if (other !== undefined) return other ? refuse() : undefined
    // A transfer that waits for its link takes no slot.
    const running = this.options.askable().filter((id) => this.outgoing.has(id)).length
    // BFT has no such limit, because Byzantine members could occupy the slots and keep an honest one from its state.
    const isFull = checks === undefined && running + this.starting.size >= outgoingMax
    if (isFull || this.stopped || !this.backoff.allows(to)) return refuse()
    if (this.options.mayShare?.() === false) return refuse()
    this.starting.set(to, repair)
    const term = this.options.term()
    const checkpoint = isChosen ? undefined : checks?.viewAt(minIndex)
    const { position, view } = checkpoint ?? (await this.options.flusher.snapshot())
    this.starting.delete(to)
    if (this.stopped || position.index < minIndex || (!repair && term !== this.options.term())) {
      await view.close()
      return refuse()
    }
    const { ports, send } = this.options
    const { kv } = this.options.state
    const id = this.nextId++
    const chunks = chunksOf(ports.crypto, position, view)
    const sending = new OutgoingSnapshot({
      id,
      to,
      index: position.index,
      repair,
      message: repair ? new Uint8Array(0) : this.messageFor(to, term, position),
      view,
      chunks: chunks[Symbol.asyncIterator](),
      logger: ports.logger,
      nowMs: () => this.nowMs(),
      sendControl: (payload) => send(to, 'bulk', frameKinds.snapshotControl, payload),
      sendChunk: (parts) => this.options.buffered(to) < bufferedMax && this.options.sendChunk(to, parts),
      finished: (ok) => this.sendingEnded(to, position.index, repair, ok),
      failed: (error) => {
        // The view of a database that was replaced meanwhile fails too.
        if (isNitroError(error, 'StateDamaged') && kv === this.options.state.kv) this.options.damaged(error)
      },
    })
    this.outgoing.set(to, sending)
    ports.logger.info({ to, index: position.index, repair }, 'sending a snapshot')
  }

  private messageFor(to: number, term: number, position: DurablePosition): Uint8Array {
    const message = newMessage('MsgSnap', to)
    message.from = this.options.selfId
    message.term = term
    const meta = { index: position.index, term: position.term, confState: position.configuration.confState }
    message.snapshot = { meta, data: new Uint8Array(0) }
    const writer = new ByteWriter()
    encodeMessage(writer, message)
    return writer.take()
  }

  private sendingEnded(to: number, index: number, repair: boolean, ok: boolean): void {
    this.outgoing.delete(to)
    if (ok) {
      this.backoff.reset(to)
      if (!repair) this.options.delivered(to, index)
      this.options.ports.metrics.add('nitrostate_snapshots_sent_total')
    }
    if (!repair) this.options.finished(to, ok)
  }

  /** This node does not lead any more: ends its snapshots for followers, which are of no use then. */
  stepDown(): void {
    for (const sending of [...this.outgoing.values()]) if (!sending.options.repair) sending.finish(false)
  }

  stopSending(): void {
    for (const sending of [...this.outgoing.values()]) sending.finish(false)
  }

  // ---- receiving

  /** Asks one member for its state until that is here, and takes it on the operator's word. Undefined ends the request. */
  fetchChosen(from: number | undefined, minIndex: number): void {
    this.chosen = from === undefined ? undefined : { from, minIndex }
    if (this.receiving?.options.message === undefined) this.discardReceiving()
    this.ask()
  }

  /** The state that has arrived for the latest call of {@link fetchChosen}. */
  get chosenState(): ReceivedState | undefined {
    return this.chosen?.received
  }

  /** Asks peers for their state, again and again, until a state at or above `minIndex` is here. */
  fetch(minIndex: number): void {
    this.wanted = minIndex
    this.ask()
  }

  /** As {@link fetch}, for a member that still uses its own state. On Raft, `from` names the only peer to ask. */
  fetchSpare(minIndex: number, from: number | undefined): void {
    this.spare = { minIndex, from }
    this.ask()
  }

  cancelSpare(): void {
    if (this.isReceivingSpare) this.refuseReceiving()
    this.spare = undefined
  }

  /** Whether the state that arrives is one that this member can do without. */
  get isReceivingSpare(): boolean {
    const { chosen, receiving, wanted } = this
    return receiving !== undefined && (receiving.options.message ?? wanted ?? chosen) === undefined
  }

  /** Whether this member needs a state, and none is on its way. */
  get isUnanswered(): boolean {
    if (this.isSuspended) return false
    return this.wanted !== undefined && this.receiving === undefined && this.staged === undefined && !this.isLoadingOwn
  }

  /** Takes a state from this member's own disk as if a peer had sent it. Snapshots are refused meanwhile. Throws as `load`. */
  async takeOwn(load: (minIndex: number) => Promise<ReceivedState>): Promise<void> {
    this.isLoadingOwn = true
    try {
      await this.cleared
      const state = await load(this.wanted ?? 0)
      if (this.stopped) this.drop(state)
      else this.completed(state)
    } finally {
      this.isLoadingOwn = false
    }
  }

  get isReceiving(): boolean {
    return this.receiving !== undefined
  }

  /** Whether no state is wanted, received or sent. */
  get isIdle(): boolean {
    return this.outgoing.size === 0 && (this.receiving ?? this.wanted ?? this.chosen ?? this.spare) === undefined
  }

  /** A member that is suspended for lack of room gives up the arriving snapshot, and neither asks for one nor takes one. */
  setSuspended(isSuspended: boolean): void {
    this.isSuspended = isSuspended
    if (isSuspended) this.refuseReceiving()
    else this.ask()
  }

  private refuseReceiving(): void {
    const incoming = this.receiving?.options
    incoming?.send(encodeControl({ type: 'done', id: incoming.id, ok: false }))
    this.discardReceiving()
  }

  /** Replaces the database of a suspended member by an empty one, unless another state is about to replace it. */
  async emptyDatabase(): Promise<void> {
    if (this.staged !== undefined || this.isLoadingOwn) return
    await this.cleared
    const replacement = await this.options.state.beginReplacement()
    await replacement.commit()
  }

  /** Asks a peer for the state that is wanted, if one is and none is arriving. */
  ask(): void {
    if (this.isSuspended) return
    if (this.chosen !== undefined) return this.askChosen(this.chosen)
    const minIndex = this.wanted ?? this.spare?.minIndex
    if (minIndex === undefined || this.receiving !== undefined || this.isLoadingOwn) return
    const { askable, checks, send } = this.options
    const only = this.wanted === undefined ? this.spare?.from : undefined
    const from = checks === undefined ? askable().filter((id) => id === (only ?? id)) : []
    const chosen = checks?.choose(minIndex)
    const to = chosen?.to ?? from[this.asked++ % Math.max(from.length, 1)]
    this.askMissed = to === undefined
    if (to === undefined) return
    const request = encodeControl({ type: 'request', minIndex: chosen?.index ?? minIndex })
    send(to, 'control', frameKinds.snapshotControl, request)
  }

  private askChosen({ from, minIndex, received }: ChosenRequest): void {
    if (this.receiving !== undefined || received !== undefined) return
    const { checks, send } = this.options
    const request = encodeControl({ type: checks === undefined ? 'request' : 'chosen', minIndex })
    this.askMissed = !send(from, 'control', frameKinds.snapshotControl, request)
  }

  /** A chunk arrived. */
  chunk(from: number, payload: Uint8Array): void {
    const { id, number, chunk } = decodeChunk(payload)
    const { receiving } = this
    if (receiving?.options.from !== from || receiving.options.id !== id) return
    this.heard()
    receiving.chunk(number, chunk)
  }

  private heard(): void {
    this.heardMs = this.nowMs()
    this.silentUntilMs = this.heardMs + silenceMs
  }

  /** A control message arrived. */
  control(from: number, payload: Uint8Array): void {
    const control = decodeControl(payload)
    switch (control.type) {
      case 'begin':
        this.offered(from, control)
        return
      case 'want':
        if (this.outgoing.get(from)?.options.id === control.id) this.outgoing.get(from)?.want(control)
        return
      case 'done':
        this.answered(from, control)
        return
      case 'request':
      case 'chosen':
        this.requested(from, control.minIndex, control.type === 'chosen')
    }
  }

  private answered(from: number, { id, ok }: Extract<SnapshotControl, { type: 'done' }>): void {
    const sending = this.outgoing.get(from)
    if (sending?.options.id !== id) return
    if (!ok) this.backoff.refused(from, sending.first)
    sending.finish(ok)
  }

  /** A member without state asks for one. A node that has no whole state itself, or an older one, does not answer. */
  private requested(from: number, minIndex: number, isChosen: boolean): void {
    const { flusher } = this.options
    if (flusher.isIntact && flusher.durable.index >= minIndex) this.launch(from, true, minIndex, isChosen)
  }

  private offered(from: number, begin: Extract<SnapshotControl, { type: 'begin' }>): void {
    const { id, repair, message } = begin
    const chosen = repair && this.chosen?.from === from ? this.chosen : undefined
    const checks = chosen === undefined ? this.options.checks : undefined
    const current = this.receiving
    const same = current?.options.from === from && current.options.id === id
    const send = (payload: Uint8Array): void =>
      void this.options.send(from, 'control', frameKinds.snapshotControl, payload)
    const promise = checks?.expectedFrom(from)
    const isUnsolicited = promise === undefined || !repair || (current !== undefined && !same)
    if (checks !== undefined && isUnsolicited) return send(encodeControl({ type: 'done', id, ok: false }))
    this.heard()
    if (same && current.resume(begin.first)) return
    if (this.lastCompleted?.from === from && this.lastCompleted.id === id) {
      send(encodeControl({ type: 'done', id, ok: true }))
      return
    }
    const isAsked = this.wanted !== undefined || (this.spare !== undefined && (current === undefined || same))
    const unwanted = repair && chosen === undefined && (!isAsked || this.chosen !== undefined)
    const busy = this.isSuspended || this.staged !== undefined || this.isLoadingOwn || this.chosenState !== undefined
    // The first chunks went to an earlier process of this node, or were dropped for another sender: only a new snapshot helps.
    const cut = begin.first > 0
    if (same) this.discardReceiving()
    if (this.stopped || unwanted || busy || cut) {
      send(encodeControl({ type: 'done', id, ok: false }))
      return
    }
    this.discardReceiving()
    this.discardStaged()
    this.endMs = this.nowMs() + (promise?.patienceMs ?? Infinity)
    this.receiving = new IncomingSnapshot({
      id,
      from,
      message: repair ? undefined : this.checked(from, message),
      ports: this.options.ports,
      logger: this.options.ports.logger,
      state: this.options.state,
      newMachine: this.options.newMachine,
      batchBytes: this.options.batchBytes,
      cleared: this.cleared,
      send,
      completed: (state) => {
        this.lastCompleted = { from, id }
        if (chosen !== undefined) this.completedChosen(chosen, state)
        else if (this.isReceivingSpare && this.spare !== undefined) this.completedSpare({ ...state, spareFrom: from })
        else this.completed(state)
      },
      unable: (error) => this.options.unable(error),
      failed: (cleared, error) => {
        this.receiving = undefined
        this.clear(cleared)
        checks?.failed(from, error)
      },
      check: promise && { bytes: promise.bytes, run: async (received) => checks?.check(from, received) },
    })
  }

  private checked(from: number, bytes: Uint8Array): Message {
    const message = decodeMessage(new ByteReader(bytes))
    message.from = from
    message.to = this.options.selfId
    return message
  }

  private completed(state: ReceivedState): void {
    this.receiving = undefined
    if (state.message !== undefined) return this.offer(state)
    else if (state.machine.appliedIndex < (this.wanted ?? Infinity)) {
      // This state answers a request of an earlier process of this node, and is too old.
      this.drop(state)
      return this.ask()
    } else this.wanted = undefined
    this.options.received(state)
  }

  private completedSpare(state: ReceivedState): void {
    this.receiving = undefined
    this.spare = undefined
    this.options.received(state)
  }

  private completedChosen(chosen: ChosenRequest, state: ReceivedState): void {
    this.receiving = undefined
    if (state.machine.appliedIndex < chosen.minIndex) return this.drop(state)
    chosen.received = { ...state, chosenFrom: chosen.from }
    if (state.machine.appliedIndex >= (this.wanted ?? 0)) this.wanted = undefined
    this.options.received(chosen.received)
  }

  /**
   * Offers a state to the core, which accepts it in the next turn or never. If not, its sender no longer leads, and the
   * state is discarded.
   */
  private offer(state: ReceivedState): void {
    const staged = { state, accepted: false }
    this.staged = staged
    this.options.received(state)
    this.options.ports.scheduler.after(0, () => {
      if (this.staged === staged && !staged.accepted) this.discardStaged()
    })
  }

  /** The core accepted the snapshot at an index: its state is kept until {@link take} is called. */
  accepted(index: number): void {
    if (this.staged?.state.machine.appliedIndex === index) this.staged.accepted = true
  }

  /** Hands over the received state that the core accepted. */
  take(index: number): ReceivedState | undefined {
    const { staged } = this
    if (staged?.state.machine.appliedIndex !== index) return undefined
    this.staged = undefined
    this.wanted = undefined
    return staged.state
  }

  private discardReceiving(): void {
    const { receiving } = this
    this.receiving = undefined
    if (receiving !== undefined) this.clear(receiving.abort())
  }

  private discardStaged(): void {
    const { staged } = this
    this.staged = undefined
    if (staged !== undefined) this.drop(staged.state)
  }

  /** Removes a received state that is of no use. */
  drop({ replacement }: ReceivedState): void {
    this.clear(
      replacement.abort().catch((error: unknown) => {
        this.options.ports.logger.warn({ reason: messageOf(error) }, 'a received snapshot was left behind')
      }),
    )
  }

  /** There is room for only one database beside the current one: the next snapshot waits until the last database is removed. */
  private clear(gone: Promise<void>): void {
    this.cleared = Promise.all([this.cleared, gone]).then(() => undefined)
  }

  // ---- events

  /** The bulk link to a peer has room again. */
  pump(id: number): void {
    this.outgoing.get(id)?.pump()
  }

  /** Both links to a peer are up. */
  linkUp(id: number): void {
    this.outgoing.get(id)?.linkUp()
    if (this.receiving?.options.from === id) {
      this.silentUntilMs = Math.min(this.silentUntilMs, this.nowMs() + resumptionMs)
    }
    if (this.askMissed) this.ask()
  }

  /** Called once a tick: ends what is overdue, and asks again for a state that this node needs. */
  tick(): void {
    this.ticks++
    const { askable, checks, isShort } = this.options
    for (const [to, sending] of [...this.outgoing]) sending.tick(!askable().includes(to) && !isShort())
    if (this.receiving?.idle === true) this.checkSender()
    this.tickedMs = this.nowMs()
    if (this.ticks % requestEveryTicks !== 0) return
    if (this.receiving === undefined) this.ask()
    else checks?.stillReceiving(this.receiving.options.from)
  }

  /**
   * Drops the incoming snapshot if its sender is overdue. There is a hurry only if another member can be asked instead:
   * a leader's snapshot replaces an unfinished one anyway.
   */
  private checkSender(): void {
    const nowMs = this.nowMs()
    if (this.options.askable().length === 0) {
      this.silentUntilMs = nowMs + silenceMs
      this.endMs += nowMs - this.tickedMs
    }
    const isOverdue =
      (this.wanted ?? this.chosen ?? this.spare) !== undefined && nowMs > Math.min(this.silentUntilMs, this.endMs)
    if (isOverdue || nowMs - this.heardMs > outageMsMax) this.discardReceiving()
  }

  stop(): void {
    this.stopped = true
    this.stopSending()
    this.discardReceiving()
    this.discardStaged()
  }
}
