/**
 * The shared implementation of the text and list CRDTs. It extends `LiveSequence` with encoding, anchors, undo,
 * compaction and reading past versions.
 */
import type { ByteReader, ByteWriter } from '../../base/index.ts'
import { assert } from '../../base/index.ts'
import type { SnapshotLvs, IdRun } from '../graph/snapshot.ts'
import type { Ranges } from '../graph/walk.ts'
import { diff } from '../graph/walk.ts'
import type { Anchor, Side } from './anchors.ts'
import { endAnchor, startAnchor } from './anchors.ts'
import type { ErasureCheck } from './erasure.ts'
import { RangeSet, nothingForgotten, rangesOf, readErased, writeErased } from './erasure.ts'
import { collectRuns, namesOf, positionAfter, takeRuns } from './exchange.ts'
import type { LvOf } from './exchange.ts'
import { LiveSequence } from './live-sequence.ts'
import type { SequencePatch } from './live-sequence.ts'
import { hasContent, opKind } from './op-log.ts'
import type { OpKind } from './op-log.ts'
import type { Reversal } from './reversal.ts'
import { reversalsOf } from './reversal.ts'
import type { Units } from './rope.ts'
import { RunColumns, readRuns, writeRuns } from './run-codec.ts'
import type { Walker } from './walker.ts'

export type { SequencePatch } from './live-sequence.ts'

/** Operations that were read from bytes and checked, for {@link Sequence.receive}. */
export interface ReadOperations<Stored> {
  readonly runs: RunColumns
  /** Which of the inserted units, counted from 0, have no content any more. */
  readonly erased: RangeSet
  /** The content of the other units. */
  readonly stored: Stored
}

/**
 * Two measures of how far deletions go beyond the end of a sequence. `reach` is the greatest distance from the end, and `units` the
 * most units beyond the end that one run deletes within one span.
 */
export type Overreach = 'reach' | 'units'

/** Common part of texts and lists. `Stored` is inserted content as it is read from bytes. */
export abstract class Sequence<Content, Stored, U extends Units> extends LiveSequence<Content, U> {
  /** Places in the store that have no content any more. */
  private readonly erased = new RangeSet()
  /** Memory for the runs that are being written; used again and again. */
  private readonly collected = new RunColumns()

  protected abstract joinContent(pieces: readonly Content[]): Content
  /** Writes the stored units of pieces `[start, end, start, end, ...]`. */
  protected abstract writeStored(writer: ByteWriter, pieces: readonly number[]): void
  /** Reads exactly `count` units. Throws `NotCanonical` or `MalformedFrame`. */
  protected abstract readStored(reader: ByteReader, count: number): Stored
  /** Appends units `[start, end)` of the content that was read to the store. */
  protected abstract appendStored(stored: Stored, start: number, end: number): void
  /** Appends content to the store. */
  protected abstract appendContent(content: Content): void
  /** Copies a unit within the store. */
  protected abstract copyStored(from: number, to: number): void
  /** Appends units without content to the store. */
  protected abstract appendErased(count: number): void
  /** Forgets the content of units `[start, end)` of the store. */
  protected abstract eraseStored(start: number, end: number): void

  /** Whether there are operations with LVs in `[start, end)`. */
  hasOperations(start: number, end: number): boolean {
    const run = this.log.firstRunFrom(start)
    return run < this.log.runs && this.log.lvs.at(run) < end
  }

  /** Whether the ranges of LVs contain undo operations. */
  takesBack(ranges: Ranges): boolean {
    return this.log.takesBack && pairs(ranges).some(([start, end]) => this.log.takeBackFrom(start, end) < end)
  }

  /** Appends the operations with LVs in the ranges. The n-th event of all ranges, in their order, is called n. */
  writeOperations(writer: ByteWriter, ranges: Ranges): void {
    const pieces = collectRuns(this.log, ranges, this.collected)
    writeRuns(writer, this.collected)
    this.writeStored(writer, writeErased(writer, this.erased, pieces))
  }

  /**
   * Reads what {@link writeOperations} wrote for so many events; `forgotten` checks the events without content. Changes nothing. Throws
   * `NotCanonical` or `MalformedFrame`, and what `forgotten` throws.
   */
  readOperations(
    reader: ByteReader,
    events: number,
    forgotten: ErasureCheck = nothingForgotten,
  ): ReadOperations<Stored> {
    const runs = readRuns(reader, events)
    const { erased, kept } = readErased(reader, runs, forgotten)
    return { runs, erased, stored: this.readStored(reader, kept) }
  }

