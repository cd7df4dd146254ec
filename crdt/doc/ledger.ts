/**
 * Validates document updates without loading the document, for a replicated log that only stores them. If {@link
 * Ledger.judge} accepts an update, so does every {@link Doc} with the same events. So one bad update cannot make a
 * document unreadable for all clients.
 *
 *   const ledger = Ledger.of(document)             // bytes that `encode` wrote
 *   const judged = ledger.judge(update)            // throws for an update that must not be stored
 *   ledger.admit(judged)                           // it was stored
 *
 * A ledger tracks each writer's event count and the compaction frontier. Other defects show in the update's bytes, and
 * are found by the same code as in a document. Two checks of a `Doc` depend on its content. A ledger replaces them with
 * stricter bounds that no honest writer reaches:
 *
 * - A writer deletes only existing content. Each unit of it takes at least one byte in the document or an update, so no
 *   deletion may reach further than the total number of bytes.
 * - A few bytes can encode millions of deletions, each of which takes memory wherever the document is open. So the
 *   history is limited to {@link ledgerEventsMax} events, and that of a large document to two more for each byte.
 *
 * An update of a large document may have megabytes. The work of validating it is limited too, see {@link fitsOneUpdate}.
 */
import { ByteReader, NitroError, isNitroError } from '../../base/index.ts'
import { decoding, notCanonical } from '../codec/errors.ts'
import type { FrontierRecord } from '../codec/snapshot.ts'
import type { WireSpan } from '../codec/spans.ts'
import { ledgerSpansMax, readSpans } from '../codec/spans.ts'
import { fenceKind } from '../codec/rows.ts'
import { fractionsCoded, updateElementsMax, withAllowance } from '../codec/tally.ts'
import type { Update } from '../codec/update.ts'
import { checkFractions, readUpdate, readVersion, snapshotVersion } from '../codec/update.ts'
import type { VersionVector } from '../graph/graph.ts'
import { CausalGraph } from '../graph/graph.ts'
import { IdTable } from '../graph/snapshot.ts'
import type { Dot } from '../kernel/dot.ts'
import { wallOf } from '../kernel/hlc.ts'
import type { Overreach } from '../text/sequence.ts'
import { readBase } from './base.ts'
import { compactedEventError, findUndoOfCompacted } from './compacted-undo.ts'
import { dotsOf } from './collect-spans.ts'
import { openEnvelope } from './envelope.ts'
import { readFrontier } from './snapshot.ts'
import { EventCounts } from './ledger-counts.ts'
import { LedgerTyping } from './ledger-typing.ts'
import type { PreparedUpdate } from './receive.ts'
import { maxBeyondEnd, prepare } from './receive.ts'
import { DocState, shapesOf } from './state.ts'
import { firstConcurrentEvent } from './frontier-check.ts'
import { checkUniqueNames, writersNamedIn } from './unique-names.ts'

/** The most events that a ledger allows in a document's history. */
export const ledgerEventsMax: number = 2 ** 24

/** Updates of up to so many bytes are read whatever they hold. */
const shortUpdateBytes = 256 * 1024

/** A document with fewer writers has forgotten none, however many bytes their ids and counts take. */
const writersAlwaysKept = 800

const nothing: VersionVector = new Map()

/** The result of {@link Ledger.judge} for a valid update. */
export interface Judged {
  /** How many events the update has. */
  readonly events: number
  /** How many of them are new. An update without new events need not be kept. */
  readonly unknown: number
  /** The greatest wall time among new events, in milliseconds; 0 when none has a time. */
  readonly latestMs: number
  /** Whether the update only deletes, and so inserts and sets nothing. */
  readonly onlyRemoves: boolean
}

/** A verdict with all that {@link Ledger.admit} needs. */
class Verdict implements Judged {
  readonly events: number
  readonly unknown: number
  readonly latestMs: number
  readonly bytes: number
  /** The next sequence number of each writer with new events. For a single span, `rid` and `next` hold it instead. */
  readonly ahead: ReadonlyMap<number, number> | undefined
  readonly rid: number
  readonly next: number
  onlyRemoves = false

  constructor(
    events: number,
    unknown: number,
    latestMs: number,
    bytes: number,
    ahead: ReadonlyMap<number, number> | undefined,
    rid: number,
    next: number,
  ) {
    this.events = events
    this.unknown = unknown
    this.latestMs = latestMs
    this.bytes = bytes
    this.ahead = ahead
    this.rid = rid
    this.next = next
  }
}

