/**
 * The protocol by which a document handle exchanges uncommitted changes with its peers at one relay.
 *
 * When the log is slow, the handle advertises its latest events in an offer. A peer that lacks one sends its version
 * and gets the difference. Further changes are then broadcast to the room as they are made. In a mesh the handle always
 * advertises, since some peers cannot reach the log.
 */
import { NitroError, emptyBytes, isNitroError } from '../../../base/index.ts'
import type { Doc } from '../../../crdt/index.ts'
import { hasPastOf, spansIn, spansLackedBy, updateOfSpans } from '../../../crdt/internal.ts'
import { documentKinds, documentLimits } from '../../../execution/format/document-codec.ts'
import { decode, encode, roomPayloadBytesMax, unlessDamaged } from '../../../net/gossip/codec.ts'
import type { TellMessage } from '../../../net/gossip/codec.ts'
import type { CommitPipeline } from '../commit-pipeline.ts'
import { openState } from '../log.ts'
import { warn } from '../offline/warnings.ts'
import { pendingBytesMax } from '../pending-changes.ts'
import { rebuildCopy } from '../recovery.ts'
import { countOf, hasRival, sharedPartOf, takeShared } from '../shared-changes.ts'
import { UpdateFetcher } from './update-fetcher.ts'
import { EarlyUpdates } from './early-updates.ts'
import type { CompactionGuard } from './compaction-guard.ts'
import type { RelayClient, Seat } from './relay-client.ts'
import { documentMessage, seatState } from './messages.ts'
import type { DocumentMessage } from './messages.ts'
import { HeadAdvertiser } from './head-advertiser.ts'
import type { FutureChanges } from './future-changes.ts'
import { LongMessages } from './long-messages.ts'
import type { PeerClocks } from './peer-clocks.ts'
import type { PeerRefusals } from './peer-refusals.ts'
import { giveWay } from './rivals.ts'

/** The log counts as late when a request has had no response for this long, plus the round-trip time. */
export const lateMs = 100
const roundTripMaxMs = 500
/** After this long, changes are pushed to the cluster member unasked. It keeps them for peers that join later. */
const outageMs = 2_000

type Update = Extract<DocumentMessage, { type: 'update' | 'plainUpdate' }>

export interface ExchangeOwner {
  readonly compactionGuard: CompactionGuard
  /** These three are used only in a mesh. Tabs have one clock, and a member tells its clients the time. */
  readonly clocks: PeerClocks
  readonly futureChanges: FutureChanges
  readonly refusals: PeerRefusals
  /**
   * Returns whether the pending changes may be shared now. If not, {@link PeerExchange.poll} is called once they may.
   */
  release(): boolean
  poll(): void
  /** Called when changes of peers have been applied. */
  taken(): void
}

export class PeerExchange {
  readonly isMesh: boolean
  /** Looks at the peers that are in the room already. */
  readonly start: () => void
  private readonly pipeline: CommitPipeline
  private readonly owner: ExchangeOwner
  private readonly seat: Seat
  private readonly fetcher: UpdateFetcher
  private readonly early: EarlyUpdates
  private readonly advertiser: HeadAdvertiser
  private readonly long: LongMessages
  private isAsked = false
  private hasWarned = false
  /** The size of the updates that wait until the compaction frontier has been read. */
  private waitingBytes = 0
  /** The working copy and its event count at the last broadcast. */
  private lastBroadcast: { readonly doc: Doc; readonly events: number }

