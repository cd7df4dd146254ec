/** Extends the context of the members of a virtual cluster by Byzantine behaviours, further reports to the checkers, and coverage. */
import { ByzantineMember } from '../byzantine/byzantine-member.ts'
import { byzantineBehaviours } from '../byzantine/behaviours.ts'
import { honestObserver } from '../byzantine/honest-observer.ts'
import {
  defaultElectionTimeoutMs,
  defaultSkew,
  defaultTickMs,
  memberContext,
} from '../../../src/testing/cluster/member-context.ts'
import type { LifePorts, Member, MemberContext } from '../../../src/testing/cluster/member.ts'
import { exemptIn } from '../coverage-table/coverage.ts'
import { rowsByLogMessage } from '../coverage-table/rows.ts'
import type { BehaviourName, CoverageRow } from '../coverage-table/rows.ts'
import { durabilityPoints } from '../../../src/testing/disk/durability-points.ts'
import { drawPorts } from '../ports/draw-ports.ts'
import { simulatedSignatures } from '../../../src/testing/ports/keys.ts'
import { nodeLogger } from '../../../src/testing/ports/node-logger.ts'
import type { Life } from '../../../src/testing/runtime/process.ts'
import type { SeededRandom } from '../../../src/testing/runtime/random.ts'
import type { SentFrameListener } from '../../../src/testing/runtime/socket.ts'
import type { Cluster, ClusterOptions } from './cluster.ts'

/**
 * The fraction of the nominal time of some ticks that has certainly passed, since a node's clock may run fast.
 * `recentMsOf` also subtracts one tick, because the first may come at once.
 */
const clockShare = 0.9

/** A node that heard from its leader less than this ago has not reached an election timeout. */
export function recentMsOf(options: ClusterOptions): number {
  const { electionTimeoutMs = defaultElectionTimeoutMs, skew = defaultSkew, tickMs = defaultTickMs } = options
  return Math.min(clockShare, 0.98 / (1 + skew)) * (electionTimeoutMs - tickMs)
}

const endings = {
  sync: 'repair: end after a failed sync',
  full: 'repair: end because the disk was full',
  log: 'repair: damaged log refused',
  identity: 'repair: lost identity refused',
  engine: 'module: member halted by its engine',
} as const satisfies Record<string, CoverageRow>

/** The cluster is still being made, so its own fields are read only when a member reports. */
export function simulatorContext(cluster: Cluster, options: ClusterOptions): MemberContext {
  const basic = memberContext(cluster, options, (exemption) => exemptIn(cluster.coverage)(exemption))
  const logged = (message: string): void => {
    const row = rowsByLogMessage[message]
    if (row !== undefined) cluster.coverage.hit(row)
  }
  return {
    ...basic,
    logger: (name) => nodeLogger(name, () => cluster.time.nowMs, options.log, logged),
    observer: (name) => (cluster.liars.includes(name) ? undefined : basic.observer(name)),
    ports: (member, life, random) => ({
      ...lifePorts(cluster, member, life, random),
      lastFlag: cluster.lastFlags.get(member.name),
    }),
    point(_name, point, powerLost) {
      const known = durabilityPoints.find((one) => one === point)
      if (known === undefined)
        cluster.violations.add('run', `the durability point ${point} is in no row of the coverage table`)
      else if (powerLost) cluster.coverage.hit(`power lost at ${known}`)
    },
    gaveUp(name, why) {
      basic.gaveUp(name, why)
      cluster.coverage.hit(endings[why])
    },
  }
}

function lifePorts(cluster: Cluster, member: Member, life: Life, random: (purpose: string) => SeededRandom): LifePorts {
  const behaviour = cluster.behaviours[member.name]
  const liar = behaviour && makeLiar(cluster, member, behaviour, random('lies'))
  const { sharing, keys, interceptor } = drawPorts(cluster, member, life, random('draws'))
  const onSent = frameListener(cluster, member, life)
  if (liar !== undefined)
    return {
      sharing,
      keys: cluster.consensus === 'bft' ? liar.keys : keys,
      socket: { onSent, interceptor: liar, tap: (link) => cluster.adversary.tap?.(link, life) },
      folding: (honest) => liar.folding(honest),
    }
  if (cluster.consensus === 'raft') return { sharing, keys, socket: { onSent, interceptor } }
  const socket = { onSent, interceptor: honestObserver(member.name, cluster.checkers) }
  return { sharing, keys: { ...keys, ...simulatedSignatures }, socket }
}

/** Creates the interceptor for one life of a Byzantine member. */
function makeLiar(
  { adversary, coverage }: Cluster,
  member: Member,
  behaviour: BehaviourName,
  random: SeededRandom,
): ByzantineMember {
  const lied = (): void => coverage.hit(`liar: ${behaviour}`)
  const liar = new ByzantineMember(
    { adversary, random, lied, status: () => member.node?.status() },
    byzantineBehaviours[behaviour],
  )
  adversary.members.set(member.name, liar)
  return liar
}

/** Reports the frames sent on inbound links to the checkers. Unencrypted clusters need no such reports. */
function frameListener(cluster: Cluster, { name, process }: Member, { clock }: Life): SentFrameListener | undefined {
  if (cluster.tls === undefined) return undefined
  return (security, version, kind) => {
    const times = { wallMs: clock.wallMs(), nowMs: cluster.time.nowMs, awakeMs: process.resumedMs }
    cluster.checkers.said(name, { security, version, kind, ...times })
  }
}
