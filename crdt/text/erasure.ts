/**
 * Tracks and encodes which deleted units of a text or list have had their content erased by compaction. Once every
 * replica has a deletion, the deleted content is no longer needed. The operations, their order and all anchors stay.
 *
 * Erased units are written as ranges in insertion order, before the content of the other units:
 *
 *   count, then for each range: units since the last range (or the beginning), length - 1
 *
 * So a few bytes can make the reader allocate many units. Therefore only units that the same update's base covers may
 * be erased: an existing document has them already, and a new one accepts at most {@link maxForgotten}.
 */
import type { ByteReader, ByteWriter } from '../../base/index.ts'
import { notCanonical } from '../codec/errors.ts'
import { IntColumn } from '../graph/columns.ts'
import type { Ranges } from '../graph/walk.ts'
import { hasContent } from './op-log.ts'
import type { RunColumns } from './run-codec.ts'

/** How many units of a document may lose their content; units that are deleted beyond this number keep it. */
export const maxForgotten = 2 ** 24

/** Is called with events `[from, to)`, ascending, whose content is not in the bytes. Throws `NotCanonical` where it must be there. */
export type ErasureCheck = (from: number, to: number) => void

/** For bytes in which no content may be missing. */
export const nothingForgotten: ErasureCheck = () => {
  throw notCanonical('content is missing')
}

/** A set of units, as ranges that do not touch, ascending. */
export class RangeSet {
  private readonly starts = new IntColumn()
  private readonly ends = new IntColumn()
  /** For each range how many units are in the ranges before it; filled on demand. */
  private readonly counts = new IntColumn()

  get empty(): boolean {
    return this.starts.length === 0
  }

  /** How many units are in it. */
  get size(): number {
    return this.countBefore(Number.MAX_SAFE_INTEGER)
  }

  /** Adds a range that begins at or after the end of all others. */
  append(start: number, end: number): void {
    const last = this.ends.length - 1
    if (last >= 0 && this.ends.at(last) === start) this.ends.data[last] = end
    else {
      this.starts.push(start)
      this.ends.push(end)
    }
  }

  /** Adds ranges in any order, given as `[start, end, ...]`. */
  addAll(ranges: Ranges): void {
    const all: [number, number][] = []
    for (let i = 0; i < ranges.length; i += 2) all.push([ranges[i] as number, ranges[i + 1] as number])
    for (let i = 0; i < this.starts.length; i++) all.push([this.starts.at(i), this.ends.at(i)])
    all.sort((a, b) => a[0] - b[0])
    this.starts.length = 0
    this.ends.length = 0
    this.counts.length = 0
    for (const [start, end] of all) {
      const last = this.ends.length - 1
      if (last >= 0 && this.ends.at(last) >= start) this.ends.data[last] = Math.max(this.ends.at(last), end)
      else this.append(start, end)
    }
  }

  /** Takes ranges out, given as `[start, end, ...]` in any order. */
  removeAll(ranges: Ranges): void {
    const kept: Ranges = []
    const out = rangesOf(ranges)
    for (let i = 0; i < this.starts.length; i++) {
      out.cut([this.starts.at(i), this.ends.at(i)], (start, end, inside) => {
        if (!inside) kept.push(start, end)
      })
    }
    this.starts.length = 0
    this.ends.length = 0
    this.counts.length = 0
    this.addAll(kept)
  }

  /** How many units before a place are in the set. */
  countBefore(place: number): number {
    while (this.counts.length < this.starts.length) {
      const index = this.counts.length
      const before = index === 0 ? 0 : this.counts.at(index - 1) + this.ends.at(index - 1) - this.starts.at(index - 1)
      this.counts.push(before)
    }
    const index = this.starts.floor(place - 1)
    return index < 0 ? 0 : this.counts.at(index) + Math.min(place, this.ends.at(index)) - this.starts.at(index)
  }

  /** Cuts pieces `[start, end, ...]`, one after the other, into stretches that lie in the set and stretches that do not. */
  cut(pieces: readonly number[], visit: (start: number, end: number, inside: boolean) => void): void {
    for (let i = 0; i < pieces.length; i += 2) {
      let at = pieces[i] as number
      const end = pieces[i + 1] as number
      let index = Math.max(0, this.starts.floor(at))
      while (at < end) {
        while (index < this.starts.length && this.ends.at(index) <= at) index++
        const start = index < this.starts.length ? this.starts.at(index) : end
        const inside = start <= at
        const stop = Math.min(end, inside ? this.ends.at(index) : start)
        visit(at, stop, inside)
        at = stop
      }
    }
  }
}

/** The set of some ranges, given as `[start, end, ...]` in any order. */
export function rangesOf(ranges: Ranges): RangeSet {
  const set = new RangeSet()
  set.addAll(ranges)
  return set
}

/** Writes which units of the pieces are in the set of erased units, and returns the pieces of the other units. */
export function writeErased(writer: ByteWriter, erased: RangeSet, pieces: readonly number[]): readonly number[] {
  if (erased.empty) {
    writer.uint(0)
    return pieces
  }
  const kept: Ranges = []
  const gone = new RangeSet()
  let before = 0
  erased.cut(pieces, (start, end, inside) => {
    if (inside) gone.append(before, before + end - start)
    else if (kept.at(-1) === start) kept[kept.length - 1] = end
    else kept.push(start, end)
    before += end - start
  })
  const ranges: number[] = []
  let last = 0
  gone.cut([0, before], (start, end, inside) => {
    if (!inside) return
    ranges.push(start - last, end - start - 1)
    last = end
  })
  writer.uint(ranges.length / 2)
  for (const number of ranges) writer.uint(number)
  return kept
}

const nothingErased = new RangeSet()

/** Reads what {@link writeErased} wrote for the inserts of runs. Throws `NotCanonical` or `MalformedFrame`. */
export function readErased(
  reader: ByteReader,
  runs: RunColumns,
  forgotten: ErasureCheck,
): { erased: RangeSet; kept: number } {
  const units = runs.inserted
  const count = reader.uint()
  if (count === 0) return { erased: nothingErased, kept: units }
  if (count * 2 > reader.remaining) throw notCanonical(`${count} ranges in ${reader.remaining} bytes`)
  const erased = new RangeSet()
  let end = 0
  let kept = units
  for (let i = 0; i < count; i++) {
    const gap = reader.uint()
    const length = reader.uint() + 1
    if (i > 0 && gap === 0) throw notCanonical('two ranges that touch')
    if (end + gap + length > units) throw notCanonical('a range beyond the content')
    erased.append(end + gap, end + gap + length)
    end += gap + length
    kept -= length
  }
  let content = 0
  for (let run = 0; run < runs.runs; run++) {
    if (!hasContent(runs.kinds[run] as number)) continue
    const offset = (runs.events[run] as number) - content
    const next = content + (runs.lengths[run] as number)
    erased.cut([content, next], (from, to, inside) => {
      if (inside) forgotten(from + offset, to + offset)
    })
    content = next
  }
  return { erased, kept }
}
