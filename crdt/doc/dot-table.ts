/** A map from dots to numbers that stores consecutive dots with consecutive numbers as one run, as a long insertion makes them. */
import type { Dot } from '../kernel/dot.ts'

interface Run {
  readonly seq: number
  readonly length: number
  readonly first: number
}

/** One replica's entries. A single entry overrides a run. */
interface Entries {
  readonly singles: Map<number, number>
  /** Ascending and disjoint. */
  readonly runs: Run[]
}

export class DotTable {
  private readonly replicas = new Map<number, Entries>()

  get({ rid, seq }: Dot): number | undefined {
    const entries = this.replicas.get(rid)
    if (entries === undefined) return undefined
    if (entries.singles.has(seq)) return entries.singles.get(seq)
    const run = entries.runs[runsUpTo(entries.runs, seq) - 1]
    return run !== undefined && seq < run.seq + run.length ? run.first + seq - run.seq : undefined
  }

  /** Gives `length` dots from this one on the numbers from `first` on. */
  set({ rid, seq }: Dot, first: number, length = 1): void {
    const { singles, runs } = this.entriesOf(rid)
    const at = runsUpTo(runs, seq + length - 1)
    const before = runs[at - 1]
    const isRun = length > 1 && (before === undefined || before.seq + before.length <= seq)
    if (isRun) runs.splice(at, 0, { seq, length, first })
    for (let i = 0; i < length; i++) {
      if (isRun) singles.delete(seq + i)
      else singles.set(seq + i, first + i)
    }
  }

  private entriesOf(rid: number): Entries {
    let entries = this.replicas.get(rid)
    if (entries === undefined) {
      entries = { singles: new Map<number, number>(), runs: [] }
      this.replicas.set(rid, entries)
    }
    return entries
  }
}

/** How many runs begin at or before a number. */
function runsUpTo(runs: readonly Run[], seq: number): number {
  let low = 0
  let high = runs.length
  while (low < high) {
    const middle = (low + high) >> 1
    if ((runs[middle] as Run).seq <= seq) low = middle + 1
    else high = middle
  }
  return low
}
