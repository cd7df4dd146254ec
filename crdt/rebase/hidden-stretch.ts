/**
 * Searches a sequence in one direction for the units that the target of a rebase shows. It remembers a long stretch without any, or
 * each of many edits within a deleted passage would search through the rest of that.
 */
import type { SequenceHistory } from './sequence-history.ts'

const stretchMin = 256

export class HiddenStretch {
  private readonly history: SequenceHistory
  private readonly step: 1 | -1
  /** The stretch in the order of the search. A unit that appears cuts off those up to it. */
  private ranks = new Map<number, number>()
  private cutAt = -1
  private last = -1

  constructor(history: SequenceHistory, step: 1 | -1) {
    this.history = history
    this.step = step
  }

  /** The nearest unit beyond `from` that is shown. */
  next(from: number, isShown: (unit: number) => boolean): number | undefined {
    const passed: number[] = []
    let found: number | undefined
    for (const unit of this.history.beside(from, this.step)) {
      if ((this.ranks.get(unit) ?? -1) > this.cutAt) return this.next(this.last, isShown)
      if (isShown(unit)) {
        found = unit
        break
      }
      passed.push(unit)
    }
    if (passed.length > Math.max(stretchMin, this.ranks.size - this.cutAt)) {
      this.ranks = new Map(passed.map((unit, rank) => [unit, rank]))
      this.cutAt = -1
      this.last = passed.at(-1) as number
    }
    return found
  }

  /** Call this when the target has begun to show a unit. */
  appeared(unit: number): void {
    this.cutAt = Math.max(this.cutAt, this.ranks.get(unit) ?? -1)
  }
}
