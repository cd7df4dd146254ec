/** Two ways to do the same work, in turn. */
import { performance } from 'node:perf_hooks'

/** The least time in milliseconds that each has taken in a round. */
export interface Pair {
  readonly ours: number
  readonly other: number
}

/** The least of many short runs is the undisturbed one. A first round, in which the engine compiles, is dropped. */
export function inPairs(
  rounds: number,
  runs: number,
  ours: () => void,
  other: () => void,
  between = (): void => {},
): Pair[] {
  const pairs: Pair[] = []
  const work = { ours, other }
  for (let round = 0; round <= rounds; round++) {
    const least = { ours: Infinity, other: Infinity }
    for (let run = 0; run < runs; run++) {
      for (const side of run % 2 === 0 ? (['ours', 'other'] as const) : (['other', 'ours'] as const)) {
        const startedMs = performance.now()
        work[side]()
        least[side] = Math.min(least[side], performance.now() - startedMs)
      }
      between()
    }
    pairs.push(least)
  }
  return pairs.slice(1)
}
