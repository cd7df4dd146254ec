/**
 * The rich text CRDT: adds marks such as bold, links and comments (`marks.ts`) to plain collaborative text (`text.ts`).
 */
import type { ByteReader, ByteWriter, Value } from '../../base/index.ts'
import { NitroError } from '../../base/index.ts'
import { checkText } from '../codec/text.ts'
import { ownValue } from '../codec/values.ts'
import type { Dot } from '../graph/graph.ts'
import type { SnapshotLvs, IdRun } from '../graph/snapshot.ts'
import type { Ranges } from '../graph/walk.ts'
import type { Anchor } from './anchors.ts'
import { endAnchor, startAnchor } from './anchors.ts'
import type { ErasureCheck } from './erasure.ts'
import type { LvOf } from './exchange.ts'
import type { MarkedText } from './mark-tracker.ts'
import { MarkTracker } from './mark-tracker.ts'
import type { GapMark } from './snapshot-marks.ts'
import { survivingMarks, readGapMarks, writeGapMarks } from './snapshot-marks.ts'
import type { Expand, Mark, MarkBody, MarkedSpan, PlacedMark } from './marks.ts'
import { readMark, spansOf, writeMark } from './marks.ts'
import type { ReadOperations, SequencePatch } from './sequence.ts'
import type { SideOperation } from './side-log.ts'
import { SideLog, readSide } from './side-log.ts'
import { TextSequence } from './text.ts'

/** Options of `mark`. */
export interface MarkOptions {
  /** The edges at which the mark grows to include inserted text. Default `after`. */
  readonly expand?: Expand
  /** Whether marks of this key coexist, like comments, instead of replacing each other. Each is removed by its name. */
  readonly many?: boolean
}

/** A stretch of text with the same marks all over. */
export interface RichSpan extends Pick<MarkedSpan, 'marks' | 'many'> {
  readonly text: string
}

/** Operations of a text with marks that were read and checked. */
export interface ReadRichText extends ReadOperations<Uint8Array | Uint16Array> {
  readonly marks: readonly SideOperation<MarkBody>[]
}

const nothing = { marks: new Map<string, Value>(), many: new Map<string, never[]>() }

export class RichText extends TextSequence implements MarkedText {
  readonly marks: SideLog<Mark> = new SideLog()
  /** Created when marks are first followed. */
  private tracker: MarkTracker | undefined

  /**
   * Marks `[start, end)` by one operation with this `lv`, which follows all known operations. The value null takes a mark away. Returns the
   * mark. Throws `InvalidArgument` beyond the end, and `NotCanonical`.
   */
  mark(start: number, end: number, key: string, value: Value, options: MarkOptions, lv: number): Mark {
    this.checkMark(start, end, key, value, options)
    const { expand = 'after', many = false } = options
    const before = expand === 'before' || expand === 'both'
    const after = expand === 'after' || expand === 'both'
    const range = {
      start: this.anchorAt(start, before ? 'after' : 'before'),
      end: this.anchorAt(end, after ? 'before' : 'after'),
    }
    return this.markBetween(range, key, value, many, lv)
  }

  /** The same as {@link mark} between two anchors at visible units, with or without text between them. It checks nothing. */
  markBetween(range: Pick<Mark, 'start' | 'end'>, key: string, value: Value, many: boolean, lv: number): Mark {
    const mark: Mark = { lv, key, value, ...range, name: many ? this.graph.dotOf(lv) : undefined }
    this.marks.push(lv, mark)
    return mark
  }

  /** Throws what {@link mark} would throw. */
  checkMark(start: number, end: number, key: string, value: Value, options: MarkOptions = {}): void {
    this.checkRange(start, end - start)
    if (end <= start) throw new NitroError('InvalidArgument', 'a mark needs a range that is not empty')
    if (options.many === true && value === null)
      throw new NitroError('InvalidArgument', 'one of many marks is removed by its name')
    checkText(key)
    ownValue(value)
  }

  /** Removes one of many marks of a key, by one operation, `lv`. Throws `NotFound` when no mark has this name. */
  removeMark(name: Dot, lv: number): Mark {
    const made = this.named(name)
    if (made === undefined) throw new NitroError('NotFound', 'no mark has this name')
    const mark: Mark = { ...made, lv, value: null }
    this.marks.push(lv, mark)
    return mark
  }

  /** The mark that an operation made, if it made one of many. */
  named(name: Dot): Mark | undefined {
    const lv = this.graph.itemOf(name.rid, name.seq)
    const index = this.marks.lvs.floor(lv)
    const mark = this.marks.items[index]
    return mark?.lv === lv && mark.name?.rid === name.rid && mark.name.seq === name.seq ? mark : undefined
  }

  /** The marked stretches, in order. */
  spans(): MarkedSpan[] {
    return this.spansOf(this.placed())
  }

  /** All marks that are not undone, with their current ranges. A mark whose text was deleted has an empty range. */
  placed(): PlacedMark[] {
    const placed: PlacedMark[] = []
    for (const mark of this.marks.items) {
      if (this.isUndone(mark.lv)) continue
      const range = this.rangeOf(mark)
      const start = this.positionOf(range.start)
      const end = this.positionOf(range.end)
      if (start !== undefined && end !== undefined) placed.push({ mark, start, end })
    }
    return placed
  }

