/** Turns a random number into a weighted choice. The simulator picks faults and operations with it. */

/** Lays the items end to end, each as long as its weight, and returns the one at `position`. Undefined beyond the sum of the weights. */
export function itemAt<T>(items: readonly T[], position: number, weightOf: (item: T) => number): T | undefined {
  let rest = position
  for (const item of items) {
    rest -= weightOf(item)
    if (rest < 0) return item
  }
  return undefined
}
