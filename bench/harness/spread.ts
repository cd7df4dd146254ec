/** Summarizes a figure over several benchmark rounds by its median and range. */
import { significant } from './markdown.ts'

/** For an even number of values, returns the mean of the middle two. */
export function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b)
  const middle = sorted.length >> 1
  const upper = sorted[middle] ?? Number.NaN
  return sorted.length % 2 === 1 ? upper : ((sorted[middle - 1] ?? Number.NaN) + upper) / 2
}

/** `median (lowest-highest)`. */
export function spread(values: readonly number[], unit = ''): string {
  const sorted = values.toSorted((a, b) => a - b)
  const [lowest = Number.NaN, highest = Number.NaN] = [sorted[0], sorted.at(-1)]
  return `${significant(median(values))}${unit} (${significant(lowest)}-${significant(highest)})`
}

/**
 * Compares two figures of the same rounds, for {@link spread} and for a budget. The ratio is the quotient of the medians, so that it
 * agrees with the medians that are printed beside it. It always lies between the lowest and the highest ratio within one round,
 * and so is the median of the three values that this returns.
 */
export function ratioRange(
  ours: readonly number[],
  theirs: readonly number[],
): [lowest: number, ratio: number, highest: number] {
  const ratios = ours.map((value, round) => value / (theirs[round] ?? Number.NaN))
  return [Math.min(...ratios), median(ours) / median(theirs), Math.max(...ratios)]
}
