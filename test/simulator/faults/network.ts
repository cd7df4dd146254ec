/**
 * The network faults that the simulator injects: all kinds of partitions, slow and lossy routes, and duplicated or
 * reordered messages.
 */
import type { PartitionMode } from '../../../net/index.ts'
import type { SeededRandom } from '../../../src/testing/runtime/random.ts'
import type { Fault, FaultContext } from './fault.ts'

const modeOf = (random: SeededRandom): PartitionMode => (random.chance(0.5) ? 'cut' : 'blackhole')

export const lengthMs = (random: SeededRandom): number => random.between(100, random.chance(0.2) ? 12_000 : 3_000)

/** Cuts one node off from all hosts. */
export const partition: Fault = ({ cluster, random, name, after }) => {
  cluster.isolate(name, modeOf(random))
  after(lengthMs(random), () => cluster.rejoin(name))
}

/** One node gets no messages, or nobody gets its messages. */
export const oneWay: Fault = ({ cluster, random, name, after }) => {
  cluster.isolate(name, 'blackhole', random.chance(0.5) ? 'in' : 'out')
  after(lengthMs(random), () => cluster.rejoin(name))
}

/** Stops the messages between two nodes, in both directions or in one. */
export const pair: Fault = ({ cluster, random, name, after }) => {
  const { network, names } = cluster
  const others = names.filter((one) => one !== name)
  if (others.length === 0) return false
  const other = random.pick(others)
  if (random.chance(0.5)) network.partition(name, other, modeOf(random))
  else network.block(name, other, modeOf(random))
  after(lengthMs(random), () => network.heal(name, other))
  return true
}

/** Splits the nodes into two groups. */
export const split: Fault = ({ cluster, random, after }) => {
  const some = cluster.names.filter(() => random.chance(0.5))
  const others = cluster.names.filter((name) => !some.includes(name))
  if (some.length === 0 || others.length === 0) return false
  cluster.partition(some, others, modeOf(random))
  after(lengthMs(random), () => cluster.heal(some, others))
  return true
}

/** Delays all traffic between one node and its peers, or loses parts that are then sent again. */
export const slowRoute: Fault = (context) => {
  const { cluster, random, after } = context
  const maxMs = random.between(20, 600)
  setRoutes(context, [maxMs / 4, maxMs], random.chance(0.5) ? 0.2 : 0)
  after(random.between(200, 5_000), () => setRoutes(context, cluster.delayMs, 0))
}

function setRoutes({ cluster, name }: FaultContext, [min, max]: readonly [number, number], loss: number): void {
  for (const other of cluster.names) {
    if (other === name) continue
    for (const [from, to] of [
      [name, other],
      [other, name],
    ] as const) {
      cluster.network.delay(from, to, min, max)
      cluster.network.drop(from, to, loss)
    }
  }
}

/** A node's messages to its peers come twice, late and out of order. */
export const duplicates: Fault = ({ cluster, random, name, after }) => {
  cluster.member(name).mischief = {
    random: random.split('mischief'),
    twiceRate: random.between(0, 0.3),
    heldRate: random.between(0, 0.3),
    heldMs: random.pick([5, 50, 1_000]),
  }
  after(random.between(500, 8_000), () => {
    cluster.member(name).mischief = undefined
  })
}