/**
 * Validates a document's updates without loading it. The same document and updates, in any causal order, give equal
 * ledgers.
 */
export class Ledger {
  private counts = new EventCounts()
  /** The heads of the compaction frontier. */
  private heads: readonly Dot[] = []
  /** Whether the events before the frontier are discarded, and possibly some of their writers' counts. */
  private forgets = false
  /** Whether the document has a compaction frontier. */
  private isCompacted = false
  /** How many bytes the document and all updates have. */
  private bytes = 0
  private held = 0
  /** A writer among these whose count is forgotten would give the same names again. */
  private namedWriters: ReadonlySet<number> | undefined

  /**
   * The ledger of a document that {@link Doc.encode} wrote without compression. Only its events are read. Throws `NotCanonical` or
   * `UnsupportedFormat` for bytes that are no document.
   */
  static of(document: Uint8Array): Ledger {
    const ledger = new Ledger()
    decoding(() => {
      const reader = new ByteReader(openEnvelope(document, undefined))
      const version = readVersion(reader)
      const isBased = reader.u8() > 0
      const snapshot = version === snapshotVersion ? readFrontier(reader.blob()) : undefined
      const frontier = isBased ? readBase(reader.blob(), undefined, snapshot?.counts).version : nothing
      ledger.begin(snapshot, frontier, readSpans(reader))
    })
    ledger.bytes = document.length
    return ledger
  }

  private begin(snapshot: FrontierRecord | undefined, frontier: VersionVector, spans: readonly WireSpan[]): void {
    const version = new Map(frontier)
    const graph = new CausalGraph()
    if (snapshot !== undefined) graph.begin({ ...snapshot, names: new IdTable(), length: 1 })
    for (const { rid, seq, length, parents } of spans) {
      version.set(rid, seq + length)
      this.held += length
      // The graph is needed only to find the heads of the compaction frontier.
      if (frontier.size === 0) continue
      const lvs = parents.map((dot) => graph.lvOf(dot.rid, dot.seq)).filter((lv) => lv >= graph.base)
      const all = lvs.length === 0 && graph.base > 0 ? [graph.base - 1] : lvs.sort((a, b) => a - b)
      graph.add(rid, seq, length, all)
    }
    this.counts = EventCounts.of(version, frontier)
    this.forgets = snapshot !== undefined
    this.isCompacted = frontier.size > 0
    this.heads = dotsOf(graph, graph.frontierOf(frontier))
  }

  /** The number of events in the history, without those that `Doc.settle` has discarded. */
  get events(): number {
    return this.held
  }

  /** Roughly how much memory this takes, in bytes. */
  get sizeBytes(): number {
    return 200 + this.counts.sizeBytes + 64 * this.heads.length + 32 * (this.namedWriters?.size ?? 0)
  }

  /**
   * Validates an update without changing the ledger. Throws:
   *
   * - `NotCanonical` or `UnsupportedFormat` for bytes that a document could refuse;
   * - `PastMissing` if it depends on an unknown event, which `details` name as `rid` and `seq`;
   * - `HistoryCompacted` for events that have not seen the whole compaction frontier;
   * - `LimitExceeded` if the history would have too many events, or the update has more than {@link ledgerSpansMax}
   *   writers or spans.
   *
   * With `document`, it also refuses forged updates that a document accepts but could never compact. That function returns
   * the bytes that this ledger began with, and is called at most once. `isLarge` selects the limits for documents of many megabytes.
   */
  judge(update: Uint8Array, document?: () => Uint8Array, isLarge = false): Judged {
    const typed = this.validateTyping(update)
    if (typed !== undefined) return typed
    const prepared = decoding(() => check(update, isLarge))
    const { spans } = prepared.update
    const without = this.isCompacted ? firstConcurrentEvent(spans, this.heads, this.counts) : undefined
    if (without !== undefined)
      throw compactedEventError(without, 'was made without all that the document has forgotten: make it again')
    const undo = this.forgets ? this.undoOfCompacted(prepared.update) : undefined
    if (undo !== undefined)
      throw compactedEventError(undo, 'takes back an event that is forgotten: make the change again')
    const verdict = this.count(prepared.update)
    const { reach, units } = beyondEnd(prepared)
    if (reach > (isLarge ? this.bytes : Math.min(maxBeyondEnd, this.bytes)))
      throw notCanonical('a deletion of more than there can be')
    if (units > maxBeyondEnd) throw new NitroError('LimitExceeded', `more than ${maxBeyondEnd} deletions in one piece`)
    const eventsMax = ledgerEventsMax + (isLarge ? 2 * (this.bytes + update.length) : 0)
    if (verdict.unknown > eventsMax - this.held)
      throw new NitroError('LimitExceeded', `more than ${eventsMax} changes since the history was last cut off`)
    verdict.onlyRemoves = onlyRemoves(prepared)
    if (document !== undefined) this.checkNames(prepared, document)
    typing.remember(prepared.places, prepared.update)
    return verdict
  }