  constructor(pipeline: CommitPipeline, relay: RelayClient, id: string, owner: ExchangeOwner) {
    this.pipeline = pipeline
    const { copy, parts } = pipeline
    this.owner = owner
    this.lastBroadcast = { doc: copy.doc, events: 0 }
    this.advertiser = new HeadAdvertiser(pipeline, {
      isWanted: () => this.isMesh || this.isLate,
      others: () => this.fetcher.all,
      show: (offer) => this.seat.show(offer === undefined ? emptyBytes : encode(seatState, offer)),
    })
    this.early = new EarlyUpdates(parts.ports.scheduler, (tell) => this.receive(tell))
    this.long = new LongMessages(parts.ports.clock, {
      send: (to, message) => this.send(to, message),
      received: (seat, bytes) => this.receive({ type: 'tell', room: parts.name, seat, to: id, isChange: true, bytes }),
    })
    this.fetcher = new UpdateFetcher(parts.ports, {
      lacks: ({ created, heads }) =>
        this.isOurs(created) && heads.some(({ writer, count }) => countOf(copy.doc, writer) < count),
      ask: (to) => {
        if (this.long.isReceiving) return
        if (this.isMesh) owner.clocks.report(to)
        const version = [...copy.doc.version()].map(([writer, count]) => ({ writer, count }))
        this.send(to, { type: 'ask', ...this.about, version })
      },
    })
    const shown = (other: string): void => {
      const state = this.seat.room.shown.get(other)
      this.fetcher.shown(other, state)
      if (this.isMesh) owner.clocks.shown(other, this.fetcher.hasOffer(other))
      if (state !== undefined) return
      this.long.forget(other)
      this.advertiser.poll()
    }
    this.seat = relay.join(parts.name, id, { entered: () => owner.poll(), shown, told: (tell) => this.receive(tell) })
    this.isMesh = this.seat.kind === 'mesh'
    this.start = () => {
      for (const other of this.seat.room.shown.keys()) shown(other)
    }
  }

  /** The measurement of the clocks when a cluster member last admitted this handle; undefined for other relays. */
  get memberEntry(): { readonly aheadMs: number } | undefined {
    return this.seat.kind === 'member' && !this.isOffline ? this.seat.room.entry : undefined
  }

  private get about(): { readonly created: number; readonly revision: number } {
    return { created: this.pipeline.created, revision: this.pipeline.certainRevision }
  }

  /**
   * Whether a peer's create revision can refer to our document. An uncommitted document (0) matches any. If we know of
   * no document, one that was created at or before our revision must have been deleted.
   */
  private isOurs(theirs: number): boolean {
    const { created, certainRevision: certain } = this.pipeline
    return theirs === 0 || theirs === created || (created === 0 && theirs > certain)
  }

  /**
   * Whether this handle is about to create the document with initial content or a lease. That would be lost if a peer
   * committed its changes for it.
   */
  private get isFilling(): boolean {
    const { changes, created, parts } = this.pipeline
    return changes.all[0]?.isInitial === true || (!this.isMesh && created === 0 && parts.lease !== 0)
  }

  /**
   * Whether local changes have waited long enough to be shared at this relay. Changes that the log is likely to refuse
   * are not shared, so that they can still be rebased.
   */
  get isLate(): boolean {
    const { changes, sender } = this.pipeline
    const { entry } = this.seat.room
    if (entry === undefined || sender.waitedMs < lateMs + Math.min(entry.roundTripMs, roundTripMaxMs)) return false
    return changes.hasOwn && entry.aheadMs < documentLimits.aheadMs / 2 && (this.isMesh || !this.isFilling)
  }

  poll(): void {
    const { isLate } = this
    const { copy, sender } = this.pipeline
    if (this.lastBroadcast.doc !== copy.doc) {
      this.lastBroadcast = { doc: copy.doc, events: 0 }
      this.fetcher.review()
    }
    const isOutage = this.seat.kind === 'member' && sender.waitedMs >= outageMs
    if (!isLate) this.isAsked = false
    else if ((this.isAsked || isOutage || this.fetcher.hasOffers) && this.owner.release()) this.push()
    this.advertiser.poll()
  }

  /**
   * Broadcasts all events from the first local change that has not been broadcast. At most one update is sent; peers
   * ask for the rest.
   */
  private push(): void {
    const { doc, events } = this.lastBroadcast
    const { graph } = doc.core.state
    const { replica, anchored } = this.pipeline.writer
    if (anchored >= countOf(doc, replica)) return
    const spans = [...graph.spans(Math.max(events, graph.lvOf(replica, anchored)), graph.length)]
    const first = spans.findIndex(({ rid }) => rid === replica)
    this.lastBroadcast = { doc, events: graph.length }
    if (first >= 0) this.sendUpdate('', spans.slice(first))
  }