  /**
   * How far deletions go beyond all units ever inserted, by these operations and before them; a hide does if it names more than these.
   * `known` is false for a sequence that the operations begin. `spanEnds` gives, ascending, the events at which another author or another
   * branch begins: a run may reach across them.
   */
  beyondEnd(
    { runs }: ReadOperations<Stored>,
    known: boolean,
    spanEnds: () => readonly number[],
    measure: Overreach = 'reach',
  ): number {
    const most = runs.inserted + (known ? this.log.inserted : 0)
    if (runs.furthest <= most) return 0
    const ends = spanEnds()
    let at = 0
    let beyond = 0
    for (let run = 0; run < runs.runs; run++) {
      const kind = runs.kinds[run] as OpKind
      if (hasContent(kind)) continue
      const start = runs.events[run] as number
      const end = start + (runs.lengths[run] as number)
      for (let event = start; event < end;) {
        while (at < ends.length && (ends[at] as number) <= event) at++
        const stop = Math.min(end, ends[at] ?? end)
        const position = positionAfter(kind, runs.positions[run] as number, event - start)
        const reach = kind === opKind.hide ? stop - event : position + (kind === opKind.delete ? stop - event : 1)
        beyond = Math.max(beyond, measure === 'reach' ? reach - most : Math.min(stop - event, reach - most))
        event = stop
      }
    }
    return beyond
  }

  /** Logs remote operations, to be integrated later. */
  receive({ runs, erased, stored }: ReadOperations<Stored>, lvOf: LvOf): void {
    const last = runs.runs - 1
    if (last < 0) return
    const end = (runs.events[last] as number) + (runs.lengths[last] as number) - 1
    const first = lvOf(0)
    if (first >= 0 && erased.empty && lvOf(end) === first + end) {
      // All operations are new and in one piece, as when a document is loaded.
      this.appendStored(stored, 0, runs.inserted)
      this.log.pushAll(runs, first)
      return
    }
    takeRuns(runs, lvOf, (kind, lv, count, position, content) => {
      if (hasContent(kind)) {
        if (erased.empty) {
          this.appendStored(stored, content, content + count)
          this.log.push(kind, lv, count, position)
          return
        }
        let place = this.log.inserted
        erased.cut([content, content + count], (start, end, inside) => {
          if (inside) {
            this.appendErased(end - start)
            this.erased.append(place, place + end - start)
          } else {
            const before = erased.countBefore(start)
            this.appendStored(stored, start - before, end - before)
          }
          place += end - start
        })
      }
      this.log.push(kind, lv, count, position)
    })
  }

  override restored(position: number, place: number, count: number, content: number, back: boolean): void {
    // Content that is forgotten here has arrived with the restore that brings it back.
    this.erased.cut([place, place + count], (start, end, inside) => {
      if (!inside) return
      for (let i = start - place; i < end - place; i++) this.copyStored(content + (back ? count - 1 - i : i), place + i)
    })
    super.restored(position, place, count, content, back)
  }

  /** How many units have no content any more. */
  get forgotten(): number {
    return this.erased.size
  }

  /**
   * Erases the content of at most `unitsMax` units that are deleted at a version, and returns how many. Every replica
   * must have these deletions, because older versions become unreadable. A replica that undoes such a deletion sends
   * the content along.
   */
  forget(version: readonly number[], unitsMax: number): number {
    const { log } = this
    const { tree } = this.movedTo(version)
    const gone: Ranges = []
    const shownThen: Ranges = []
    const shownNow: Ranges = []
    tree.seekStart()
    for (let more = tree.toNextItem(); more; more = tree.toNextRow()) {
      const place = log.contentOf(tree.id)
      const range = [place, place + tree.rest] as const
      if (tree.current > 1) gone.push(...range)
      else if (tree.current === 1) shownThen.push(...range)
      if (!tree.deleted) shownNow.push(...range)
    }
    // The content that came with restores has been copied to its own place.
    if (log.takesBack) for (const bound of this.restoredBy(version)) gone.push(bound)
    const added: Ranges = []
    let room = unitsMax
    rangesOf(gone).cut([0, log.inserted], (from, to, inside) => {
      if (!inside || room === 0) return
      this.erased.cut([from, to], (start, end, before) => {
        const count = before ? 0 : Math.min(end - start, room)
        if (count === 0) return
        room -= count
        added.push(start, start + count)
      })
    })
    this.erased.addAll(added)
    if (log.takesBack) this.erased.removeAll(shownThen)
    const now = rangesOf(shownNow)
    this.erased.cut([0, log.inserted], (from, to, inside) => {
      if (!inside) return
      now.cut([from, to], (start, end, shown) => {
        if (!shown) this.eraseStored(start, end)
      })
    })
    return unitsMax - room
  }

