/**
 * The ground of an update as bytes: what is left of a document's sequences below its floor, and what is known of the events there.
 *
 *   writers     how many events the newest writers had made, the earliest writer first, and whose last event is a head of the floor
 *   ids         the other writers whose names are left
 *   places      the sequences, with what contains them
 *   sequences   for each: the names of its units, as runs; its content, in the form of its type
 */
import type { ByteReader, ByteWriter } from '../../base/index.ts'
import type { NameRun } from '../graph/ground.ts'
import type { Dot } from '../kernel/dot.ts'
import { compareDots, maxReplicaId, maxSeq } from '../kernel/dot.ts'
import { notCanonical } from './errors.ts'
import type { WirePlace } from './update.ts'
import { firstSequenceTag, readPlaces, writePlaces } from './update.ts'

/** The newest writers whose events are still known, at most. */
const writersMax = 1000
/** The most bytes that they take. */
const writersBytesMax = 8192

/** What a document knows of the events that it has forgotten. */
export interface FloorRecord {
  /** By writer, the earliest first, how many events were forgotten. Others may have had some, too: these are not known any more. */
  readonly counts: ReadonlyMap<number, number>
  /** The last events, by replica. Each is the last one of its writer. An event that follows the floor directly names all of them. */
  readonly heads: readonly Dot[]
}

/** What is left of a sequence. */
export interface GroundPart {
  readonly names: readonly NameRun[]
  readonly content: Uint8Array
}

/** A ground, taken apart. */
export interface GroundParts extends FloorRecord {
  readonly places: readonly WirePlace[]
  /** One for each place that is a sequence. */
  readonly parts: readonly GroundPart[]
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

export function writeGroundParts(writer: ByteWriter, { counts, heads, places, parts }: GroundParts): void {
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

/** Reads only the places of what {@link writeGroundParts} wrote. Throws `NotCanonical` or `MalformedFrame`. */
export function readGroundPlaces(reader: ByteReader): WirePlace[] {
  readIds(reader, readWriters(reader))
  return readPlaces(reader)
}

/** Reads what {@link writeGroundParts} wrote. Throws `NotCanonical` or `MalformedFrame`. */
export function readGroundParts(reader: ByteReader): GroundParts {
  const floor = readWriters(reader)
  const ids = readIds(reader, floor)
  const places = readPlaces(reader)
  const holders = new Set(places.map(({ parent }) => parent))
  const used = new Set<number>()
  const parts: GroundPart[] = []
  for (const [i, { tag }] of places.entries()) {
    if (tag >= firstSequenceTag) parts.push({ names: readNames(reader, ids, floor, used), content: reader.blob() })
    else if (!holders.has(i)) throw notCanonical('a place that nothing is about')
  }
  reader.finish()
  for (let i = floor.counts.size; i < ids.length; i++) if (!used.has(i)) throw notCanonical('an id without names')
  return { ...floor, places, parts }
}

/** Reads the first part of a ground. Throws `NotCanonical` or `MalformedFrame`. */
export function readWriters(reader: ByteReader): FloorRecord {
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

/** The ids that names refer to by their places in this list. */
function readIds(reader: ByteReader, { counts }: FloorRecord): number[] {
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

function readNames(reader: ByteReader, ids: readonly number[], { counts }: FloorRecord, used: Set<number>): NameRun[] {
  const runs = reader.uint()
  if (runs * 3 > reader.remaining) throw notCanonical('more names than bytes')
  const names: NameRun[] = []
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
