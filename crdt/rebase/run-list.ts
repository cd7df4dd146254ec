/**
 * A list of the units of a sequence, deleted ones included, that orders insertions by the rules of `text/walker.ts`. The walker
 * needs all events and memory for each unit. This needs only the origins of each run.
 */
import type { Dot } from '../kernel/dot.ts'
import { RunIndex, shifted } from './run-index.ts'

/** What decides the place of an insertion in a merge. A missing neighbour is an end of the sequence. */
export interface Origins {
  readonly left: Dot | undefined
  readonly right: Dot | undefined
  /** The writer that first made it. */
  readonly writer: number
  /** For the slot of a move, the depth that its event first had (`kept-depth.ts`); otherwise 0. */
  readonly depth: number
}

/** Units that were inserted in a row. They have the ids of their original writer, not those of a substitute. */
export interface Units extends Dot {
  length: number
  /** Those of the first unit; undefined if they are forgotten. */
  readonly origins: Origins | undefined
  /** The local version of the first unit; -1 if the document has dropped it, or never had it. */
  lv: number
  /** The insertion that has added the first unit to the list; -1 if it comes from the snapshot. */
  readonly addedBy: number
  /** When their insertion or deletion was last compacted, see `kept-order.ts`; 0 if that is forgotten. */
  readonly stamp: number
}

export interface Run extends Units {
  previous: Run | undefined
  next: Run | undefined
}

export class RunList {
  /** An empty run before all others. */
  readonly start: Run = runOf({ rid: -1, seq: 0, length: 0, origins: undefined, lv: -1, addedBy: -1, stamp: 0 })
  readonly index: RunIndex<Run> = new RunIndex()
  /** The units that are the right origin of a run. */
  private readonly rightOrigins = new Set<string>();

  *runs(): Generator<Run> {
    for (let run = this.start.next; run !== undefined; run = run.next) yield run
  }

  insertAfter(previous: Run, units: Units): Run {
    const run = runOf(units, previous)
    if (run.next !== undefined) run.next.previous = run
    previous.next = run
    this.index.add(run)
    if (run.origins?.right !== undefined) this.rightOrigins.add(keyOf(run.origins.right))
    return run
  }

  /** Makes a run end with a unit, and returns it. */
  endingWith(unit: Dot | undefined): Run | undefined {
    if (unit === undefined) return this.start
    const run = this.index.get(unit)
    if (run !== undefined) this.cut(run, unit.seq + 1 - run.seq)
    return run
  }

  /** Makes a run begin with a unit, and returns it. */
  beginningWith(unit: Dot): Run | undefined {
    const run = this.index.get(unit)
    if (run === undefined || run.seq === unit.seq) return run
    this.cut(run, unit.seq - run.seq)
    return run.next
  }

  /** Moves the units beyond `length` into a run of their own. */
  cut(run: Run, length: number): void {
    if (length >= run.length) return
    const origins = run.origins && originsWithin(run, run.origins, length)
    const rest = { ...run, seq: run.seq + length, length: run.length - length, origins }
    run.length = length
    const lv = run.lv < 0 ? -1 : run.lv + length
    this.insertAfter(run, { ...rest, lv, addedBy: run.addedBy === run.lv ? lv : run.addedBy })
  }

  /** The run behind which an insertion belongs; undefined if that depends on something that is forgotten. */
  predecessorOf({ left, right, writer }: Origins): Run | undefined {
    const end = right && this.beginningWith(right)
    const first = this.endingWith(left)
    if (first === undefined || (right !== undefined && end === undefined)) return undefined
    // Repeated insertions in front of each other must not each pass all concurrent ones.
    const isPrepended = end?.origins !== undefined && isSame(end.origins.left, left)
    if (isPrepended && !this.rightOrigins.has(keyOf(end))) return end.previous
    const passed = new Set<Run | undefined>()
    let between: ReadonlySet<Run | undefined> | undefined
    let found = first
    let isUndecided = false
    for (let other = first.next; other !== end; other = other.next) {
      if (other?.origins === undefined) return undefined
      const its = other.origins
      if (!isSame(its.left, left)) {
        if (!passed.has(its.left && this.index.get(its.left))) break
      } else if (isSame(its.right, right)) {
        if (writer < its.writer) break
        isUndecided = false
      } else isUndecided = (between ??= runsFrom(other, end)).has(its.right && this.index.get(its.right))
      passed.add(other)
      if (!isUndecided) found = other
    }
    return found
  }
}

/** The origins of the unit at an offset within a run. */
export function originsWithin(first: Dot, origins: Origins, offset: number): Origins {
  return offset === 0 ? origins : { ...origins, left: shifted(first, offset - 1), depth: 0 }
}

function runOf({ rid, seq, length, origins, lv, addedBy, stamp }: Units, previous?: Run): Run {
  return { rid, seq, length, origins, lv, addedBy, stamp, previous, next: previous?.next }
}

function runsFrom(first: Run, end: Run | undefined): Set<Run> {
  const runs = new Set<Run>()
  for (let run: Run | undefined = first; run !== undefined && run !== end; run = run.next) runs.add(run)
  return runs
}

function keyOf({ rid, seq }: Dot): string {
  return `${rid}:${seq}`
}

export function isSame(a: Dot | undefined, b: Dot | undefined): boolean {
  return a?.rid === b?.rid && a?.seq === b?.seq
}