  /** Places in the store of the content that came with the restores of a version. */
  private restoredBy(version: readonly number[]): Ranges {
    const { log } = this
    const places: Ranges = []
    for (const [start, end] of pairs(diff(this.graph, [], version).bOnly)) {
      for (let run = log.firstRunFrom(start); run < log.runs && log.lvs.at(run) < end; run++) {
        if (log.kinds.at(run) !== opKind.restore) continue
        const from = Math.max(start, log.lvs.at(run)) - log.lvs.at(run)
        const to = Math.min(end - log.lvs.at(run), log.lengthOf(run))
        places.push(log.contents.at(run) + from, log.contents.at(run) + to)
      }
    }
    return places
  }

  // --- items by name ---

  /**
   * The anchor at a position: before the item behind the position, or after the item in front of it; where there is no such item, the
   * start or the end. Throws `InvalidArgument` beyond the end.
   */
  anchorAt(position: number, side: Side): Anchor {
    this.checkRange(position, 0)
    if (side === 'before' ? position === this.length : position === 0)
      return side === 'before' ? endAnchor : startAnchor
    const { tree } = this.wholeTree()
    tree.seekEnd(side === 'before' ? position : position - 1)
    // JavaScript callers may omit the side.
    return { at: side === 'before' ? side : 'after', ...this.graph.dotOf(this.log.lvOf(tree.id)) }
  }

  /** The position of an anchor now; undefined when its item has not arrived, or is none of this sequence. */
  positionOf(anchor: Anchor): number | undefined {
    // An anchor may come from a peer's presence, so it can be any value.
    if (anchor?.at === 'start') return 0
    if (anchor?.at === 'end') return this.length
    if (!Number.isSafeInteger(anchor?.seq)) return undefined
    const lv = this.graph.itemOf(anchor.rid, anchor.seq)
    if (lv < 0 || lv >= this.integrated || !this.log.isInsert(lv)) return undefined
    const { tree } = this.wholeTree()
    tree.seekId(this.log.ordinalOf(lv))
    tree.locateEnd()
    return tree.endPosition + (anchor.at === 'after' && !tree.deleted ? 1 : 0)
  }

  /** Where units inserted by operations `[start, end)` are now, as positions `[start, end, ...]` in order of the operations. */
  visibleRanges(start: number, end: number): Ranges {
    const { log } = this
    const { tree } = this.wholeTree()
    const ranges: Ranges = []
    for (let run = log.firstRunFrom(start); run < log.runs; run++) {
      const first = Math.max(start, log.lvs.at(run))
      const last = Math.min(end, log.lvs.at(run) + log.lengthOf(run))
      if (first >= end) break
      if (log.kinds.at(run) !== opKind.insert) continue
      for (let lv = first; lv < last;) {
        tree.seekId(log.ordinals.at(run) + lv - log.lvs.at(run))
        const count = Math.min(tree.rest, last - lv)
        tree.locateEnd()
        const at = tree.endPosition
        if (!tree.deleted && ranges.at(-1) === at) ranges[ranges.length - 1] = at + count
        else if (!tree.deleted) ranges.push(at, at + count)
        lv += count
      }
    }
    return ranges
  }

  /** The inserts whose units are there, as ranges of ordinals in the order of the units. */
  private shown(): (readonly [number, number])[] {
    const { tree } = this.wholeTree()
    const ranges: [number, number][] = []
    tree.seekStart()
    for (let more = tree.toNextItem(); more; more = tree.toNextRow())
      if (!tree.deleted) ranges.push([tree.id, tree.id + tree.rest])
    return ranges
  }

  /** The names of all units, in order. */
  names(): IdRun[] {
    return namesOf(this.graph, this.log, this.shown())
  }

  /** Appends the sequence's snapshot, apart from the ids. */
  writeGround(writer: ByteWriter): void {
    const { log } = this
    const places = this.shown().flatMap(([start, end]) => [log.contentOf(start), log.contentOf(start) + end - start])
    this.writeStored(writer, places)
  }

