/**
 * The faults that the simulator injects into clients that hold locks: pauses, stalls, kills, partitions and slow
 * routes.
 */
import type { ClientProcess } from '../../../src/testing/cluster/client-process.ts'
import type { Cluster } from '../cluster/cluster.ts'
import type { Knobs } from '../knobs.ts'
import type { SeededRandom } from '../../../src/testing/runtime/random.ts'
import { clientFaultKinds } from '../coverage-table/rows.ts'
import type { ClientFaultKind } from '../coverage-table/rows.ts'
import { planWorkloadFaults } from './workload-faults.ts'
import type { PlannedFault } from './schedule.ts'

/** The context of a client's fault. */
export interface ClientFaultContext {
  readonly cluster: Cluster
  readonly random: SeededRandom
  readonly client: ClientProcess
  /** Calls `run` later, unless the fault phase has ended by then. */
  readonly after: (delayMs: number, run: () => void) => void
}

type ClientFault = (context: ClientFaultContext) => boolean | void

const lengthMs = (random: SeededRandom): number => random.between(50, random.pick([500, 2_000, 8_000]))

/** Pauses the client for up to several times a time to live. */
const pause: ClientFault = ({ client, random }) => {
  if (!client.running || client.paused) return false
  client.pauseFor(lengthMs(random))
  return true
}

/** Blocks the client's event loop again and again. */
const stall: ClientFault = ({ client, random, after }) => {
  if (!client.running || client.paused) return false
  let atMs = 0
  for (let i = 0; i < 4; i++) {
    after(atMs, () => client.pauseFor(random.between(20, 400)))
    atMs += random.between(100, 700)
  }
  return true
}

/** Kills the client, and starts it again without any memory of its old life. */
const kill: ClientFault = ({ client, random, after }) => {
  if (!client.running) return false
  client.kill()
  after(random.between(5, 3_000), () => client.start())
  return true
}

/** Cuts the client off: no node gets its messages, or it gets no messages, or both. */
const cutOff: ClientFault = ({ cluster, client, random, after }) => {
  const mode = random.chance(0.5) ? 'cut' : 'blackhole'
  const lot = random.between(0, 1)
  for (const node of cluster.names) {
    if (lot < 0.65) cluster.network.block(client.name, node, mode)
    if (lot > 0.35) cluster.network.block(node, client.name, mode)
  }
  after(lengthMs(random), () => {
    for (const node of cluster.names) cluster.network.heal(client.name, node)
  })
}

/** Delays messages from nodes to the client, and sometimes also messages from the client to nodes. */
const slowRoute: ClientFault = ({ cluster, client, random, after }) => {
  const { network, names, delayMs } = cluster
  const maxMs = random.between(50, 1_500)
  const isBothWays = random.chance(0.3)
  for (const node of names) {
    network.delay(node, client.name, maxMs / 4, maxMs)
    if (isBothWays) network.delay(client.name, node, maxMs / 4, maxMs)
  }
  after(random.between(1_000, 8_000), () => {
    for (const node of names) {
      network.delay(node, client.name, ...delayMs)
      network.delay(client.name, node, ...delayMs)
    }
  })
}

export const clientFaults: Readonly<Record<ClientFaultKind, ClientFault>> = {
  'client pause': pause,
  'client stall': stall,
  'client kill': kill,
  'client cut off': cutOff,
  'client slow route': slowRoute,
}

/** Plans the client faults of a run. Their numbers continue after `before`. */
export function planClientFaults(cluster: Cluster, knobs: Knobs, before: number): PlannedFault[] {
  const { syncClients, syncWeights: weights, syncPauseMs: pauseMs, syncMs: workMs } = knobs
  if (syncClients === 0) return []
  const faults = { kinds: clientFaultKinds, weights, workMs, firstMs: pauseMs[0], pauseMs }
  return planWorkloadFaults(cluster.random.split('faults of clients'), knobs, faults, before)
}