  private checkNames(prepared: PreparedUpdate, document: () => Uint8Array): void {
    checkUniqueNames(prepared)
    if (!this.forgets || this.counts.length < writersAlwaysKept) return
    for (const { rid, seq } of prepared.update.spans) {
      if (this.counts.nextSeq(rid) > 0) continue
      this.namedWriters ??= writersNamedIn(document())
      if (this.namedWriters.has(rid))
        throw compactedEventError({ rid, seq }, 'is of a writer that is forgotten: write on under a new replica id')
    }
  }

  /** Fast path for a single text edit. Returns undefined if the full check is needed. */
  private validateTyping(update: Uint8Array): Verdict | undefined {
    const { counts } = this
    const reach = typing.readAlone(update, counts)
    if (reach < 0 || reach > Math.min(maxBeyondEnd, this.bytes)) return undefined
    const { rid, seq, length } = typing
    if (this.isCompacted && (seq === 0 || seq <= counts.floorOf(rid))) return undefined
    if (length > ledgerEventsMax - this.held) return undefined
    const verdict = new Verdict(length, length, 0, update.length, undefined, rid, seq + length)
    verdict.onlyRemoves = reach > 0
    return verdict
  }

  /** Records that an update was stored. Takes the result of this ledger's {@link judge}. */
  admit(judged: Judged): void {
    if (!(judged instanceof Verdict)) throw new NitroError('InvalidArgument', 'admit takes what judge returned')
    const { ahead, rid, next, unknown, bytes } = judged
    if (unknown === 0) return
    this.held += unknown
    this.bytes += bytes
    if (ahead === undefined) this.counts.raise(rid, next)
    else this.counts.raiseAll(ahead)
  }

  /**
   * Records an update that was validated and stored earlier, as after a restart. It reads only the events, which is
   * many times faster.
   */
  readmit(update: Uint8Array): void {
    const reader = new ByteReader(update)
    // Skip the version and flags, which were validated before.
    reader.pass(2)
    this.admit(this.count({ spans: readSpans(reader), rows: [], bytes: update }))
  }

  /** Whether all events of an update are known. It takes the update's first bytes, and says false if they are too few. */
  hasAllOf(start: Uint8Array): boolean {
    try {
      const spans = decoding(() => readSpans(new ByteReader(start, 2), ledgerSpansMax))
      return spans.length > 0 && spans.every(({ rid, seq, length }) => seq + length <= this.counts.nextSeq(rid))
    } catch (thrown) {
      if (isNitroError(thrown)) return false
      throw thrown
    }
  }

  /** Counts the events of an update. Throws `PastMissing`. */
  private count(update: Pick<Update, 'spans' | 'rows' | 'bytes'>): Verdict {
    const { counts } = this
    const { spans, bytes } = update
    const [only] = spans
    if (only !== undefined && spans.length === 1) {
      const { rid, seq, length } = only
      const next = counts.nextSeq(rid)
      if (seq >= next) this.checkPast(only, next, undefined)
      const unknown = Math.min(length, Math.max(0, seq + length - next))
      const latest = latestMs(update, (at) => at >= length - unknown)
      return new Verdict(length, unknown, latest, bytes.length, undefined, rid, seq + length)
    }
    const ahead = new Map<number, number>()
    /** Ranges of new events, by their numbers in the update. */
    const fresh: number[] = []
    let events = 0
    let unknown = 0
    for (const span of spans) {
      const { rid, seq, length } = span
      const next = ahead.get(rid) ?? counts.nextSeq(rid)
      if (seq >= next) this.checkPast(span, next, ahead)
      events += length
      const more = Math.min(length, seq + length - next)
      if (more <= 0) continue
      unknown += more
      fresh.push(events - more, events)
      ahead.set(rid, seq + length)
    }
    let at = 0
    const latest = latestMs(update, (event) => {
      while (at < fresh.length && event >= (fresh[at + 1] as number)) at += 2
      return at < fresh.length && event >= (fresh[at] as number)
    })
    return new Verdict(events, unknown, latest, bytes.length, ahead, 0, 0)
  }