  /** Loads a snapshot into an empty sequence. Throws `NotCanonical` or `MalformedFrame`. */
  readGround(reader: ByteReader, names: readonly IdRun[], lvs: SnapshotLvs): void {
    const count = names.reduce((sum, { length }) => sum + length, 0)
    const stored = this.readStored(reader, count)
    const lv = lvs.takeNamed(names)
    if (count === 0) return
    this.appendStored(stored, 0, count)
    this.log.push(opKind.insert, lv, count, 0)
  }

  // --- undo ---

  /** The runs that undo the local events `[start, end)`. Pass each to {@link reverse} with as many new events. */
  reversals(start: number, end: number): Reversal[] {
    const { tree, undoIndex } = this.wholeTree()
    return reversalsOf(this.graph, this.log, tree, undoIndex, start, end)
  }

  /**
   * Carries out one of the {@link reversals} by events from `lv` on, and appends the edits to `patches`. `saved` is the content to bring
   * back, in the order of the events, for a replica that may have forgotten it.
   */
  reverse({ kind, start, length }: Reversal, lv: number, saved?: Content, patches?: SequencePatch<Content>[]): void {
    if (kind === opKind.delete) {
      const ranges = this.visibleRanges(start, start + length)
      let next = lv
      for (const [from, to] of pairs(ranges).sort(([a], [b]) => b - a)) {
        this.delete(from, to - from, next)
        patches?.push({ position: from, removed: to - from, inserted: this.emptyContent() })
        next += to - from
      }
      return
    }
    if (kind === opKind.restore) this.appendContent(saved ?? this.taken(start, start + length))
    this.logUndo(kind, this.graph.dotOf(lv).seq - this.graph.dotOf(start).seq, length, lv, patches)
  }

  /** Whether an event of this sequence is undone: now, or at a version that includes it. */
  isUndone(lv: number, version?: readonly number[]): boolean {
    return this.log.takesBack && this.wholeTree().undoIndex.isUndone(lv, version)
  }

  /** The content that undoing the local events `[start, end)`, all of one kind, would restore; undefined for none. */
  save(start: number, end: number): Content | undefined {
    return this.wholeTree().undoIndex.kindFor(start) === opKind.restore ? this.taken(start, end) : undefined
  }

  /** The content that the deletions and hides `[start, end)` removed, in the order of those operations. */
  taken(start: number, end: number): Content {
    const { log } = this
    const { tree } = this.wholeTree()
    const pieces: Content[] = []
    for (let lv = start; lv < end;) {
      const ordinal = log.ordinalOf(lv)
      const target = tree.targetOf(ordinal)
      assert(target >= 0, 'own deletions take something out')
      const stretch = tree.stretchOf(ordinal, end - lv)
      const places = Array.from({ length: Math.abs(stretch) }, (_, i) => log.contentOf(target + (stretch < 0 ? -i : i)))
      if (stretch > 0) pieces.push(this.contentOf(places[0] as number, (places.at(-1) as number) + 1))
      else for (const place of places) pieces.push(this.contentOf(place, place + 1))
      lv += places.length
    }
    return this.joinContent(pieces)
  }

  // --- the past ---

  /** The content at a version, which must be integrated. */
  at(version: readonly number[]): Content {
    const { tree } = this.movedTo(version)
    const pieces: Content[] = []
    tree.seekStart()
    for (let more = tree.toNextItem(); more; more = tree.toNextRow()) {
      if (tree.current !== 1) continue
      const start = this.log.contentOf(tree.id)
      pieces.push(this.contentOf(start, start + tree.rest))
    }
    return this.joinContent(pieces)
  }

  /** LVs of the inserts whose units are there at a version, in order of the units. */
  protected insertsAt(version: readonly number[]): number[] {
    const { tree } = this.movedTo(version)
    const lvs: number[] = []
    tree.seekStart()
    for (let more = tree.toNextItem(); more; more = tree.toNextRow()) {
      if (tree.current !== 1) continue
      for (let i = 0; i < tree.rest; i++) lvs.push(this.log.lvOf(tree.id + i))
    }
    return lvs
  }

  private movedTo(version: readonly number[]): Walker {
    const walker = this.wholeTree()
    walker.moveTo(version)
    return walker
  }
}

function pairs(ranges: Ranges): (readonly [number, number])[] {
  return ranges.flatMap((start, i) => (i % 2 === 0 ? [[start, ranges[i + 1] as number] as const] : []))
}
