/**
 * The simulator's knobs (random parameters) for draws, the random beacon. They come from a random source of their own,
 * so that they do not affect the other knobs of a seed.
 */
import type { SeededRandom } from '../../../../src/testing/runtime/random.ts'
import { byzantineMisbehaviours } from '../../coverage-table/draw-rows.ts'
import type { DrawFaultKind, DrawMisbehaviour } from '../../coverage-table/draw-rows.ts'

export interface DrawKnobs {
  /** How many clients draw; 0 for runs without draws. They work throughout the fault phase. */
  readonly drawers: number
  /** Their mean pause, and the share of their requests that ask for a new key. */
  readonly drawEveryMs: number
  readonly renewRate: number
  /** How the cheating members misbehave. */
  readonly habits: readonly DrawMisbehaviour[]
  /** How Byzantine members misbehave in addition. */
  readonly byzantineHabits: readonly DrawMisbehaviour[]
  /** The time between two faults of dealings, and how often each kind is chosen. */
  readonly drawPauseMs: readonly [min: number, max: number]
  readonly drawWeights: Readonly<Record<DrawFaultKind, number>>
}

/** One seed in thirteen uses draws. */
export const drawersOf = (seed: number): number => (seed % 13 === 1 ? 2 : 0)

export function knobsOfDraws(random: SeededRandom): DrawKnobs {
  const cheats = (['false dealer', 'false accuser', 'false parts', 'curious member'] as const).filter(() =>
    random.chance(0.55),
  )
  return {
    drawers: 0,
    drawEveryMs: random.between(200, 1_000),
    renewRate: random.pick([0, 0.01, 0.05]),
    habits: random.chance(0.25) ? ['no package'] : cheats,
    drawPauseMs: [500, random.pick([3_000, 12_000])],
    drawWeights: { 'crash while dealing': random.between(0, 1), 'damaged shares': random.between(0, 1) },
    byzantineHabits: byzantineMisbehaviours.filter(() => random.chance(0.6)),
  }
}
