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
import { decode, encode, toldBytesMax, unlessDamaged } from '../../../net/gossip/codec.ts'
import type { Tell } from '../../../net/gossip/codec.ts'
import type { Anchoring } from '../anchoring.ts'
import { openBytesMax } from '../open-changes.ts'
import { renew } from '../renewal.ts'
import { countOf, takeShared } from '../shared.ts'
import { Asking } from './asking.ts'
import { Early } from './early.ts'
import type { LogFloor } from './floor.ts'
import type { Lobby, Seat } from './lobby.ts'
import { documentMessage, seatState } from './messages.ts'
import type { DocumentMessage } from './messages.ts'
import { Offering } from './offering.ts'

/** The log counts as late when a request has had no response for this long, plus the round-trip time. */
export const lateMs = 100
const roundTripMaxMs = 500
/** After this long, changes are pushed to the cluster member unasked. It keeps them for peers that join later. */
const outageMs = 2_000

type Update = Extract<DocumentMessage, { type: 'update' }>

export interface ExchangeOwner {
  readonly floor: LogFloor
  /**
   * Returns whether the pending changes may be shared now. If not, {@link PeerExchange.poll} is called once they may.
   */
  release(): boolean
  look(): void
  /** Called when changes of peers have been applied. */
  taken(): void
}

export class Exchange {
  private readonly isMesh: boolean
  private readonly anchoring: Anchoring
  private readonly owner: ExchangeOwner
  private readonly seat: Seat
  private readonly asking: Asking
  private readonly early: Early
  private readonly offering: Offering
  private isAsked = false
  /** The size of the updates that wait until the compaction frontier has been read. */
  private waitingBytes = 0
  /** The working copy and its event count at the last broadcast. */
  private told: { readonly doc: Doc; readonly events: number }

  constructor(anchoring: Anchoring, lobby: Lobby, id: string, owner: ExchangeOwner) {
    this.anchoring = anchoring
    const { copy, parts } = anchoring
    this.owner = owner
    this.told = { doc: copy.doc, events: 0 }
    this.offering = new Offering(anchoring, {
      isWanted: () => this.isMesh || this.isLate,
      others: () => this.asking.all,
      show: (offer) => this.seat.show(offer === undefined ? emptyBytes : encode(seatState, offer)),
    })
    this.early = new Early(parts.ports.scheduler, (tell) => this.hear(tell))
    this.asking = new Asking(parts.ports, {
      lacks: ({ created, heads }) =>
        this.isOurs(created) && heads.some(({ writer, count }) => countOf(copy.doc, writer) < count),
      ask: (to) => {
        const version = [...copy.doc.version()].map(([writer, count]) => ({ writer, count }))
        this.send(to, { type: 'ask', ...this.about, version })
      },
    })
    const shown = (other: string): void => {
      const state = this.seat.room.shown.get(other)
      this.asking.shown(other, state)
      if (state === undefined) this.offering.look()
    }
    this.seat = lobby.sit(parts.name, id, { entered: () => owner.look(), shown, told: (tell) => this.hear(tell) })
    this.isMesh = this.seat.kind === 'mesh'
    for (const other of this.seat.room.shown.keys()) shown(other)
  }

  private get about(): { readonly created: number; readonly revision: number } {
    return { created: this.anchoring.created, revision: this.anchoring.certain }
  }

  /**
   * Whether a peer's create revision can refer to our document. An uncommitted document (0) matches any. If we know of
   * no document, one that was created at or before our revision must have been deleted.
   */
  private isOurs(theirs: number): boolean {
    const { created, certain } = this.anchoring
    return theirs === 0 || theirs === created || (created === 0 && theirs > certain)
  }

  /**
   * Whether this handle is about to create the document with initial content or a lease. That would be lost if a peer
   * committed its changes for it.
   */
  private get isFilling(): boolean {
    const { changes, created, parts } = this.anchoring
    return changes.all[0]?.isInitial === true || (!this.isMesh && created === 0 && parts.lease !== 0)
  }

  /**
   * Whether local changes have waited long enough to be shared at this relay. Changes that the log is likely to refuse
   * are not shared, so that they can still be rebased.
   */
  get isLate(): boolean {
    const { changes, sender } = this.anchoring
    const { entry } = this.seat.room
    if (entry === undefined || sender.waitedMs < lateMs + Math.min(entry.roundTripMs, roundTripMaxMs)) return false
    return changes.hasOwn && entry.aheadMs < documentLimits.aheadMs / 2 && (this.isMesh || !this.isFilling)
  }

  look(): void {
    const { isLate } = this
    const { copy, sender } = this.anchoring
    if (this.told.doc !== copy.doc) {
      this.told = { doc: copy.doc, events: 0 }
      this.asking.review()
    }
    const isOutage = this.seat.kind === 'member' && sender.waitedMs >= outageMs
    if (!isLate) this.isAsked = false
    else if ((this.isAsked || isOutage || this.asking.hasCompany) && this.owner.release()) this.push()
    this.offering.look()
  }

  /**
   * Broadcasts all events from the first local change that has not been broadcast. At most one update is sent; peers
   * ask for the rest.
   */
  private push(): void {
    const { doc, events } = this.told
    const { graph } = doc.core.state
    const { replica, anchored } = this.anchoring.writer
    if (anchored >= countOf(doc, replica)) return
    const spans = [...graph.spans(Math.max(events, graph.lvOf(replica, anchored)), graph.length)]
    const first = spans.findIndex(({ rid }) => rid === replica)
    this.told = { doc, events: graph.length }
    if (first >= 0) this.sendUpdate('', spans.slice(first))
  }