  /**
   * Throws unless all that a new span builds on is known. `next` is the number of its writer's next event, and `ahead` has the numbers
   * that the update has raised.
   */
  private checkPast({ rid, seq, parents }: WireSpan, next: number, ahead: VersionVector | undefined): void {
    if (seq > next && (next > 0 || !this.forgets)) throw pastMissing({ rid, seq: seq - 1 })
    for (const parent of parents) {
      if (parent.seq >= (ahead?.get(parent.rid) ?? this.counts.nextSeq(parent.rid))) throw pastMissing(parent)
    }
    if (seq > next)
      throw compactedEventError(
        { rid, seq },
        'is of a writer whose earlier events are forgotten: write on under a new replica id',
      )
  }

  private undoOfCompacted(update: Update): Dot | undefined {
    const { counts } = this
    const floors = { get: (rid: number) => counts.floorOf(rid) }
    return findUndoOfCompacted(update, floors, (rid) => counts.nextSeq(rid))
  }
}

/** Caches the text that the last update targeted, across all documents. */
const typing = new LedgerTyping()

/**
 * A scratch document in which the places of updates are created to validate them. It is replaced once it has too many.
 */
let places = new DocState()
const placesMax = 256

/** Runs the checks that depend only on the update itself, as an empty document would. */
function check(bytes: Uint8Array, isLarge: boolean): PreparedUpdate {
  if (!ArrayBuffer.isView(bytes)) throw new NitroError('InvalidArgument', 'an update is a Uint8Array')
  if (places.forest.all.length > placesMax) places = new DocState()
  const fractions = fractionsCoded()
  const prepared = withAllowance(isLarge && bytes.length > shortUpdateBytes ? updateElementsMax : Infinity, () => {
    const update = readUpdate(new ByteReader(bytes), shapesOf, ledgerSpansMax)
    if (update.base !== undefined) throw notCanonical('a whole document where an update is due')
    // Names matter only in an update with a single place, which `typing` caches.
    return prepare(places, update, update.places.length > 1)
  })
  checkFractions(bytes, fractionsCoded() !== fractions)
  return prepared
}

/**
 * Whether the ledger of a large document takes a valid update in one piece: it has at most {@link updateElementsMax} elements, and no
 * deletion of more than 2^22 units. Otherwise its writer has to send fewer events at a time.
 */
export function fitsOneUpdate(update: Uint8Array, events: number): boolean {
  if (update.length <= shortUpdateBytes && events <= maxBeyondEnd) return true
  try {
    return beyondEnd(check(update, true)).units <= maxBeyondEnd
  } catch (error) {
    if (isNitroError(error, 'LimitExceeded')) return false
    throw error
  }
}

/** How far deletions go beyond the content that the update itself inserts. */
function beyondEnd({ parsed, segments }: PreparedUpdate): Record<Overreach, number> {
  const most = { reach: 0, units: 0 }
  let ends: readonly number[] | undefined
  const spanEnds = (): readonly number[] => (ends ??= segments.map(({ span, event }) => event + span.length))
  for (const { place, operations } of parsed) {
    if (!('beyondEnd' in place.content)) continue
    for (const measure of ['reach', 'units'] as const)
      most[measure] = Math.max(most[measure], place.content.beyondEnd(operations, false, spanEnds, measure))
  }
  return most
}

const removals: ReadonlySet<string | undefined> = new Set(['delete', 'remove', 'reset'])

function onlyRemoves({ update, places: targets, parsed }: PreparedUpdate): boolean {
  return (
    update.rows.every(
      ({ place, kind }) => kind === fenceKind || removals.has(shapesOf(targets[place]?.tag ?? -1)?.[kind]?.name),
    ) &&
    parsed.every(({ operations: { runs, marks = [], sets = [] } }) => runs.inserted + marks.length + sets.length === 0)
  )
}

function latestMs({ rows }: Pick<Update, 'rows'>, isNew: (event: number) => boolean): number {
  let latest = 0
  for (const { high, low, position } of rows) {
    if ((high !== 0 || low !== 0) && isNew(position)) latest = Math.max(latest, wallOf(high, low))
  }
  return latest
}

function pastMissing({ rid, seq }: Dot): NitroError {
  const text = `the update builds on event ${rid}:${seq}, which the document does not have: send that first`
  return new NitroError('PastMissing', text, { details: { rid, seq } })
}
