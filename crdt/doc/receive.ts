/**
 * Applies a remote update to a document. The whole update is validated before any of it is applied, so a refused update
 * changes nothing. Events that are already known are skipped individually.
 */
import { ByteReader, NitroError, assert } from '../../base/index.ts'
import { notCanonical } from '../codec/errors.ts'
import type { Row } from '../codec/rows.ts'
import { fenceKind } from '../codec/rows.ts'
import type { WireSpan } from '../codec/spans.ts'
import type { Update, WirePlace } from '../codec/update.ts'
import type { CausalGraph } from '../graph/graph.ts'
import { parentsFor } from '../graph/ancestry.ts'
import { sameFrontier } from '../graph/walk.ts'
import type { Dot } from '../kernel/dot.ts'
import type { ErasureCheck } from '../text/erasure.ts'
import { maxForgotten, nothingForgotten } from '../text/erasure.ts'
import { readBase } from './base.ts'
import { compactedEventError, findUndoOfCompacted } from './compacted-undo.ts'
import { RowPast } from './causal-past.ts'
import type { Patcher } from './patches.ts'
import type { DocState, Place } from './state.ts'
import type { SequenceContent } from './sequence.ts'
import { eventRangesOf, isSequence } from './sequence.ts'

/** How many of the units of a deletion may lie beyond all that was ever inserted. */
export const maxBeyondEnd = 2 ** 22

/** A span of an update, and where its events are in the graph. */
export interface Segment {
  readonly span: WireSpan
  /** The number of its first event in the update. */
  readonly event: number
  /** How many of its events were known before. */
  known: number
  /** The LV of its first new event. */
  lv: number
  /** Whether its first new event had seen all events that were here. */
  whole: boolean
  /** The parents of its first new event. */
  parents: readonly number[]
}

/** Sequences that got operations. */
export type TouchedSequences = Map<Place, SequenceContent>

/** The operations of a sequence, checked. */
export interface ParsedSection {
  readonly place: Place
  readonly epoch: number
  readonly operations: ReturnType<SequenceContent['readOperations']>
}

/**
 * An event that an update needs and the document lacks, or undefined. Throws `HistoryCompacted` when the document has forgotten how many
 * events the author had made.
 */
export function missingFor({ graph }: DocState, { spans }: Pick<Update, 'spans'>): Dot | undefined {
  const [only] = spans
  if (only !== undefined && spans.length === 1) return missingForSpan(graph, only, graph.nextSeq(only.rid))
  const ahead = new Map<number, number>()
  for (const span of spans) {
    const { rid, seq, length } = span
    const next = ahead.get(rid) ?? graph.nextSeq(rid)
    const missing = missingForSpan(graph, span, next, ahead)
    if (missing !== undefined) return missing
    ahead.set(rid, Math.max(next, seq + length))
  }
  return undefined
}

/** `next` is the number of its author's next event, and `ahead` has the numbers that are greater than those of the document. */
function missingForSpan(
  graph: CausalGraph,
  { rid, seq, parents }: WireSpan,
  next: number,
  ahead?: ReadonlyMap<number, number>,
): Dot | undefined {
  // The dependencies of a known event were present, though they may have been discarded since.
  if (seq < next) return undefined
  const before = { rid, seq: seq - 1 }
  if (seq > next && (next > 0 || graph.ground === undefined)) return before
  const missing = parents.find((parent) => parent.seq >= (ahead?.get(parent.rid) ?? graph.nextSeq(parent.rid)))
  if (seq === next || missing !== undefined) return missing
  // Having all parents implies having the author's previous event. It is unknown, so it was discarded together with the
  // author's count.
  throw compactedEventError(
    { rid, seq },
    'is of a writer whose earlier events are forgotten: write on under a new replica id',
  )
}

/** A validated update. */
export interface PreparedUpdate {
  readonly update: Update
  readonly segments: readonly Segment[]
  readonly places: readonly Place[]
  readonly parsed: readonly ParsedSection[]
}

/**
 * Validates an update. Throws `NotCanonical`, `MalformedFrame` or `LimitExceeded`, and `HistoryCompacted` for an event
 * that has not seen the whole compaction frontier. `isAnonymous` ignores the names of places, since validation without
 * a document needs only one place of each type.
 */
export function prepare(state: DocState, update: Update, isAnonymous = false): PreparedUpdate {
  const without = state.floor?.without(update.spans)
  if (without !== undefined)
    throw compactedEventError(without, 'was made without all of the version that the document was compacted at')
  const { ground: snapshot } = state.graph
  const undo = snapshot && findUndoOfCompacted(update, snapshot.counts, (rid) => state.graph.nextSeq(rid))
  if (undo !== undefined) throw compactedEventError(undo, 'takes back an event that is forgotten')
  const segments = segmentsOf(update.spans)
  const places = placesOf(state, update, isAnonymous)
  checkRows(places, update, segments)
  const forgotten = forgottenOf(state, update, segments)
  const parsed = parseSections(places, update, segments, forgotten)
  checkUndos(update, parsed, segments)
  checkEpochs(state, update, parsed)
  return { update, segments, places, parsed }
}