  private sendUpdate(to: string, spans: Parameters<typeof updateOfSpans>[1]): void {
    const bytes = updateOfSpans(this.anchoring.copy.doc, spans, documentLimits.updateBytes)
    this.send(to, { type: 'update', ...this.about, floorAt: this.owner.floor.dueAt, bytes })
  }

  private send(to: string, message: DocumentMessage): void {
    const bytes = encode(documentMessage, message)
    if (bytes.length <= toldBytesMax) this.seat.tell({ to, isChange: message.type !== 'ask', bytes })
  }

  private hear(tell: Tell): void {
    const { seat: from, isChange, bytes } = tell
    const message = decode(documentMessage, bytes)
    if (message === undefined || !this.isOurs(message.created)) return
    if (message.type === 'ask') return this.answer(from, message)
    // The relay checks write permission only for messages that are flagged as changes.
    if (!isChange) return
    if (message.type === 'whole') return this.takeWhole(from, message)
    if (this.knowsFloorFor(message)) return this.hearUpdate(tell, message)
    if (this.waitingBytes > toldBytesMax) return
    this.waitingBytes += bytes.length
    const goOn = (): void => {
      this.waitingBytes -= bytes.length
      if (this.anchoring.ended === undefined && this.isOurs(message.created) && this.knowsFloorFor(message))
        this.hearUpdate(tell, message)
    }
    void this.owner.floor.read().then(goOn, goOn)
  }

  private get isOffline(): boolean {
    return this.anchoring.parts.ports.network?.isUp() === false
  }

  private knowsFloorFor({ floorAt }: Update): boolean {
    const { floor } = this.owner
    return this.isOffline || floor.isClear(Math.max(floor.dueAt, floorAt))
  }

  private hearUpdate(tell: Tell, message: Update): void {
    const { seat: from, to } = tell
    try {
      if (this.take(tell, message) && to !== '') this.asking.helped(from)
    } catch (error) {
      if (!isNitroError(error)) throw error
      if (error.code === 'HistoryCompacted' && to !== '') this.sendWhole(from, message.revision)
    }
  }

  private answer(to: string, { version, revision }: DocumentMessage & { type: 'ask' }): void {
    if (this.offering.shown === undefined) return
    const { copy, changes } = this.anchoring
    this.isAsked = true
    this.look()
    const lacked = spansLackedBy(copy.doc, new Map(version.map(({ writer, count }) => [writer, count])))
    if (lacked === undefined) return this.sendWhole(to, revision)
    const ends = new Map(
      changes.writers().map(({ replica, anchored, shared }) => [replica, Math.max(anchored, shared)]),
    )
    const spans = lacked.flatMap((span) => {
      const length = Math.min(span.length, (ends.get(span.rid) ?? Infinity) - span.seq)
      return length > 0 ? { ...span, length } : []
    })
    if (spans.length > 0) this.sendUpdate(to, spans)
  }

  /**
   * Applies a peer's update and returns whether it was new. One with missing dependencies is buffered or dropped; its
   * sender's offer will follow. Throws as `Doc.apply`.
   */
  private take(tell: Tell, { created, floorAt, bytes }: Update): boolean {
    const { anchoring } = this
    const { copy, changes, barred, parts } = anchoring
    const { doc } = copy
    if (changes.bytes >= openBytesMax || (this.isFilling && !(this.isLate && this.owner.release()))) return false
    const spans = spansIn(bytes)
    if (this.owner.floor.voids(spans))
      throw new NitroError('HistoryCompacted', 'the log has forgotten what it builds on')
    const writers = spans.filter(({ rid, seq, length }) => seq + length > countOf(doc, rid)).map(({ rid }) => rid)
    const isBarred = (writer: number): boolean => writer === doc.replica || barred.get(writer) === countOf(doc, writer)
    if (writers.length === 0 || writers.some(isBarred)) return false
    if (!hasPastOf(doc, spans)) {
      if (this.seat.kind === 'member' && tell.to === '') this.early.hold(tell)
      return false
    }
    takeShared(anchoring, [bytes], 'remote', () => {
      anchoring.created ||= created
      parts.journal?.addShared(bytes)
      this.owner.floor.newWriter(floorAt)
      this.owner.taken()
    })
    return true
  }

  private sendWhole(to: string, theirRevision: number): void {
    const { copy, changes } = this.anchoring
    const send = ({ doc, ...about }: typeof this.about & { readonly doc: Doc }): void => {
      if (about.revision > theirRevision) this.send(to, { type: 'whole', ...about, bytes: doc.encode() })
    }
    if (this.seat.kind === 'member') return
    if (this.isOffline) send({ ...this.about, doc: copy.doc.at(changes.anchoredVersion(copy.doc)) })
    else void this.owner.floor.read().then(send, () => undefined)
  }

  /** Rebuilds the working copy from a peer's snapshot, but only while offline. Otherwise the log is the source. */
  private takeWhole(from: string, { created, revision, bytes }: DocumentMessage & { type: 'whole' }): void {
    const { anchoring } = this
    const { owner } = anchoring.parts
    const base = { kind: documentKinds.nitro, upTo: revision, document: bytes }
    const run = (): void => {
      const isNewer = created !== 0 && this.isOurs(created) && revision > owner.revision()
      if (!isNewer || anchoring.ended !== undefined || !this.isOffline) return
      unlessDamaged(() => renew(anchoring, { created, revision, base, updates: [] }))
      this.asking.helped(from)
    }
    void anchoring.sender.alone(() => Promise.resolve().then(run))
  }

  close(): void {
    this.look()
    this.offering.close()
    this.asking.close()
    this.early.close()
    this.seat.leave()
  }
}
