/** Judges whether the figures of a long run level off. */
import { isWithinBudget } from '../../../bench/harness/budget.ts'
import type { Budget } from '../../../bench/harness/budget.ts'

export interface Measurement {
  readonly name: string
  /** The limit on the growth of this figure, in percent. */
  readonly budget: Budget
  readonly value: number
}

/**
 * Compares the last third of evenly spaced values with the middle third. The first third is left out, because caches,
 * history and log fill up in it. Fewer than three values never count as level.
 */
export function growthOf(values: readonly number[], budget: Budget): { percent: number; isLevel: boolean } {
  const third = Math.floor(values.length / 3)
  const lastStart = values.length - third
  const before = trimmedMean(values.slice(lastStart - third, lastStart))
  const after = trimmedMean(values.slice(lastStart))
  const percent = after === before ? 0 : (100 * (after - before)) / before
  return { percent, isLevel: isWithinBudget(budget, [percent]) }
}

/**
 * The mean without the lowest and the highest tenth. A plain mean would follow a single stall, and a median would jump
 * by a whole file where disk use alternates between two sizes.
 */
function trimmedMean(values: readonly number[]): number {
  const tenth = Math.floor(values.length / 10)
  const kept = values.toSorted((a, b) => a - b).slice(tenth, values.length - tenth)
  return kept.reduce((sum, value) => sum + value, 0) / kept.length
}
