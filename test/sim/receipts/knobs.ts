/** The knobs of a run with verifying clients: those of a short BFT run, and what users, operators and liars do. */
import { faultyOf } from '../../../consensus/simplex/index.ts'
import { lies } from '../../simulator/coverage-table/receipt-rows.ts'
import type { Lie } from '../../simulator/coverage-table/receipt-rows.ts'
import type { BehaviourName } from '../../simulator/coverage-table/rows.ts'
import { SeededRandom } from '../../../src/testing/runtime/random.ts'
import { withoutOptionalWorkloads, withoutSpaceAndLastingFaults } from '../../simulator/cluster-settings.ts'
import type { Knobs } from '../../simulator/knobs.ts'
import { knobsOf } from '../../simulator/simulation.ts'
import { only } from '../mutants/base-knobs.ts'

export interface ReceiptKnobs extends Knobs {
  readonly lies: readonly Lie[]
  /** The share of a client's requests at a Byzantine member that it answers with a lie. */
  readonly lieRate: number
  /** The share of connections that are given only the addresses of Byzantine members. */
  readonly atLiarRate: number
  readonly operators: 1 | 4
  /** Whether an honest founder is replaced before the clients come. */
  readonly replacesFounder: boolean
  /** When the operators require signatures, from the beginning of the faults. Only encrypted clusters have authentication. */
  readonly requiresAfterMs: number
  /** Whether unsigned commands then keep a role, which covers the locks and the keys of leases. */
  readonly hasException: boolean
}

/** What liars do to the consensus protocol besides. The `spender` earns true receipts for refusals. */
const behaviours: readonly BehaviourName[] = ['spender', 'repeater', 'withholder', 'twins', 'wrong clock']

export function receiptKnobsOf(seed: number, given: Partial<ReceiptKnobs> = {}): ReceiptKnobs {
  const random = new SeededRandom(seed).split('receipts')
  const drawnNodes = random.chance(0.85) ? 4 : 7
  const { nodes = drawnNodes } = given
  const behaviour = random.chance(0.7) ? 'deceiver' : random.pick(behaviours)
  const liars: Record<string, BehaviourName> = {}
  while (Object.keys(liars).length < faultyOf(nodes)) liars[`n${1 + Math.floor(random.between(0, nodes))}`] = behaviour
  const usual = knobsOf(seed, { consensus: 'bft', nodes, liars, damage: 'none' })
  const share = random.pick([0.25, 0.5, 1])
  return {
    ...withoutSpaceAndLastingFaults(withoutOptionalWorkloads(usual)),
    faultsMs: 6_000,
    reconfigure: random.chance(0.4),
    operatorPauseMs: [300, 2_500],
    scrubIntervalMs: 0,
    everyMs: random.between(200, 500),
    clients: 2,
    stateClients: 1,
    syncClients: random.pick([0, 2]),
    syncMs: 6_000,
    tls: random.chance(0.75) ? 'on' : 'off',
    lies: lies.filter(() => random.chance(share)),
    lieRate: random.pick([0.2, 0.5, 0.9]),
    atLiarRate: random.pick([0.5, 0.9]),
    operators: random.pick([1, 4, 4]),
    requiresAfterMs: random.pick([0, random.between(0, 5_000)]),
    hasException: random.chance(0.5),
    replacesFounder: random.chance(0.25),
    ...given,
  }
}

/** The name of a climate in which liars tell one lie, or none, and nothing else goes wrong. */
export type ReceiptsClimate = `receipts: ${Lie | 'no lie'}`

/** Undefined for the name of any other climate. */
export function receiptsClimate(name: string): Partial<ReceiptKnobs> | undefined {
  const lie = lies.find((one) => name === `receipts: ${one}`)
  if (lie === undefined && name !== 'receipts: no lie') return undefined
  const hasLocks = lie === 'false watch' || lie === 'taken acquire id' || lie === 'foreign lease'
  return {
    nodes: 4,
    liars: { n4: 'deceiver' },
    lies: lie === undefined ? [] : [lie],
    faultsMs: 4_000,
    weights: only({}),
    syncPauseMs: [1e6, 1e6],
    replacesFounder: lie === 'former members',
    operatorPauseMs: [1e6, 1e6],
    everyMs: 200,
    syncClients: hasLocks ? 2 : 0,
    syncEveryMs: 200,
    sessions: 10_000,
    skew: 0,
    tls: 'on',
    lieRate: 0.5,
    atLiarRate: 0.9,
    operators: 4,
    requiresAfterMs: 0,
    hasException: true,
  }
}
