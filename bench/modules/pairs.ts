/** Times two implementations of the same work in alternating runs, for the WebAssembly benchmarks. */
import { performance } from 'node:perf_hooks'

/** The fastest run of each implementation in one round, in milliseconds. */
export interface Pair {
  readonly ours: number
  readonly other: number
}

/**
 * Takes the minimum of many short runs, which is the least disturbed one. An extra first round warms up the JIT and is
 * dropped.
 */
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
