/**
 * The runs that a walk over a causal graph has yet to visit, newest first. A walk starts from one or two frontiers, its
 * sides. With many concurrent writers a run has many children, so it is queued once, with how far each side reaches into it.
 */
import { IntColumn } from './columns.ts'

export const inA = 1
export const inB = 2
export const inBoth = 3

export class RunQueue {
  /** Never used: keeps the shape of these objects alive, see {@link ByteReader.kept}. */
  static readonly kept: RunQueue = new RunQueue()
  /** A max-heap of runs. */
  private readonly heap = new IntColumn()
  /** Two numbers for each run, one for each side: the LV after the last one that it reaches, or 0 for none. */
  private readonly ends = new IntColumn()
  /** How many queued runs the sides reach differently far into. */
  open = 0
  /** The ends of the run that was taken last. */
  endA = 0
  endB = 0

  get size(): number {
    return this.heap.length
  }

  /** Empties the queue for a walk over a graph of so many runs. */
  reset(runs: number): this {
    const { ends, heap } = this
    for (let at = 0; at < heap.length; at++) ends.data[2 * heap.at(at)] = ends.data[2 * heap.at(at) + 1] = 0
    heap.length = 0
    this.open = 0
    ends.reserve(2 * runs)
    return this
  }

  /** Records that the sides include an LV of a run. */
  add(run: number, lv: number, sides: number): void {
    const { data } = this.ends
    const a = data[2 * run] as number
    const b = data[2 * run + 1] as number
    const newA = sides !== inB && lv >= a ? lv + 1 : a
    const newB = sides !== inA && lv >= b ? lv + 1 : b
    if (newA === a && newB === b) return
    if (a === 0 && b === 0) this.push(run)
    data[2 * run] = newA
    data[2 * run + 1] = newB
    this.open += Number(newA !== newB) - Number(a !== b)
  }

  /** Removes the newest run and returns it. */
  take(): number {
    const run = this.pop()
    const { data } = this.ends
    this.endA = data[2 * run] as number
    this.endB = data[2 * run + 1] as number
    data[2 * run] = data[2 * run + 1] = 0
    if (this.endA !== this.endB) this.open--
    return run
  }

  private push(run: number): void {
    let at = this.heap.length
    this.heap.push(run)
    const { data } = this.heap
    while (at > 0) {
      const parent = (at - 1) >> 1
      if ((data[parent] as number) > run) break
      data[at] = data[parent] as number
      at = parent
    }
    data[at] = run
  }

  private pop(): number {
    const { data } = this.heap
    const newest = data[0] as number
    const size = --this.heap.length
    const moved = data[size] as number
    let at = 0
    for (let child = 1; child < size; child = 2 * at + 1) {
      if (child + 1 < size && (data[child + 1] as number) > (data[child] as number)) child++
      if ((data[child] as number) < moved) break
      data[at] = data[child] as number
      at = child
    }
    data[at] = moved
    return newest
  }
}
