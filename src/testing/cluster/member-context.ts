/**
 * Builds the context that the members of a virtual cluster share (time, network and options), and routes their reports
 * to the checkers and the coverage table.
 */
import { defaultTiming } from '../../replica/index.ts'
import { smallSizes } from './cluster-options.ts'
import type { ClusterOptions } from './cluster-options.ts'
import type { Cluster } from './cluster.ts'
import { defaultDiskTiming } from '../disk/disk.ts'
import { drawPorts } from '../ports/draw-ports.ts'
import type { MemberContext } from './member.ts'
import { honestObserver } from '../byzantine/honest-observer.ts'
import { ByzantineMember } from '../byzantine/byzantine-member.ts'
import { byzantineBehaviours } from '../byzantine/behaviours.ts'
import { nodeLogger } from '../ports/node-logger.ts'
import { durabilityPoints } from '../coverage-table/rows.ts'
import type { CoverageRow, DurabilityPoint, BehaviourName } from '../coverage-table/rows.ts'
import { exemptIn } from '../coverage-table/coverage.ts'

/** The heartbeat interval, as in production. */
export const defaultTickMs: number = defaultTiming.tickMs

/** The shortest election timeout, as in production. */
export const defaultElectionTimeoutMs: number = defaultTiming.electionTicks * defaultTickMs

/** The default of how far the rate of clocks deviates from true time. */
export const defaultSkew: number = 0.005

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

export function memberContext(cluster: Cluster, options: ClusterOptions): MemberContext {
  const { adversary, time, network, checkers, coverage, violations } = cluster
  const exempt = exemptIn(coverage)
  return {
    time,
    network,
    nameServer: cluster.nameServer,
    programs: options.programs ?? [],
    older: options.older,
    consensus: options.consensus ?? 'raft',
    tls: options.tls,
    certificateTtlMs: options.certificateTtlMs,
    limits: options.limits ?? {},
    sizes: { ...smallSizes, ...options.sizes },
    folds: options.folds,
    scrubIntervalMs: options.scrubIntervalMs ?? 0,
    tickMs: options.tickMs ?? defaultTickMs,
    electionTimeoutMs: options.electionTimeoutMs ?? defaultElectionTimeoutMs,
    disk: options.disk ?? defaultDiskTiming,
    skew: options.skew ?? defaultSkew,
    logger: (name) => nodeLogger(name, () => time.nowMs, coverage, options.log),
    observer: (name) => (options.liars?.[name] === undefined ? checkers.observer(name) : undefined),
    honestObserver: (name) => honestObserver(name, checkers),
    byzantine(member, random) {
      const name = options.liars?.[member.name]
      const lied = (): void => coverage.hit(`liar: ${name as BehaviourName}`)
      if (name === undefined) return undefined
      const byzantine = new ByzantineMember(
        { adversary, random, lied, status: () => member.node?.status() },
        byzantineBehaviours[name],
      )
      adversary.members.set(member.name, byzantine)
      return byzantine
    },
    draws: (member, life, random) => drawPorts(cluster, member, life, random),
    said: (name, said) => checkers.said(name, said),
    foldDiffers: (name, difference) => violations.add('folds are right', `${name} says of a fold: ${difference}`),
    misusesDisk: (name, what) => violations.add('run', `${name} ${what}`),
    down: (name) => checkers.down(name),
    failed: (name, code) => checkers.failed(name, code),
    point(_name, point, powerLost) {
      const known = durabilityPoints.find((one): one is DurabilityPoint => one === point)
      if (known === undefined) violations.add('run', `the durability point ${point} is in no row of the coverage table`)
      else if (powerLost) coverage.hit(`power lost at ${known}`)
    },
    ended(name, reason) {
      if (!cluster.names.includes(name)) return void exempt('nodes stay up: the node is Byzantine or was taken out')
      violations.add('nodes stay up', `at ${time.nowMs.toFixed(0)} ms ${name} ended: ${reason}`)
    },
    exempt,
    gaveUp(name, why) {
      exempt('nodes stay up: its disk or its engine has failed')
      coverage.hit(endings[why])
      if (why === 'log' || why === 'identity') cluster.ruined.add(name)
    },
  }
}
