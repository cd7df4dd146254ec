/**
 * Encodes and decodes the snapshot that replaces a document's discarded history (the field `ground` of an update). It
 * holds the texts and lists at the compaction frontier, and a summary of the events before it.
 *
 *   writers     the event counts of the most recent writers, earliest first, each with a bit for "its last event is a head"
 *   ids         the other writers that element ids still refer to
 *   places      the sequences, and the maps that contain them
 *   sequences   for each: the ids of its units, as runs; then its content, in the encoding of its type
 */
import type { ByteReader, ByteWriter } from '../../base/index.ts'
import type { IdRun } from '../graph/snapshot.ts'
import type { Dot } from '../kernel/dot.ts'
import { compareDots, maxReplicaId, maxSeq } from '../kernel/dot.ts'
import { notCanonical } from './errors.ts'
import type { WirePlace } from './update.ts'
import { firstSequenceTag, readPlaces, writePlaces } from './update.ts'

/** How many of the most recent writers keep their event counts. */
const writersMax = 1000
/** The size limit for those counts, in bytes. */
const writersBytesMax = 8192

/** The summary that a document keeps of its discarded events. */
export interface FrontierRecord {
  /** The number of discarded events of each writer, earliest writer first. Old writers may be missing. */
  readonly counts: ReadonlyMap<number, number>
  /**
   * The heads of the frontier, sorted by replica. Each is its writer's last discarded event. An event directly after
   * the frontier has all of them as parents.
   */
  readonly heads: readonly Dot[]
}

/** The snapshot of one sequence. */
export interface SequenceSnapshot {
  readonly names: readonly IdRun[]
  readonly content: Uint8Array
}

/** A decoded snapshot. */
export interface SnapshotParts extends FrontierRecord {
  readonly places: readonly WirePlace[]
  /** One for each place that is a sequence. */
  readonly parts: readonly SequenceSnapshot[]
}

/** The writers to keep, the earliest first: the newest ones, and all whose last events are heads. */
export function keptWriters(
  writers: readonly (readonly [number, number])[],
  heads: readonly Dot[],
): (readonly [number, number])[] {
  const ends = new Set(heads.map(({ rid }) => rid))
  let bytes = 0
  let from = writers.length
  while (from > 0 && writers.length - from < writersMax) {
    const [rid, count] = writers[from - 1] as readonly [number, number]
    bytes += uintBytes(rid) + uintBytes(2 * count)
    if (bytes > writersBytesMax) break
    from--
  }
  return writers.filter(([rid], i) => i >= from || ends.has(rid))
}

function uintBytes(value: number): number {
  let bytes = 1
  for (let rest = value; rest >= 0x80; rest = Math.floor(rest / 0x80)) bytes++
  return bytes
}

export function writeSnapshotParts(writer: ByteWriter, { counts, heads, places, parts }: SnapshotParts): void {
  const ends = new Set(heads.map(({ rid }) => rid))
  writer.uint(counts.size)
  for (const [rid, count] of counts) {
    writer.uint(rid)
    writer.uint(2 * count + (ends.has(rid) ? 1 : 0))
  }
  const index = new Map([...counts.keys()].map((rid, i) => [rid, i]))
  const others = new Set<number>()
  for (const { names } of parts) for (const { rid } of names) if (!index.has(rid)) others.add(rid)
  writer.uint(others.size)
  for (const rid of [...others].sort((a, b) => a - b)) {
    index.set(rid, index.size)
    writer.uint(rid)
  }
  writePlaces(writer, places)
  for (const { names, content } of parts) {
    writer.uint(names.length)
    for (const { rid, seq, length } of names) {
      writer.uint(index.get(rid) as number)
      writer.uint(seq)
      writer.uint(length - 1)
    }
    writer.blob(content)
  }
}

/** Reads only the places that {@link writeSnapshotParts} wrote. Throws `NotCanonical` or `MalformedFrame`. */
export function readSnapshotPlaces(reader: ByteReader): WirePlace[] {
  readIds(reader, readWriters(reader))
  return readPlaces(reader)
}

/** Reads what {@link writeSnapshotParts} wrote. Throws `NotCanonical` or `MalformedFrame`. */
export function readSnapshotParts(reader: ByteReader): SnapshotParts {
  const frontier = readWriters(reader)
  const ids = readIds(reader, frontier)
  const places = readPlaces(reader)
  const holders = new Set(places.map(({ parent }) => parent))
  const used = new Set<number>()
  const parts: SequenceSnapshot[] = []
  for (const [i, { tag }] of places.entries()) {
    if (tag >= firstSequenceTag) parts.push({ names: readNames(reader, ids, frontier, used), content: reader.blob() })
    else if (!holders.has(i)) throw notCanonical('a place that nothing is about')
  }
  reader.finish()
  for (let i = frontier.counts.size; i < ids.length; i++) if (!used.has(i)) throw notCanonical('an id without names')
  return { ...frontier, places, parts }
}

/** Reads the writers at the start of a snapshot. Throws `NotCanonical` or `MalformedFrame`. */
export function readWriters(reader: ByteReader): FrontierRecord {
  const counts = new Map<number, number>()
  const heads: Dot[] = []
  const writers = reader.uint()
  if (writers * 2 > reader.remaining) throw notCanonical('more writers than bytes')
  for (let i = 0; i < writers; i++) {
    const rid = reader.uint()
    const code = reader.uint()
    const count = Math.floor(code / 2)
    if (rid > maxReplicaId || counts.has(rid) || count === 0 || count > maxSeq) throw notCanonical('a writer')
    counts.set(rid, count)
    if (code % 2 === 1) heads.push({ rid, seq: count - 1 })
  }
  if (heads.length === 0) throw notCanonical('a floor without heads')
  if (keptWriters([...counts], heads).length < counts.size) throw notCanonical('more writers than are kept')
  return { counts, heads: heads.sort(compareDots) }
}

/** Returns the table of writer ids, to which element ids refer by index. */
function readIds(reader: ByteReader, { counts }: FrontierRecord): number[] {
  const ids = [...counts.keys()]
  const others = reader.uint()
  if (others > reader.remaining) throw notCanonical('more ids than bytes')
  let last = -1
  for (let i = 0; i < others; i++) {
    const rid = reader.uint()
    if (rid <= last || rid > maxReplicaId || counts.has(rid)) throw notCanonical('ids out of order')
    last = rid
    ids.push(last)
  }
  return ids
}

function readNames(reader: ByteReader, ids: readonly number[], { counts }: FrontierRecord, used: Set<number>): IdRun[] {
  const runs = reader.uint()
  if (runs * 3 > reader.remaining) throw notCanonical('more names than bytes')
  const names: IdRun[] = []
  for (let i = 0; i < runs; i++) {
    const id = reader.uint()
    const rid = ids[id]
    const seq = reader.uint()
    const length = reader.uint() + 1
    const last = names.at(-1)
    if (rid === undefined || seq + length > (counts.get(rid) ?? maxSeq)) throw notCanonical('a name')
    if (last?.rid === rid && last.seq + last.length === seq) throw notCanonical('names cut in two')
    used.add(id)
    names.push({ rid, seq, length })
  }
  return names
}