  private sendUpdate(to: string, spans: Parameters<typeof updateOfSpans>[1]): void {
    const bytes = updateOfSpans(this.pipeline.copy.doc, spans, documentLimits.updateBytes)
    this.send(to, { type: 'update', ...this.about, floorAt: this.owner.compactionGuard.dueAt, bytes })
  }

  /** A long message is not broadcast, since its sender's offer follows, nor sent through a member, which has a quota. */
  send(to: string, message: DocumentMessage): void {
    const bytes = encode(documentMessage, message)
    if (bytes.length <= roomPayloadBytesMax) this.seat.tell({ to, isChange: message.type !== 'ask', bytes })
    else if (to !== '' && this.seat.kind !== 'member') this.long.send(to, bytes)
  }

  private receive(tell: TellMessage): void {
    const { seat: from, isChange, bytes } = tell
    const message = decode(documentMessage, bytes)
    if (message === undefined) return
    if (message.type === 'time') return this.isMesh ? this.owner.clocks.heard(from, message) : undefined
    if (message.type === 'refused') return this.isMesh ? this.owner.refusals.heard(message) : undefined
    if (message.type === 'takesRebased') return
    if (message.type === 'part' || message.type === 'more')
      return this.seat.kind === 'member' ? undefined : this.long.receive(from, message)
    if (!this.isOurs(message.created)) return
    if (message.type === 'ask') return this.answer(from, message)
    // The relay checks write permission only for messages that are flagged as changes.
    if (!isChange) return
    if (message.type === 'whole') return this.applySnapshot(from, message)
    if (this.knowsFrontierFor(message)) return this.receiveUpdate(tell, message)
    if (this.waitingBytes > roomPayloadBytesMax) return
    this.waitingBytes += bytes.length
    const goOn = (): void => {
      this.waitingBytes -= bytes.length
      if (this.pipeline.ended === undefined && this.isOurs(message.created) && this.knowsFrontierFor(message))
        this.receiveUpdate(tell, message)
    }
    void this.owner.compactionGuard.read().then(goOn, goOn)
  }

  private get isOffline(): boolean {
    return this.pipeline.parts.ports.network?.isUp() === false
  }

  private knowsFrontierFor({ floorAt }: Update): boolean {
    const { compactionGuard } = this.owner
    return this.isOffline || compactionGuard.isClear(Math.max(compactionGuard.dueAt, floorAt))
  }

  private receiveUpdate(tell: TellMessage, message: Update): void {
    const { seat: from, to } = tell
    try {
      if (this.take(tell, message) && to !== '') this.fetcher.helped(from)
    } catch (error) {
      if (!isNitroError(error)) throw error
      if (error.code === 'HistoryCompacted' && to !== '') this.sendSnapshot(from, message.revision)
    }
  }

  private answer(to: string, { version, revision }: DocumentMessage & { type: 'ask' }): void {
    if (this.advertiser.shown === undefined || this.long.isSendingTo(to)) return
    const { copy, changes } = this.pipeline
    this.isAsked = true
    this.poll()
    const lacked = spansLackedBy(copy.doc, new Map(version.map(({ writer, count }) => [writer, count])))
    if (lacked === undefined) return this.sendSnapshot(to, revision)
    const spans = sharedPartOf(copy.doc, lacked, changes.writers())
    if (spans.length > 0) this.sendUpdate(to, spans)
  }