  spansOf(placed: readonly PlacedMark[]): MarkedSpan[] {
    return spansOf(placed, this.length, (a, b) => this.graph.compareWriters(a, b))
  }

  get made(): number {
    return this.log.units + this.marks.items.length
  }

  get markings(): number {
    return this.marks.items.length === 0 ? 0 : this.marks.items.length + this.log.hides
  }

  /** Must be called before the text is changed, if {@link marksAfter} is to be called afterwards. */
  followMarks(): void {
    if (this.markings > 0) {
      this.tracker ??= new MarkTracker()
      this.tracker.begin(this)
    }
  }

  /** The marks, if they do not follow from these edits. */
  marksAfter(edits: readonly SequencePatch<unknown>[]): readonly MarkedSpan[] | undefined {
    if (this.markings <= 0) return undefined
    this.tracker ??= new MarkTracker()
    return this.tracker.changedSpans(this, edits)
  }

  /** The whole text in stretches with the same marks; stretches without marks are included. */
  richText(): RichSpan[] {
    const out: RichSpan[] = []
    let at = 0
    for (const { start, end, marks, many } of this.spans()) {
      if (start > at) out.push({ text: this.slice(at, start), ...nothing })
      out.push({ text: this.slice(start, end), marks, many })
      at = end
    }
    if (at < this.length) out.push({ text: this.slice(at), ...nothing })
    return out
  }

  override writeGround(writer: ByteWriter): void {
    super.writeGround(writer)
    writeGapMarks(writer, survivingMarks(this.gapMarks()))
  }

  override readGround(reader: ByteReader, names: readonly IdRun[], lvs: SnapshotLvs): void {
    const first = lvs.length
    super.readGround(reader, names, lvs)
    const units = lvs.length - first
    for (const { key, value, start, end, name } of readGapMarks(reader, 2 * units + 1)) {
      const lv = name === undefined ? lvs.take(1) : lvs.takeNamed([{ ...name, length: 1 }])
      const anchor = (gap: number): Anchor => {
        if (gap === 0 || gap > 2 * units) return gap === 0 ? startAnchor : endAnchor
        const dot = lvs.names.dotOf(first + ((gap - 1) >> 1)) as Dot
        return { at: gap % 2 === 1 ? 'before' : 'after', ...dot }
      }
      this.marks.push(lv, { lv, key, value, start: anchor(start), end: anchor(end), name })
    }
  }

  /** All marks that are not undone, in last-writer-wins order. */
  private gapMarks(): GapMark[] {
    const counting = this.marks.items.filter(({ lv }) => !this.isUndone(lv))
    counting.sort((a, b) => this.graph.compareWriters(a.lv, b.lv))
    return counting.flatMap((mark) => {
      const { key, value, name } = mark
      const range = this.rangeOf(mark)
      const start = this.gapOf(range.start)
      const end = this.gapOf(range.end)
      return start === undefined || end === undefined ? [] : [{ key, value, start, end, name }]
    })
  }

  /**
   * The ends of a mark. A removal by name repeats the original anchors, whose text may have been compacted away here.
   * So the anchors of the removed mark itself are used, which the snapshot has kept valid. That also keeps a forged
   * removal from cutting a mark into pieces with one name.
   */
  private rangeOf(mark: Mark): Pick<Mark, 'start' | 'end'> {
    if (mark.name === undefined || mark.value !== null) return mark
    return this.named(mark.name) ?? mark
  }

  /**
   * The side of a gap to which an anchor is attached, see `snapshot-marks.ts`. New text always goes in front of deleted text.
   */
  gapOf(anchor: Anchor): number | undefined {
    if (anchor.at === 'start') return 0
    const position = this.positionOf(anchor)
    if (position === undefined || anchor.at !== 'after') return position === undefined ? undefined : 2 * position + 1
    const lv = this.graph.itemOf(anchor.rid, anchor.seq)
    return this.visibleRanges(lv, lv + 1).length > 0 ? 2 * position : 2 * position + 1
  }

  /** The anchor for a side of a gap, at a visible unit or an end of the text. */
  anchorInGap(gap: number): Anchor {
    return this.anchorAt(gap >> 1, gap % 2 === 0 ? 'after' : 'before')
  }

  override hasOperations(start: number, end: number): boolean {
    return super.hasOperations(start, end) || this.marks.hasIn(start, end)
  }

  override writeOperations(writer: ByteWriter, ranges: Ranges): void {
    super.writeOperations(writer, ranges)
    this.marks.write(writer, ranges, (mark) => writeMark(writer, mark))
  }

  override readOperations(reader: ByteReader, events: number, forgotten?: ErasureCheck): ReadRichText {
    const { runs, erased, stored } = super.readOperations(reader, events, forgotten)
    return { runs, erased, stored, marks: readSide(reader, events, readMark) }
  }

  override receive(read: ReadRichText, lvOf: LvOf): void {
    super.receive(read, lvOf)
    for (const { event, item } of read.marks) {
      const lv = lvOf(event)
      if (lv >= 0) this.marks.push(lv, { lv, ...item })
    }
  }
}
