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
  /** One bit for each run, set while it is queued. No word after `topWord` has one. */
  private readonly bits = new IntColumn()
  private topWord = 0
  /** Two numbers for each run, one for each side: the LV after the last one that it reaches, or 0 for none. */
  private readonly ends = new IntColumn()
  /** The runs that this walk has queued, so that the next one need not clear all. */
  private readonly queued = new IntColumn()
  size = 0
  /** How many queued runs the sides reach differently far into. */
  open = 0
  /** The ends of the run that was taken last. */
  endA = 0
  endB = 0

  /** Empties the queue for a walk over a graph of so many runs. */
  reset(runs: number): this {
    const { bits, ends, queued } = this
    for (let at = 0; at < queued.length; at++) {
      const run = queued.at(at)
      bits.data[run >> 5] = ends.data[2 * run] = ends.data[2 * run + 1] = 0
    }
    queued.length = this.topWord = this.size = this.open = 0
    bits.reserve((runs >> 5) + 1)
    ends.reserve(2 * runs)
    return this
  }

  /** Records that the sides include an LV of a run, which must be older than all runs that were taken. */
  add(run: number, lv: number, sides: number): void {
    const { data } = this.ends
    const a = data[2 * run] as number
    const b = data[2 * run + 1] as number
    const newA = sides !== inB && lv >= a ? lv + 1 : a
    const newB = sides !== inA && lv >= b ? lv + 1 : b
    if (newA === a && newB === b) return
    if (a === 0 && b === 0) this.enqueue(run)
    data[2 * run] = newA
    data[2 * run + 1] = newB
    this.open += (newA === newB ? 0 : 1) - (a === b ? 0 : 1)
  }

  /** Removes the newest run and returns it. */
  take(): number {
    const { data } = this.bits
    while (data[this.topWord] === 0) this.topWord--
    const word = data[this.topWord] as number
    const bit = 31 - Math.clz32(word)
    data[this.topWord] = word ^ (1 << bit)
    const run = 32 * this.topWord + bit
    this.endA = this.ends.at(2 * run)
    this.endB = this.ends.at(2 * run + 1)
    this.size--
    if (this.endA !== this.endB) this.open--
    return run
  }

  private enqueue(run: number): void {
    const word = run >> 5
    this.bits.data[word] = this.bits.at(word) | (1 << (run & 31))
    if (word > this.topWord) this.topWord = word
    this.queued.push(run)
    this.size++
  }
}
