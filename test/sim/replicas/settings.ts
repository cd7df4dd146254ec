/** The settings that all replicas of a run share, and the traits of their platform. They are drawn from the seed. */
import type { SeededRandom } from '../../../src/testing/index.ts'

export interface Settings {
  /** The number of replicas at the first start. */
  readonly replicas: number
  readonly voters: number
  /** The number of addresses in the list of `discover`; 0 if replicas are found through DNS. */
  readonly listed: number
  readonly onQuorumLoss: 'wait' | 'reset'
  /** Whether replicas that are found through DNS have `bootstrapExpect`. */
  readonly hasExpect: boolean
  /** How long after the first start `foundUntil` lies. The shortest time lapses in the middle of a founding. */
  readonly permissionMs: number
  /** 0 if replicas have no zone. */
  readonly zones: number
  /** Whether replicas listen on 0.0.0.0, and so have to learn their address. */
  readonly listensOnAll: boolean
  readonly dnsLagMsMax: number
  readonly isDnsPartial: boolean
  readonly hasDraws: boolean
  /** Whether replicas ship a continuous backup, and restore it when they found a cluster. */
  readonly hasArchive?: true
  /** The longest time that one step of the cryptography of draws takes. */
  readonly dealingStepMsMax: number
}

export const replicasMax = 12
export const port = 7400
/** Four times the default, because idle ticks are most of the cost of a run. */
export const tickMs = 200
export const electionTimeoutMs = 1_000
export const removeAfterMs = 20_000
/** How far the rate of clocks deviates from true time. */
export const skew = 0.005
export const delayMs = { min: 0.2, max: 3 } as const

/** The fixed address of a listed replica. */
export const listedHost = (ordinal: number): string => `10.0.0.${ordinal + 1}`

export function drawSettings(random: SeededRandom): Settings {
  const voters = random.chance(0.08) ? 5 : 3
  const hasList = random.chance(0.45)
  const listed = hasList ? voters + random.pick([0, 0, 1]) : 0
  const onQuorumLoss = random.pick(['wait', 'reset'] as const)
  return {
    replicas: Math.max(voters, listed, random.pick([3, 3, 3, 3, 3, 3, 4, 4, 4, 5, 7])),
    voters,
    listed,
    onQuorumLoss,
    hasExpect: onQuorumLoss === 'reset' || random.chance(0.6),
    zones: random.pick([0, 2, 3, 3]),
    listensOnAll: random.chance(0.5),
    dnsLagMsMax: random.pick([0, 2_000, 8_000]),
    isDnsPartial: random.chance(0.5),
    hasDraws: random.chance(0.7),
    dealingStepMsMax: random.pick([8, 60, 200]),
    permissionMs: random.pick([7_000, 20_000, 20_000, 90_000]),
  }
}
