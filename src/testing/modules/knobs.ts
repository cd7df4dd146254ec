/** The knobs of deployed programs, from a random source of their own. */
import type { SeededRandom } from '../random.ts'

export interface ModuleKnobs {
  /** How many clients deploy and call modules; 0 for runs without them. They work for the whole time of the faults. */
  readonly moduleCallers: number
  /** Their mean pause, and the share of their requests that change a program. */
  readonly moduleEveryMs: number
  readonly moduleChangeRate: number
  /** Whether some loops have no end. */
  readonly endlessLoops: boolean
  /** The shares of compilations that take longer than a switch waits, and that fail. Calls fail a thirtieth as often. */
  readonly engineFaults: { readonly late: number; readonly failing: number }
}

/** One seed in eight has modules. No seed that is kept for a bug that it found without them may be among these. */
export const moduleCallersOf = (seed: number): number => ([11, 12].includes(seed % 16) ? 2 : 0)

export function knobsOfModules(random: SeededRandom): ModuleKnobs {
  return {
    moduleCallers: 0,
    moduleEveryMs: random.between(150, 600),
    moduleChangeRate: random.pick([0.05, 0.15]),
    endlessLoops: true,
    engineFaults: { late: random.pick([0, 0.1, 0.3]), failing: random.pick([0, 0.02, 0.05]) },
  }
}