/**
 * Sequences keep only the operations of their last epoch. So an update has no sequence operations of an epoch below another epoch of the
 * same root, and a document has none of an epoch below the one in its base.
 */
function checkEpochs({ graph }: DocState, { base, places, sections }: Update, parsed: readonly ParsedSection[]): void {
  for (const { place, start, end } of sections) {
    if (start === end) continue
    let root = place
    while ((places[root] as WirePlace).parent >= 0) root = (places[root] as WirePlace).parent
    const { tag, name } = places[root] as WirePlace
    const next = places[root + 1]
    if (next?.parent === -1 && next.tag === tag && next.name === name)
      throw notCanonical('operations of an earlier epoch')
  }
  if (base === undefined || graph.length > graph.base) return
  for (const { place, epoch } of parsed) if (epoch < place.epoch) throw notCanonical('operations of an earlier epoch')
}

/**
 * Applies an update whose dependencies are present, and returns whether it had new events. Sequences that received
 * operations are added to `touched`, so that {@link integrate} can merge many updates at once. Throws `LimitExceeded`,
 * before any change, for deletions far beyond the content; this cannot be checked earlier.
 */
export function receive(
  state: DocState,
  prepared: PreparedUpdate,
  patcher: Patcher | undefined,
  touched: TouchedSequences,
): boolean {
  const { update, segments, places, parsed } = prepared
  if (parsed.length > 0) checkDeletions(parsed, segments)
  const before = state.graph.length
  for (const segment of segments) addSpan(state, segment)
  if (state.graph.length === before) return false
  if (update.rows.length > 0) {
    const addresses = places.map((place, i) => state.addressOf(place, update.places[i]?.epoch))
    applyRows(state, update.rows, addresses, segments, patcher)
  }
  for (const { place, epoch, operations } of parsed) {
    // Known events are skipped, so an epoch that only they raised would be lost when the document is encoded.
    if (epoch > place.epoch && !hasNewEvent(operations, segments)) continue
    if (epoch > place.epoch) state.raise(place, epoch)
    if (epoch < place.epoch || !isSequence(place.content)) continue
    patcher?.noteEdits(place, place.content)
    place.content.receive(operations, (event) => lvOf(segments, event))
    touched.set(place, place.content)
  }
  return true
}

function hasNewEvent(operations: ParsedSection['operations'], segments: readonly Segment[]): boolean {
  return eventRangesOf(operations).some(([start, end]) => {
    let event = start
    while (event < end && lvOf(segments, event) < 0) event -= lvOf(segments, event)
    return event < end
  })
}

/**
 * The units that a deletion removes are recorded one by one, so one author's run must not be much longer than the content can be. It may be
 * somewhat longer: units that it deletes may be missing here because of a fence that the sender knew and that has yet to arrive.
 */
function checkDeletions(parsed: readonly ParsedSection[], segments: readonly Segment[]): void {
  let ends: readonly number[] | undefined
  const spanEnds = (): readonly number[] => (ends ??= segments.map(endOf))
  for (const { place, epoch, operations } of parsed) {
    if (epoch < place.epoch || !isSequence(place.content)) continue
    if (place.content.beyondEnd(operations, epoch === place.epoch, spanEnds, 'units') > maxBeyondEnd)
      throw new NitroError('LimitExceeded', `a deletion of ${maxBeyondEnd} units more than there are`)
  }
}

/**
 * An update with undo operations must have the matching format version, and must not undo events before its authors'
 * first.
 */
function checkUndos({ takesBack }: Update, parsed: readonly ParsedSection[], segments: readonly Segment[]): void {
  const found = parsed.filter(({ operations }) => operations.runs.takesBack)
  if (found.length > 0 !== takesBack) throw notCanonical('the version of an update')
  for (const { operations } of found) {
    let at = 0
    operations.runs.eachTakeBack((event, end, back) => {
      for (let next = event; next < end; next = endOf(segments[at] as Segment)) {
        while (next >= endOf(segments[at] as Segment)) at++
        const { span, event: first } = segments[at] as Segment
        if (span.seq + next - first < back) throw notCanonical('an event before the first is taken back')
      }
    })
  }
}

/** Brings the operations that sequences have received into their contents. */
export function integrate(state: DocState, touched: TouchedSequences, patcher: Patcher | undefined): void {
  for (const [place, content] of touched) {
    // Another epoch may have begun since.
    if (place.content === content) content.integrate(state.graph.length, patcher?.editsOf(place))
  }
}

function segmentsOf(spans: readonly WireSpan[]): Segment[] {
  let event = 0
  return spans.map((span) => {
    const segment = { span, event, known: 0, lv: -1, whole: false, parents: [] }
    event += span.length
    return segment
  })
}

function placesOf(state: DocState, { places }: Update, isAnonymous: boolean): Place[] {
  const made: Place[] = []
  for (const { parent, tag, name } of places) {
    made.push(state.forest.child(parent < 0 ? undefined : made[parent], tag, isAnonymous ? '' : name))
  }
  return made
}

