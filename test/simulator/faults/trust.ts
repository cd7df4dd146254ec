/**
 * The faults that the simulator injects into encrypted clusters: an intruder tries to connect or to intercept links,
 * and the requirement of encryption is switched on and off.
 */
import type { Cluster } from '../cluster/cluster.ts'
import type { Knobs } from '../knobs.ts'
import type { SeededRandom } from '../../../src/testing/runtime/random.ts'
import { trustFaultKinds } from '../coverage-table/rows.ts'
import type { TrustFaultKind } from '../coverage-table/rows.ts'
import type { Intruder } from './intruder.ts'
import type { PlannedFault } from './schedule.ts'

/** The context of one such fault. */
export interface TrustFaultContext {
  readonly cluster: Cluster
  readonly intruder: Intruder
  readonly random: SeededRandom
  /** The node that the fault hits. */
  readonly name: string
  /** Calls `run` later, unless the fault phase has ended by then. */
  readonly after: (delayMs: number, run: () => void) => void
}

type TrustFault = (context: TrustFaultContext) => boolean | void

/** The intruder intercepts the links to a node from another node or a client. */
const manInTheMiddle: TrustFault = ({ cluster, intruder, random, name, after }) => {
  const others = [...cluster.names, ...cluster.clientNames].filter((one) => one !== name)
  const from = random.pick(others)
  const lengthMs = random.between(300, 6_000)
  intruder.intercept(from, name, (leave) => after(lengthMs, leave))
}

/** The intruder impersonates a member, of which it knows everything but the keys. */
const stolenIncarnation: TrustFault = ({ intruder, name }) => intruder.impersonate(name)

const plainStranger: TrustFault = ({ intruder, name }) => intruder.enter(name, 'plain text')

const endedCertificate: TrustFault = ({ intruder, name }) => intruder.enter(name, 'an ended certificate')

const revokedCertificate: TrustFault = ({ intruder, name }) => intruder.enter(name, 'a revoked certificate')

/** Requires encryption from now on, or allows unencrypted links again. */
const encryptionRequired: TrustFault = ({ cluster, random, name }) => {
  const node = cluster.node(name)
  if (cluster.tls !== 'both' || node === undefined) return false
  node.trust.require(random.chance(0.7), { timeoutMs: 2_000 }).catch(() => undefined)
  return true
}

export const trustFaults: Readonly<Record<TrustFaultKind, TrustFault>> = {
  'man in the middle': manInTheMiddle,
  'stolen incarnation': stolenIncarnation,
  'plain stranger': plainStranger,
  'ended certificate': endedCertificate,
  'revoked certificate': revokedCertificate,
  'encryption required or not': encryptionRequired,
}

/** Plans these faults for a run. Their numbers continue after `before`. */
export function planTrustFaults(cluster: Cluster, knobs: Knobs, before: number): PlannedFault[] {
  const planned: PlannedFault[] = []
  if (cluster.tls === undefined) return planned
  const random = cluster.random.split('faults of trust')
  for (let atMs = random.between(0, knobs.trustPauseMs[1]); atMs < knobs.faultsMs;) {
    const kind = random.pick(trustFaultKinds)
    const atLeader = random.chance(0.3)
    planned.push({ number: before + planned.length + 1, atMs, kind, atLeader, lot: random.between(0, 1) })
    atMs += random.between(...knobs.trustPauseMs)
  }
  return planned
}
