/** Finds the run of consecutive ids that contains an id. Its memory grows with the number of runs, not with their lengths. */
import type { IdRun } from '../graph/snapshot.ts'
import type { Dot } from '../kernel/dot.ts'

export class RunIndex<Run extends IdRun> {
  private readonly byWriter = new Map<number, Run[]>()

  /** The run must not overlap another one; see {@link roomAt}. */
  add(run: Run): void {
    const runs = this.byWriter.get(run.rid) ?? []
    this.byWriter.set(run.rid, runs)
    runs.splice(firstAfter(runs, run.seq), 0, run)
  }

  get({ rid, seq }: Dot): Run | undefined {
    const runs = this.byWriter.get(rid) ?? []
    const run = runs[firstAfter(runs, seq) - 1]
    return run !== undefined && seq < run.seq + run.length ? run : undefined
  }

  /** How many ids from this one on are in no run. */
  roomAt(dot: Dot): number {
    const runs = this.byWriter.get(dot.rid) ?? []
    return this.get(dot) === undefined ? (runs[firstAfter(runs, dot.seq)]?.seq ?? Infinity) - dot.seq : 0
  }

  all(): Run[] {
    return [...this.byWriter.values()].flat()
  }
}

export function shifted({ rid, seq }: Dot, by: number): Dot {
  return { rid, seq: seq + by }
}

function firstAfter(runs: readonly IdRun[], seq: number): number {
  let low = 0
  let high = runs.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if ((runs[middle] as IdRun).seq <= seq) low = middle + 1
    else high = middle
  }
  return low
}
