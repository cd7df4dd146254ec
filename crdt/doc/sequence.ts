/** The interface through which a document uses a text or list. */
import type { ByteReader, ByteWriter, Value } from '../../base/index.ts'
import { firstSequenceTag } from '../codec/update.ts'
import type { Cell } from '../kernel/cell.ts'
import type { Content, ContentType } from '../kernel/container.ts'
import type { SnapshotLvs, IdRun } from '../graph/snapshot.ts'
import type { Ranges } from '../graph/walk.ts'
import type { ErasureCheck } from '../text/erasure.ts'
import type { LvOf } from '../text/exchange.ts'
import type { DocCore, LocalEdit } from './core.ts'
import type { Place } from './state.ts'
import type { MarkBody, MarkedSpan } from '../text/marks.ts'
import type { OpLog } from '../text/op-log.ts'
import type { Reversal } from '../text/reversal.ts'
import type { RunColumns } from '../text/run-codec.ts'
import type { Overreach, SequencePatch } from '../text/sequence.ts'
import type { SideOperation } from '../text/side-log.ts'

/** An edit of a text or list. */
export type Edit = SequencePatch<unknown>

/** The operations of one sequence in an update. Only texts have marks, and only movable lists have sets. */
export interface SectionOperations {
  readonly runs: RunColumns
  readonly marks?: readonly SideOperation<MarkBody>[]
  readonly sets?: readonly SideOperation<unknown>[]
}

/** The events of the operations, as ranges `[start, end)` of their numbers in the update. */
export function eventRangesOf({ runs, marks = [], sets = [] }: SectionOperations): (readonly [number, number])[] {
  const ranges = [...marks, ...sets].map(({ event }) => [event, event + 1] as const)
  for (let run = 0; run < runs.runs; run++) {
    const start = runs.events[run] as number
    ranges.push([start, start + (runs.lengths[run] as number)])
  }
  return ranges
}

/** A sequence in a place of a document. */
export interface SequenceContent extends Content {
  readonly type: ContentType<SequenceContent>
  /** For texts: must be called before a change after which {@link marksAfter} is asked. */
  followMarks?(): void
  /** For texts: the marks, if they do not follow from these edits. */
  marksAfter?(edits: readonly Edit[]): readonly MarkedSpan[] | undefined
  /** Deletes everything, as a local edit. */
  takeAll(core: DocCore, place: Place): void
  /** Whether there are operations with LVs in [from, to). */
  hasOperations(from: number, to: number): boolean
  readonly log: OpLog
  /** The ids of all units or elements, in order. */
  names(): readonly IdRun[]
  /** Appends the sequence's snapshot, apart from the ids. */
  writeGround(writer: ByteWriter): void
  /** Loads a snapshot into an empty sequence. Throws `NotCanonical` or `MalformedFrame`. */
  readGround(reader: ByteReader, names: readonly IdRun[], lvs: SnapshotLvs): void
  /** Whether the ranges of LVs contain undo operations. */
  takesBack(ranges: Ranges): boolean
  /** Appends the operations with LVs in the ranges; the n-th event of the ranges, in order, is called n. */
  writeOperations(writer: ByteWriter, ranges: Ranges): void
  /**
   * Reads what {@link writeOperations} wrote and keeps it for {@link receive}, checking everything that can be checked without the
   * document. `events` is the number of events; `forgotten` checks the events without content. Throws `NotCanonical` or `MalformedFrame`,
   * and what `forgotten` throws.
   */
  readOperations(reader: ByteReader, events: number, forgotten: ErasureCheck): SectionOperations
  /**
   * How far the deletions in these operations go beyond all units ever inserted. If the sequence is not
   * `known`, only units that the operations themselves insert count. `spanEnds` gives the ends of the spans of their events.
   */
  beyondEnd(operations: unknown, known: boolean, spanEnds: () => readonly number[], measure?: Overreach): number
  receive(operations: unknown, lvOf: LvOf): void
  /** How many units have no content any more; 0 for movable lists, which keep their content. */
  readonly forgotten?: number
  /** Drops the content of at most `unitsMax` units deleted at a version that all future operations include; returns of how many. */
  forget?(version: readonly number[], unitsMax: number): number
  /** Brings everything with LVs below `end` into the content and adds the edits to the list. */
  integrate(end: number, edits?: Edit[]): void
  /** Returns the operations that undo the local events `[start, end)`, as far as those are still in effect. */
  reversals(start: number, end: number): readonly Reversal[]
  /**
   * Performs one of the {@link reversals} as events from `lv` on. `saved` is the content to restore, in case compaction
   * has dropped it.
   */
  reverse(reversal: Reversal, lv: number, saved?: unknown, edits?: Edit[]): void
  /**
   * Returns the content needed to undo the local events `[start, end)`; undefined if none is needed, or this type never
   * drops content.
   */
  save?(start: number, end: number): string | readonly Value[] | undefined
}

/** A text or plain list, whose units can only be inserted and deleted. */
export interface UnitSequence extends SequenceContent {
  readonly length: number
  /** Empty content. */
  readonly nothing: unknown
  /** Deletes units, as local operations from `lv` on. */
  delete(position: number, count: number, lv: number): void
  /** Inserts content, as local operations from `lv` on. */
  putIn(position: number, content: unknown, lv: number): void
  /** The content of [start, end). */
  slice(start: number, end: number): unknown
  /** Throws `InvalidArgument` unless the range is within the content. */
  check(position: number, count: number): void
}

/** Inserts content of `length` units, as a local edit. Throws `InvalidArgument` beyond the end. */
export function insertLocal(
  core: DocCore,
  place: Place,
  sequence: UnitSequence,
  position: number,
  content: unknown,
  length: number,
): void {
  sequence.check(position, 0)
  if (length === 0) return
  const lv = core.startEdit(place, sequence, length)
  sequence.putIn(position, content, lv)
  if (core.watched) core.edited(place, sequence, lv, length, [{ position, removed: 0, inserted: content }])
}

/** Deletes units, as a local edit. Throws `InvalidArgument` beyond the end. */
export function deleteLocal(
  core: DocCore,
  place: Place,
  sequence: UnitSequence,
  position: number,
  count: number,
): void {
  sequence.check(position, count)
  if (count === 0) return
  const lv = core.startEdit(place, sequence, count)
  sequence.delete(position, count, lv)
  if (core.watched) core.edited(place, sequence, lv, count, [{ position, removed: count, inserted: sequence.nothing }])
}

/**
 * Undoes a local edit. If that edit was itself an undo, the original events take effect again. `saved` is the result of
 * `save`, if compaction has dropped content since.
 */
export function undoEdit(core: DocCore, edit: LocalEdit, saved?: string | readonly Value[]): void {
  const { place, sequence, lv, length } = edit
  // The root has been fenced since.
  if (place.content !== sequence) return
  for (const reversal of sequence.reversals(lv, lv + length)) {
    const { offset, length: count } = reversal
    const edits: Edit[] = []
    const first = core.startEdit(place, sequence, count)
    sequence.reverse(reversal, first, saved?.slice(offset, offset + count), edits)
    core.edited(place, sequence, first, count, edits)
  }
}

export type DocContent = Cell | SequenceContent

export function isSequence(content: DocContent): content is SequenceContent {
  return content.type.tag >= firstSequenceTag
}
