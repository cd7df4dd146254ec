/**
 * Builds and loads the snapshot that replaces a document's events before its compaction frontier, a version that all
 * later events have seen. No events, operations or deleted text remain from before it. The snapshot holds the content
 * of texts and lists, with ids and marks. All other values are in the base (`base.ts`).
 */
import { ByteReader, ByteWriter } from '../../base/index.ts'
import { decoding, notCanonical } from '../codec/errors.ts'
import type { FrontierRecord, SequenceSnapshot, SnapshotParts } from '../codec/snapshot.ts'
import {
  keptWriters,
  readSnapshotParts,
  readSnapshotPlaces,
  readWriters,
  writeSnapshotParts,
} from '../codec/snapshot.ts'
import type { WireSpan } from '../codec/spans.ts'
import { fractionsCoded } from '../codec/tally.ts'
import type { WirePlace } from '../codec/update.ts'
import { firstSequenceTag } from '../codec/update.ts'
import type { CausalGraph } from '../graph/graph.ts'
import { SnapshotLvs } from '../graph/snapshot.ts'
import type { Dot } from '../kernel/dot.ts'
import { dotsOf } from './collect-spans.ts'
import { numberPlaces } from './numbering.ts'
import type { SequenceContent } from './sequence.ts'
import type { Place } from './state.ts'
import { DocState } from './state.ts'

/** Reads only the compaction frontier from an update's snapshot. Throws `NotCanonical`. */
export function readFrontier(snapshot: Uint8Array): FrontierRecord {
  return decoding(() => readWriters(new ByteReader(snapshot)))
}

/** Encodes the snapshot; `state` is the document at the compaction frontier. */
export function writeSnapshot(state: DocState): Uint8Array {
  const { graph } = state
  const heads = dotsOf(graph, graph.frontier)
  const left = new Map<Place, SequenceSnapshot>()
  for (const [place, sequence] of state.sequences()) {
    const part = { names: sequence.names(), content: contentOf(sequence) }
    if (!isNothing(place, part)) left.set(place, part)
  }
  const { places, numbers } = numberPlaces(state, [], left.keys())
  const numberOf = (place: Place): number => numbers[state.addressOf(place)] as number
  const parts = [...left].sort(([a], [b]) => numberOf(a) - numberOf(b)).map(([, part]) => part)
  return bytesOf({ counts: new Map(keptWriters(writersOf(graph), heads)), heads, places, parts })
}

/**
 * Returns all known writers with their event counts, ordered by the depth of their last event, then by replica. Events
 * after a compaction frontier are deeper than all before it, so earlier compactions do not affect the order.
 */
export function writersOf(graph: CausalGraph): (readonly [number, number])[] {
  const after = [...graph.replicas()]
    .map((rid) => ({ rid, count: graph.nextSeq(rid), last: graph.lvOf(rid, graph.nextSeq(rid) - 1) }))
    .filter(({ last }) => last >= graph.base)
    .sort((a, b) => graph.depthOf(a.last) - graph.depthOf(b.last) || a.rid - b.rid)
    .map(({ rid, count }) => [rid, count] as const)
  const before = [...(graph.ground?.counts ?? [])].filter(([rid, count]) => graph.nextSeq(rid) === count)
  return [...before, ...after]
}

function bytesOf(parts: SnapshotParts): Uint8Array {
  const writer = new ByteWriter(1024)
  writeSnapshotParts(writer, parts)
  return writer.take()
}

function contentOf(sequence: SequenceContent): Uint8Array {
  const writer = new ByteWriter()
  sequence.writeGround(writer)
  return writer.take()
}

function isNothing({ type }: Place, { names, content }: SequenceSnapshot): boolean {
  return names.length === 0 && content.length <= contentOf(type.create() as SequenceContent).length
}

/** Loads the result of {@link writeSnapshot} into a document that has only its base. Throws `NotCanonical`. */
export function readSnapshot(snapshot: Uint8Array, state: DocState): void {
  decoding(() => {
    const { counts, heads, places, parts } = readSnapshotParts(new ByteReader(snapshot))
    const lvs = new SnapshotLvs()
    const begun: SequenceContent[] = []
    for (const place of placesOf(state, places)) {
      if (place.tag < firstSequenceTag) continue
      const part = parts[begun.length] as SequenceSnapshot
      if (isNothing(place, part)) throw notCanonical('an empty sequence')
      const reader = new ByteReader(part.content)
      const sequence = place.content as SequenceContent
      sequence.readGround(reader, part.names, lvs)
      reader.finish()
      begun.push(sequence)
    }
    if (!lvs.names.unique) throw notCanonical('two things with one name')
    if (lvs.length === 0) lvs.take(1)
    state.graph.begin({ counts, heads, names: lvs.names, length: lvs.length })
    for (const sequence of begun) sequence.integrate(lvs.length)
  })
}

/** Whether a valid snapshot holds a fraction. This decodes all of it. */
export function snapshotHasFractions(snapshot: Uint8Array): boolean {
  const fractions = fractionsCoded()
  readSnapshot(snapshot, new DocState())
  return fractionsCoded() !== fractions
}

function placesOf(state: DocState, places: readonly WirePlace[]): Place[] {
  const made: Place[] = []
  for (const { parent, tag, name } of places)
    made.push(state.forest.child(parent < 0 ? undefined : made[parent], tag, name))
  return made
}

/** Returns the snapshot without the sequences whose roots have been fenced since. */
export function currentSnapshot(snapshot: Uint8Array, state: DocState): Uint8Array {
  const places = readSnapshotPlaces(new ByteReader(snapshot))
  const here = placesOf(state, places)
  if (places.every(({ epoch }, i) => epoch === here[i]?.epoch)) return snapshot
  const { parts, ...frontier } = readSnapshotParts(new ByteReader(snapshot))
  const numbers: number[] = []
  const left: WirePlace[] = []
  for (const [i, place] of places.entries()) {
    const parent = place.parent < 0 ? -1 : (numbers[place.parent] as number)
    if (place.epoch === here[i]?.epoch) numbers[i] = left.push({ ...place, parent }) - 1
  }
  const sequences = places.flatMap(({ tag }, i) => (tag < firstSequenceTag ? [] : [i]))
  return bytesOf({ ...frontier, places: left, parts: parts.filter((_part, i) => (sequences[i] as number) in numbers) })
}

/**
 * Throws unless all spans come after the compaction frontier, and have as parents either exactly its heads or none of
 * its events.
 */
export function checkAbove(spans: readonly WireSpan[], { counts, heads }: FrontierRecord): void {
  for (const { rid, seq, parents } of spans) {
    if (seq < (counts.get(rid) ?? 0)) throw notCanonical('an event below the floor')
    const isBelow = parents.some((parent) => parent.seq < (counts.get(parent.rid) ?? 0))
    const isDirect = parents.length === heads.length && parents.every((parent, i) => isSame(parent, heads[i] as Dot))
    if (isBelow && !isDirect) throw notCanonical('an event that names not just the heads of the floor')
  }
}

function isSame(a: Dot, b: Dot): boolean {
  return a.rid === b.rid && a.seq === b.seq
}
