/**
 * The simulator's knobs (random parameters) for deployed WebAssembly modules. They come from a random source of their
 * own.
 */
import type { SeededRandom } from '../../../../src/testing/runtime/random.ts'
import type { EngineFaults } from '../../../../src/testing/ports/wasm-engine.ts'

export interface ModuleKnobs {
  /** How many clients deploy and call modules; 0 for runs without them. They work throughout the fault phase. */
  readonly moduleCallers: number
  /** Their mean pause, and the share of their requests that change a program. */
  readonly moduleEveryMs: number
  readonly moduleChangeRate: number
  /** Whether some loops have no end. */
  readonly endlessLoops: boolean
  /** How often the members' WebAssembly engines are slow or fail. */
  readonly engineFaults: EngineFaults
}

/** One seed in eight has modules. */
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