  /**
   * Applies a peer's update and returns whether it was new. One with missing dependencies is buffered or dropped; its
   * sender's offer will follow. Throws as `Doc.apply`.
   */
  private take(tell: TellMessage, { created, floorAt, bytes }: Update): boolean {
    const { pipeline } = this
    const { copy, changes, barred, parts } = pipeline
    const { doc } = copy
    if (changes.bytes >= pendingBytesMax) return this.refuseAsFull()
    if (this.isFilling && !(this.isLate && this.owner.release())) return false
    const spans = spansIn(bytes)
    if (this.owner.compactionGuard.voids(spans))
      throw new NitroError('HistoryCompacted', 'the log has forgotten what it builds on')
    const writers = spans.filter(({ rid, seq, length }) => seq + length > countOf(doc, rid)).map(({ rid }) => rid)
    const isBarred = (writer: number): boolean => writer === doc.replica || barred.get(writer) === countOf(doc, writer)
    const barredWriter = writers.find(isBarred)
    if (barredWriter !== undefined && this.isMesh) void this.owner.refusals.offeredAgain(barredWriter)
    if (writers.length === 0 || barredWriter !== undefined) return false
    if (hasRival(doc, [bytes])) {
      if (tell.to !== '') this.whileOffline(tell.seat, () => giveWay(pipeline, bytes))
      throw new NitroError('HistoryCompacted', 'this copy has the same changes under other ids')
    }
    if (!hasPastOf(doc, spans)) {
      if (this.seat.kind === 'member' && tell.to === '') this.early.hold(tell)
      return false
    }
    if (this.isMesh && this.owner.futureChanges.refuses(tell.seat, bytes)) return false
    takeShared(pipeline, [bytes], 'remote', () => {
      pipeline.created ||= created
      parts.journal?.addShared(bytes)
      this.owner.compactionGuard.newWriter(floorAt)
      this.owner.taken()
    })
    return true
  }

  private refuseAsFull(): false {
    const message = 'there are too many uncommitted changes to take those of other devices; connect to the cluster'
    if (!this.hasWarned) warn(this.pipeline.parts, 'unsent', new NitroError('Overloaded', message))
    this.hasWarned = true
    return false
  }

  private sendSnapshot(to: string, theirRevision: number): void {
    const { copy, changes } = this.pipeline
    const send = ({ created, revision }: typeof this.about, open: () => Doc): void => {
      if (revision <= theirRevision) return
      const bytes = open().encode()
      if (this.isMesh) for (const refusal of this.owner.refusals.all) this.send(to, refusal)
      this.send(to, { type: 'takesRebased', checksRivals: true })
      this.send(to, { type: 'whole', created, revision, bytes })
    }
    if (this.seat.kind === 'member' || this.long.isSendingTo(to)) return
    if (this.isMesh) this.owner.clocks.report(to)
    if (this.isOffline) return send(this.about, () => copy.doc.at(changes.anchoredVersion(copy.doc)))
    this.owner.compactionGuard
      .read()
      .then((state) => send(state, () => openState(state, { replica: 0 })))
      .catch(() => undefined)
  }

  /** Rebuilds the working copy from a peer's snapshot, but only while offline. Otherwise the log is the source. */
  private applySnapshot(from: string, { created, revision, bytes }: DocumentMessage & { type: 'whole' }): void {
    const { pipeline } = this
    const { owner } = pipeline.parts
    const base = { kind: documentKinds.nitro, upTo: revision, document: bytes }
    this.whileOffline(from, () => {
      if (created === 0 || !this.isOurs(created) || revision <= owner.revision()) return false
      const state = { created, revision, base, updates: [] }
      rebuildCopy(pipeline, state, this.owner.refusals.ownIn(state))
      return true
    })
  }

  /** Runs `rebuild`, which returns whether it has used the peer's message, once nothing is being sent. */
  private whileOffline(from: string, rebuild: () => boolean): void {
    const { pipeline } = this
    const run = (): void => {
      if (pipeline.ended === undefined && this.isOffline && unlessDamaged(rebuild) === true) this.fetcher.helped(from)
    }
    void pipeline.sender.whilePaused(() => Promise.resolve().then(run))
  }

  close(): void {
    this.poll()
    this.advertiser.close()
    this.fetcher.close()
    this.early.close()
    this.seat.leave()
  }
}