function checkRows(places: readonly Place[], { rows }: Update, segments: readonly Segment[]): void {
  let at = 0
  for (const row of rows) {
    while (row.position >= endOf(segments[at] as Segment)) at++
    if (row.kind === fenceKind) continue
    const { content } = places[row.place] as Place
    if (isSequence(content)) throw notCanonical('a row of a sequence')
    const { kind, key, value } = row
    const { span, event } = segments[at] as Segment
    content.type.check({ rid: span.rid, seq: span.seq + row.position - event, kind, high: 0, low: 0, key, value })
  }
}

function parseSections(
  places: readonly Place[],
  update: Update,
  segments: readonly Segment[],
  forgotten: ErasureCheck,
): ParsedSection[] {
  const last = segments.at(-1)
  const events = last === undefined ? 0 : endOf(last)
  const parsed: ParsedSection[] = []
  for (const { place, start, end } of update.sections) {
    if (start === end) continue
    const at = places[place] as Place
    const reader = new ByteReader(update.bytes, start, end)
    const operations = (at.content as SequenceContent).readOperations(reader, events, forgotten)
    if (reader.remaining > 0) throw notCanonical(`${reader.remaining} bytes left over in a section`)
    parsed.push({ place: at, epoch: update.places[place]?.epoch ?? 0, operations })
  }
  return parsed
}

/** Events without content must be covered by the update's base. New ones take room, so their number is limited. */
function forgottenOf({ graph }: DocState, { base }: Update, segments: readonly Segment[]): ErasureCheck {
  if (base === undefined) return nothingForgotten
  const { version } = readBase(base)
  let count = 0
  let at = 0
  return (from, to) => {
    if (at >= segments.length || from < (segments[at] as Segment).event) at = 0
    for (let event = from; event < to;) {
      while (event >= endOf(segments[at] as Segment)) at++
      const segment = segments[at] as Segment
      const { rid, seq } = segment.span
      const offset = seq - segment.event
      const end = Math.min(to, endOf(segment))
      if (end + offset > (version.get(rid) ?? 0)) throw notCanonical('content is missing that the base does not cover')
      count += Math.max(0, end + offset - Math.max(event + offset, graph.nextSeq(rid)))
      event = end
    }
    if (count > maxForgotten) throw new NitroError('LimitExceeded', `more than ${maxForgotten} units without content`)
  }
}

function addSpan(state: DocState, segment: Segment): void {
  const { graph } = state
  const { rid, seq, length, parents } = segment.span
  const known = Math.min(length, graph.nextSeq(rid) - seq)
  segment.known = known
  if (known === length) return
  const lvs = known > 0 ? [graph.lvOf(rid, seq + known - 1)] : parents.map((dot) => graph.lvOf(dot.rid, dot.seq))
  if (lvs.length > 1) lvs.sort((a, b) => a - b)
  const named = (lvs[0] as number) < graph.base ? collapseSnapshotParents(lvs, graph.base) : lvs
  // A walk through the graph from an unknown event would never end.
  assert(named[0] !== -1, 'the parents of an event arrive before it')
  segment.parents = parentsFor(graph, rid, seq + known, named)
  if (segment.parents !== named && !sameFrontier(segment.parents, named)) state.amended = true
  segment.whole = graph.isFrontier(segment.parents)
  segment.lv = graph.add(rid, seq + known, length - known, segment.parents)
}

/** All discarded events count as one parent, and only if there is no other. */
function collapseSnapshotParents(parents: readonly number[], base: number): readonly number[] {
  const above = parents.filter((lv) => lv >= base)
  return above.length > 0 ? above : [base - 1]
}

function applyRows(
  state: DocState,
  rows: readonly Row[],
  addresses: readonly number[],
  segments: readonly Segment[],
  patcher: Patcher | undefined,
): void {
  const past = new RowPast(state.graph)
  let at = -1
  let end = 0
  for (const row of rows) {
    const { position, kind, high, low, key, value } = row
    while (position >= end) end = endOf(segments[++at] as Segment)
    const { span, event, known, lv, parents, whole } = segments[at] as Segment
    const offset = position - event
    if (offset < known) continue
    if (past.entered !== span) past.enter(span, known, parents, whole)
    const seq = span.seq + offset
    const op = { rid: span.rid, seq, kind, high, low, key, value }
    const address = addresses[row.place] as number
    patcher?.note(state.addresses[address] as { place: Place; epoch: number }, op)
    state.carryOut(address, op, past.at(seq))
    state.journal.push(address, lv + offset - known, row)
  }
}

function endOf({ event, span }: Segment): number {
  return event + span.length
}

/** The LV of an event of the update; for an event known before, minus the number of known events in its span from it on. */
function lvOf(segments: readonly Segment[], event: number): number {
  let low = 0
  let high = segments.length - 1
  while (low < high) {
    const middle = (low + high + 1) >> 1
    if ((segments[middle] as Segment).event <= event) low = middle
    else high = middle - 1
  }
  const segment = segments[low] as Segment
  const offset = event - segment.event - segment.known
  return offset < 0 ? offset : segment.lv + offset
}
