/**
 * Builds the context that the members of a virtual cluster share (time, network and options), and routes their reports
 * to the checkers.
 */
import { defaultTiming } from '../../replica/index.ts'
import { smallSizes } from './cluster-options.ts'
import type { ClusterOptions } from './cluster-options.ts'
import type { Cluster } from './cluster.ts'
import { defaultDiskTiming } from '../disk/disk.ts'
import type { MemberContext } from './member.ts'
import { nodeKeys } from '../../disk/index.ts'
import type { Exempt } from '../checkers/exempt.ts'
import { simulatedKeys } from '../ports/keys.ts'
import { timedSharing } from '../ports/secret-sharing.ts'
import { nodeLogger } from '../ports/node-logger.ts'

/** The heartbeat interval, as in production. */
export const defaultTickMs: number = defaultTiming.tickMs

/** The shortest election timeout, as in production. */
export const defaultElectionTimeoutMs: number = defaultTiming.electionTicks * defaultTickMs

/** The default of how far the rate of clocks deviates from true time. */
export const defaultSkew: number = 0.005

export function memberContext(cluster: Cluster, options: ClusterOptions, exempt: Exempt): MemberContext {
  const { time, network, checkers, violations } = cluster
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
    logger: (name) => nodeLogger(name, () => time.nowMs, options.log),
    observer: (name) => checkers.observer(name),
    ports(_member, { scheduler }, random) {
      const sharing = timedSharing(scheduler, random('draws'))
      return { keys: cluster.consensus === 'bft' ? simulatedKeys : nodeKeys, sharing: () => Promise.resolve(sharing) }
    },
    foldDiffers: (name, difference) => violations.add('folds are right', `${name} says of a fold: ${difference}`),
    misusesDisk: (name, what) => violations.add('run', `${name} ${what}`),
    down: (name) => checkers.down(name),
    failed: (name, code) => checkers.failed(name, code),
    point: () => undefined,
    ended(name, reason) {
      if (!cluster.names.includes(name)) return void exempt('nodes stay up: the node is Byzantine or was taken out')
      violations.add('nodes stay up', `at ${time.nowMs.toFixed(0)} ms ${name} ended: ${reason}`)
    },
    exempt,
    gaveUp(name, why) {
      exempt('nodes stay up: its disk or its engine has failed')
      if (why === 'log' || why === 'identity') cluster.ruined.add(name)
    },
  }
}
