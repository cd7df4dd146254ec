/**
 * The operation log of one text or list, run-length encoded in columns, in order of local version (LV).
 *
 *   kind           what unit i of a run does, at the version of its parents
 *   insert         inserts the next unit of content at `pos + i`
 *   delete         deletes the unit at `pos`, so that a run deletes forwards (the delete key, or a range)
 *   deleteBack     deletes the unit at `pos - i` (the backspace key)
 *   hide           undoes the author's event `pos` events earlier, which inserted or marked something
 *   restore        undoes the author's event `pos` events earlier, which deleted a unit; carries that unit's content
 *
 * One operation affects one unit: a UTF-16 code unit or a list element. Besides its LV an operation has an *ordinal*,
 * its index among the operations of this sequence. Ordinals have the same order as LVs but stay dense when other values
 * of the document use LVs in between, so tables are indexed by ordinal.
 */
import { assert } from '../../base/index.ts'
import { IntColumn } from '../graph/columns.ts'
import type { RunColumns } from './run-codec.ts'

/** What the operations of a run do. */
export const opKind = { insert: 0, delete: 1, deleteBack: 2, hide: 3, restore: 4 } as const

/** One of {@link opKind}. */
export type OpKind = 0 | 1 | 2 | 3 | 4

/** Whether operations of a kind come with content, a unit each: inserts and restores. */
export function hasContent(kind: number): boolean {
  return (kind & 3) === 0
}

/**
 * The kind of a run after the next operation has joined it, or -1 when that operation does not continue the run. The first two single
 * deletions decide the direction. Runs are as long as this rule makes them, unit by unit, so the same operations have the same runs,
 * however they arrived.
 */
export function continued(had: OpKind, at: number, size: number, kind: OpKind, position: number): OpKind | -1 {
  if (kind === opKind.insert) return had === opKind.insert && position === at + size ? had : -1
  if (had === opKind.insert) return -1
  if (had >= opKind.hide || kind >= opKind.hide) return had === kind && position === at ? had : -1
  if (position === at && (had === opKind.delete || size === 1)) return opKind.delete
  if (position === at - size && (had === opKind.deleteBack || size === 1)) return opKind.deleteBack
  return -1
}

/** The inserted content is stored separately, in insertion order. */
export class OpLog {
  readonly lvs = new IntColumn()
  readonly kinds = new IntColumn()
  readonly positions = new IntColumn()
  readonly ordinals = new IntColumn()
  /** For each run how many units of content came before it. */
  readonly contents = new IntColumn()
  /** How many operations there are. */
  units = 0
  /** How many of the operations have content. */
  inserted = 0
  /** Whether there is a hide or restore, and how many units are hides. */
  takesBack = false
  hides = 0
  /** Whether an operation had a position beyond the end of the content that its author saw: no correct author makes one. */
  beyondEnd = false
  private hint = 0
  /** The run that {@link lvOf} found last. */
  private namedLast = 0

  get runs(): number {
    return this.lvs.length
  }

  lengthOf(run: number): number {
    const next = run + 1 === this.ordinals.length ? this.units : this.ordinals.at(run + 1)
    return next - this.ordinals.at(run)
  }

  /** LV after the last operation. */
  get end(): number {
    const last = this.lvs.length - 1
    return last < 0 ? 0 : this.lvs.at(last) + this.lengthOf(last)
  }

  /** Adds operations, as part of the last run as far as they continue it. */
  push(kind: OpKind, lv: number, length: number, position: number): void {
    assert(lv >= this.end && length > 0, 'operations come in order')
    const run = this.lvs.length - 1
    let taken = 0
    if (run >= 0) {
      const size = this.units - this.ordinals.at(run)
      if (this.lvs.at(run) + size === lv) {
        const joined = continued(this.kinds.at(run) as OpKind, this.positions.at(run), size, kind, position)
        if (joined >= 0) {
          this.kinds.data[run] = joined
          taken = joined === kind ? length : 1
        }
      }
    }
    if (taken === 0) {
      if (kind >= opKind.hide) this.takesBack = true
      this.lvs.push(lv)
      this.kinds.push(length === 1 && kind === opKind.deleteBack ? opKind.delete : kind)
      this.positions.push(position)
      this.ordinals.push(this.units)
      this.contents.push(this.inserted)
      taken = length
    }
    this.units += taken
    if (hasContent(kind)) this.inserted += taken
    else if (kind === opKind.hide) this.hides += taken
    if (taken < length) this.push(kind, lv + 1, length - 1, kind === opKind.deleteBack ? position - 1 : position)
  }

