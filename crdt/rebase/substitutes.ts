/**
 * Records in a document which events were rebased, and under which ids.
 *
 * A *substitute* is a writer that repeats consecutive events of one original writer, one event for each. So its record and
 * its event count say which events it covers, and translate the ids of characters, elements and nodes:
 *
 *     record of s: origin a, from 7, start 1        s0 is the record, s1 repeats a7, s2 repeats a8, and so on
 *
 * Two writers that cover the same event are *rivals*, and no document may have both.
 */
import { ByteReader } from '../../base/index.ts'
import type { Value } from '../../base/index.ts'
import { decoding } from '../codec/errors.ts'
import { readUpdate } from '../codec/update.ts'
import type { DocCore } from '../doc/core.ts'
import { spansIn } from '../codec/spans.ts'
import { prepare } from '../doc/receive.ts'
import type { TextContent } from '../doc/sequence-types.ts'
import { DocState, shapesOf } from '../doc/state.ts'
import type { Dot } from '../kernel/dot.ts'
import { endAnchor, startAnchor } from '../text/anchors.ts'
import type { MarkBody } from '../text/marks.ts'
import { registerOps, registerType } from '../types/register.ts'
import { earlierWritersOf } from './earlier-writers.ts'
import { isReserved, recordsIn, reservedName } from './reserved.ts'
import { isSubstituteId } from './writer-ids.ts'

export interface Substitute {
  readonly rid: number
  /** The writer that first made the events. It is never a substitute. */
  readonly origin: number
  /** The first event of the origin that is repeated, and the event of the substitute that repeats it. */
  readonly from: number
  readonly start: number
}

const tables = new WeakMap<TextContent, Substitutes>()

export class Substitutes {
  private readonly state: DocState
  private readonly byId = new Map<number, Substitute>()
  private readonly byOrigin = new Map<number, Substitute[]>()
  private marksRead = 0
  private earlier: { readonly counts: ReadonlyMap<number, number>; readonly limit: Dot | undefined } | undefined

  private constructor(state: DocState) {
    this.state = state
  }

  /** The current records of a document. */
  static of({ core: { state } }: { readonly core: Pick<DocCore, 'state'> }): Substitutes {
    const text = recordsIn(state).content as TextContent
    const table = tables.get(text) ?? new Substitutes(state)
    tables.set(text, table)
    for (const mark of text.marks.items.slice(table.marksRead)) table.read(mark)
    table.marksRead = text.marks.items.length
    return table
  }

  private read(mark: MarkBody): void {
    const one = substituteOf(mark)
    if (one === undefined || this.byId.has(one.rid)) return
    this.byId.set(one.rid, one)
    this.byOrigin.set(one.origin, [...this.ofOrigin(one.origin), one])
  }

  get(rid: number): Substitute | undefined {
    return this.byId.get(rid)
  }

  ofOrigin(origin: number): readonly Substitute[] {
    return this.byOrigin.get(origin) ?? []
  }

  /** A writer's event count, also if it has left the snapshot; 0 if it is unknown or forgotten. */
  countOf(rid: number): number {
    return this.state.graph.nextSeq(rid) || (this.readEarlier().counts.get(rid) ?? 0)
  }

  /** No event of a forgotten writer has seen this one. Undefined if no writer is forgotten. */
  get forgottenUpTo(): Dot | undefined {
    return this.readEarlier().limit
  }

  private readEarlier(): NonNullable<Substitutes['earlier']> {
    if (this.earlier !== undefined) return this.earlier
    const { writers, limit } = earlierWritersOf(this.state)
    const counts = new Map(limit && [limit])
    for (const [rid, count] of writers) counts.set(rid, count)
    return (this.earlier = { counts, limit: limit && { rid: limit[0], seq: limit[1] - 1 } })
  }

  /** The id under which an event was first made. */
  originOf(dot: Dot): Dot {
    const one = this.byId.get(dot.rid)
    return one === undefined || dot.seq < one.start ? dot : { rid: one.origin, seq: one.from + dot.seq - one.start }
  }

  /** The id that an event of another document has here; undefined if it is not known to be here. */
  find(dot: Dot, other: Substitutes): Dot | undefined {
    if (dot.seq < this.countOf(dot.rid)) return dot
    const origin = other.originOf(dot)
    if (origin.seq < this.countOf(origin.rid)) return origin
    for (const { rid, from, start } of this.ofOrigin(origin.rid)) {
      const seq = start + origin.seq - from
      if (seq >= start && seq < this.countOf(rid)) return { rid, seq }
    }
    return undefined
  }

