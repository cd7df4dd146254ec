/** The kinds of partition. Each leaves a quorum whose members reach each other, and which the clients reach. */
import { sleep } from '../harness/index.ts'
import type { Cluster } from '../harness/index.ts'
import { clientHost } from './network.ts'
import type { Block, Network } from './network.ts'

export interface Scene {
  readonly cluster: Cluster
  readonly network: Network
  /** The leader on Raft; on BFT, the member of the first client. */
  readonly target: string
  readonly others: readonly string[]
  /** The target with as many others as the cluster can do without, and the rest. */
  readonly minority: readonly string[]
  readonly majority: readonly string[]
}

export interface PartitionCase {
  readonly about: string
  /** A phase before the partition, in which requests may fail. */
  readonly outage?: (scene: Scene) => Promise<void>
  /** Causes the partition, and resolves when it is to be healed. */
  readonly run: (scene: Scene) => Promise<void>
  /** Whether the time without writes counts for the budget of a silent link. */
  readonly isSilentLink?: boolean
}

/** Longer than the default deadline of a request, so that a request cannot succeed by waiting for the end. */
const holdMs = 12_000
const flapMs = 1_500

const between = (some: readonly string[], others: readonly string[], isRefused = false): Block[] => [
  { from: some, to: others, isRefused },
  { from: others, to: some, isRefused },
]

function holding(blocks: (scene: Scene) => readonly Block[]): PartitionCase['run'] {
  return async (scene) => {
    await scene.network.set(blocks(scene))
    await sleep(holdMs)
  }
}

const splitOffMinority = holding(({ minority, majority }) => between(minority, majority))

export const cases: Readonly<Record<string, PartitionCase>> = {
  isolated: {
    about: 'is cut off from members and clients',
    run: holding(({ target, others }) => between([target], [...others, clientHost])),
    isSilentLink: true,
  },
  minority: { about: 'is in a minority that clients still reach', run: splitOffMinority, isSilentLink: true },
  outbound: {
    about: 'hears the other members, but is not heard',
    run: holding(({ target, others }) => [{ from: [target], to: others }]),
    isSilentLink: true,
  },
  inbound: {
    about: 'is heard by the other members, but does not hear them',
    run: holding(({ target, others }) => [{ from: others, to: [target] }]),
    isSilentLink: true,
  },
  clients: {
    about: 'is cut off from the clients only',
    run: holding(({ target }) => between([target], [clientHost])),
    isSilentLink: true,
  },
  'one-link': {
    about: 'loses its link to one member',
    run: holding(({ target, others }) => between([target], others.slice(0, 1))),
  },
  'one-peer': {
    about: 'reaches only one member',
    run: holding(({ target, others }) => between([target], others.slice(1))),
  },
  bridge: {
    about: 'is on one of two sides that share a member, and clients reach only the other side',
    run: holding(({ minority, majority }) => between(minority, [...majority.slice(1), clientHost])),
  },
  refused: {
    about: 'is behind a firewall that resets the connections of members',
    run: holding(({ target, others }) => between([target], others, true)),
  },
  flapping: {
    about: 'is cut off again and again',
    async run({ network, target, others }) {
      for (let step = 0; step < holdMs / flapMs; step++) {
        await network.set(step % 2 === 0 ? between([target], others) : [])
        await sleep(flapMs)
      }
    },
  },
  frozen: {
    about: 'is frozen, while its kernel still accepts connections',
    async run({ cluster, target }) {
      cluster.server(target).pause()
      await sleep(holdMs)
      cluster.server(target).resume()
    },
  },
  'no-quorum': {
    about: 'stays in a minority after no member has reached another',
    outage: holding(({ target, others }) => [{ from: [target, ...others], to: [target, ...others] }]),
    run: splitOffMinority,
  },
}
