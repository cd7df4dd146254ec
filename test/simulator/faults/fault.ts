/**
 * The signature of the faults that the simulator injects into nodes. A new kind of fault needs its name in `faultKinds`
 * (`coverage-table/rows.ts`), a function of this type in the file for its group, and that function's name in `standard.ts`.
 */
import type { Cluster } from '../cluster/cluster.ts'
import type { SeededRandom } from '../../../src/testing/runtime/random.ts'
import type { DamageBudget } from './damage-budget.ts'
import type { SettingsClient } from './settings-client.ts'

/** The context of one fault. All its random numbers come from `random`, which belongs to this fault alone. */
export interface FaultContext {
  readonly cluster: Cluster
  readonly damageBudget: DamageBudget
  readonly settings: SettingsClient
  readonly random: SeededRandom
  /** The node that the fault hits. */
  readonly name: string
  /** Calls `run` later, unless the fault phase has ended by then. */
  readonly after: (delayMs: number, run: () => void) => void
}

/** Injects the fault. Returns false if there was nothing that it could hit. */
export type Fault = (context: FaultContext) => boolean | void

export function startWithin(context: FaultContext, withinMs: number): void {
  const { cluster, name, random } = context
  context.after(random.between(5, withinMs), () => cluster.start(name))
}