  /** The writers of these updates that have a rival, each with that rival. Throws `NotCanonical`, `UnsupportedFormat`. */
  rivalsOf(updates: readonly Uint8Array[]): (readonly [theirs: number, ours: number])[] {
    const { graph } = this.state
    const counts = new Map<number, number>()
    const added: Substitute[] = []
    for (const update of updates) {
      const spans = spansIn(update).filter(({ rid, seq, length }) => seq + length > graph.nextSeq(rid))
      for (const { rid, seq, length } of spans) counts.set(rid, Math.max(seq + length, counts.get(rid) ?? 0))
      if (spans.some(({ rid, seq }) => seq === 0 && isSubstituteId(rid))) added.push(...substitutesIn(update))
    }
    if (added.length + this.byId.size === 0) return []
    const endOf = ({ rid, from, start }: Substitute): number => from + (counts.get(rid) ?? this.countOf(rid)) - start
    return [...counts.keys()].flatMap((rid) => {
      const one = this.byId.get(rid) ?? added.find((other) => other.rid === rid) ?? asItself(rid)
      return [asItself(one.origin), ...this.ofOrigin(one.origin)]
        .filter((other) => other.rid !== rid && Math.max(one.from, other.from) < Math.min(endOf(one), endOf(other)))
        .map((other) => [rid, other.rid] as const)
    })
  }

  /**
   * Makes the current writer, which has no events yet, a substitute. It must then make so many further `records` before it repeats
   * an event. Removes the records of writers that compaction has forgotten.
   */
  begin(core: DocCore, { rid: origin, seq: from }: Dot, records: number): void {
    const place = recordsIn(this.state)
    const text = place.content as TextContent
    const write = (rid: number, value: Value): void => {
      const lv = core.startEdit(place, text, 1)
      this.read(text.markBetween({ start: startAnchor, end: endAnchor }, String(rid), value, false, lv))
    }
    const forgotten = [...this.byId.keys()].filter((rid) => this.countOf(rid) === 0)
    // The last number has no meaning any more, but a record without it would be ignored.
    write(core.replica, [origin, from, 1 + forgotten.length + records, 0])
    for (const rid of forgotten) {
      write(rid, null)
      this.byId.delete(rid)
    }
  }
}

/** Adds events without effect. They also show that their writer is in a mesh, and respects substitutes. */
export function pad(core: DocCore, count: number): void {
  const place = core.state.forest.child(undefined, registerType.tag, reservedName)
  for (let i = 0; i < count; i++) core.performUnnoticed(place, registerOps.reset)
}

/** The writers that have called {@link pad}, as far as the history goes back. */
export function paddingWriters(state: DocState): Set<number> {
  const rows = state.journal.read(0, state.graph.length).filter(({ place }) => isReserved(state.address(place).place))
  return new Set(rows.map(({ position }) => state.graph.dotOf(position).rid))
}

/** An original writer, which covers its own events. */
export function asItself(rid: number): Substitute {
  return { rid, origin: rid, from: 0, start: 0 }
}

/** Any writer can make such a mark, so one of another form is ignored. */
function substituteOf({ key, value }: MarkBody): Substitute | undefined {
  const numbers: readonly unknown[] = [Number(key), ...(Array.isArray(value) ? (value as readonly Value[]) : [])]
  if (numbers.length < 5 || !numbers.every((one) => Number.isSafeInteger(one) && (one as number) >= 0)) return undefined
  const [rid, origin, from, start] = numbers as [number, number, number, number]
  return isSubstituteId(rid) ? { rid, origin, from, start } : undefined
}

/** The substitutes that begin in an update. Throws `NotCanonical`, `UnsupportedFormat`. */
export function substitutesIn(update: Uint8Array): Substitute[] {
  return spansIn(update).some(({ rid, seq }) => seq === 0 && isSubstituteId(rid)) ? substitutesInHistory(update) : []
}

/** The same for the events of an update that may be a whole document. */
export function substitutesInHistory(update: Uint8Array): Substitute[] {
  const read = decoding(() => readUpdate(new ByteReader(update), shapesOf))
  const begun = new Set(read.spans.filter(({ rid, seq }) => seq === 0 && isSubstituteId(rid)).map(({ rid }) => rid))
  if (begun.size === 0) return []
  const { parsed } = decoding(() => prepare(new DocState(), read))
  const marks = parsed.flatMap(({ place, operations }) => (isReserved(place) ? (operations.marks ?? []) : []))
  return marks.flatMap(({ item }) => substituteOf(item) ?? []).filter(({ rid }) => begun.has(rid))
}