  /** Adds runs, of which none continues the run before it, except perhaps the first; their events have LVs from `lv` on. */
  pushAll(runs: RunColumns, lv: number): void {
    if (runs.runs === 0) return
    this.push(
      runs.kinds[0] as OpKind,
      lv + (runs.events[0] as number),
      runs.lengths[0] as number,
      runs.positions[0] as number,
    )
    const { lvs, kinds, positions, ordinals, contents } = this
    for (const column of [lvs, kinds, positions, ordinals, contents]) column.reserve(column.length + runs.runs)
    for (let run = 1; run < runs.runs; run++) {
      const kind = runs.kinds[run] as OpKind
      const length = runs.lengths[run] as number
      lvs.push(lv + (runs.events[run] as number))
      kinds.push(kind)
      positions.push(runs.positions[run] as number)
      ordinals.push(this.units)
      contents.push(this.inserted)
      this.units += length
      if (hasContent(kind)) this.inserted += length
      else if (kind === opKind.hide) this.hides += length
    }
    if (runs.takesBack) this.takesBack = true
  }

  /** The first run with an operation at or after an LV; {@link runs} when there is none. */
  firstRunFrom(lv: number): number {
    const { lvs, hint } = this
    let run = lvs.length - 1
    if (run < 0 || lv >= this.end) return lvs.length
    if (lvs.at(run) <= lv) return run
    run = hint
    if (!(run < lvs.length && lvs.at(run) <= lv && (run + 1 === lvs.length || lvs.at(run + 1) > lv)))
      run = lvs.floor(lv)
    if (run < 0) return 0
    this.hint = run
    return lvs.at(run) + this.lengthOf(run) > lv ? run : run + 1
  }

  /** How many operations of this sequence have a smaller LV. */
  ordinalOf(lv: number): number {
    const run = this.firstRunFrom(lv)
    if (run === this.runs) return this.units
    return this.ordinals.at(run) + Math.max(0, lv - this.lvs.at(run))
  }

  /** The kind of the operation with this LV; -1 when it is none of this sequence. */
  kindOf(lv: number): OpKind | -1 {
    const run = this.firstRunFrom(lv)
    return run < this.runs && this.lvs.at(run) <= lv ? (this.kinds.at(run) as OpKind) : -1
  }

  /** Whether the operation with this LV is one of this sequence, and an insert. */
  isInsert(lv: number): boolean {
    return this.kindOf(lv) === opKind.insert
  }

  /** LV of an operation by its ordinal. */
  lvOf(ordinal: number): number {
    const run = this.ordinals.floorNear(ordinal, this.namedLast)
    this.namedLast = run
    return this.lvs.at(run) + ordinal - this.ordinals.at(run)
  }

  /** How many operations of its run are left from an ordinal on. */
  restAt(ordinal: number): number {
    const run = this.ordinals.floor(ordinal)
    return this.ordinals.at(run) + this.lengthOf(run) - ordinal
  }

  /** Where the content of an insert is, by its ordinal. */
  contentOf(ordinal: number): number {
    const run = this.ordinals.floor(ordinal)
    return this.contents.at(run) + ordinal - this.ordinals.at(run)
  }

  /** The first hide or restore with an LV in `[start, end)`; `end` when there is none. */
  takeBackFrom(start: number, end: number): number {
    if (!this.takesBack) return end
    for (let run = this.firstRunFrom(start); run < this.runs && this.lvs.at(run) < end; run++) {
      if (this.kinds.at(run) >= opKind.hide) return Math.max(start, this.lvs.at(run))
    }
    return end
  }

  /** The ordinal of the operation that a unit of content came with. */
  ordinalOfContent(content: number): number {
    // A run without content has the index of the next run with content, so the last run at an index is the one with content.
    const run = this.contents.floor(content)
    return this.ordinals.at(run) + content - this.contents.at(run)
  }
}
