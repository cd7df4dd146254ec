/**
 * Maps each performance budget to the command that measures it. Durations are the shortest that still give about the
 * same figure as the benchmark's defaults.
 */
import { spawnSync } from 'node:child_process'
import { etcdVersion } from '../cluster/etcd.ts'
import { budgetOf, goals as valueGoals } from '../crdt/goals.ts'
import { memoryGoals, raceBudgets } from '../etcd/goals.ts'
import type { Budget } from '../harness/budget.ts'
import { goals as callGoals } from '../service/goals.ts'
import { findNats } from '../streams/jetstream.ts'
import * as limits from './limits.ts'
import { findRelease } from './release.ts'

const programs = ['chromium', 'clang', 'etcdctl', 'nft'] as const
type Prerequisite = (typeof programs)[number] | typeof limits.release

export interface Step {
  /** The command line, as a developer would type it. */
  readonly command: string
  readonly budgets: readonly Budget[]
  /**
   * By default the command runs and records its own figures. A `long` step runs only with `--long`. For a `timed` step,
   * the figure is its duration.
   */
  readonly how?: 'long' | 'timed'
  /** Replaces the usual time after which the command is considered hung. */
  readonly timeoutMs?: number
  /** A program that must be in `PATH`, or the release. */
  readonly needs?: Prerequisite
}

const bench = (words: string, ...budgets: Budget[]): Step => ({ command: `npm run bench -- ${words}`, budgets })
const e2e = (words: string, ...budgets: Budget[]): Step => ({ command: `npm run e2e -- ${words}`, budgets })
const long = (step: Step): Step => ({ ...step, how: 'long' })
const needing = (needs: Prerequisite, step: Step): Step => ({ ...step, needs })

const { documents, memory, reactions, served } = limits
const paired = [...limits.againstRelease.values()].flatMap(({ speed, cpu }) => [speed, cpu])
const twoLoads = '--operations put --loads 1000/100,1/1 --preheat 4 --rounds 3 --seconds 0.7 --warmup 0.3'

/** In the order in which they run. */
export const groups: Readonly<Record<string, readonly Step[]>> = {
  embedded: [bench('embedded', ...Object.values(limits.embedded))],
  start: [bench('start', limits.start, limits.slowBody)],
  release: [
    bench('builds --release --only servers --budgets --rounds 12 --seconds 0.5 --warmup 5', ...paired),
    long(bench('builds --release --only documents', limits.valuesAgainstRelease)),
  ],
  etcd: [
    bench('etcd --budgets --rounds 3 --seconds 0.5 --warmup 6', ...raceBudgets),
    long(bench('etcd --rounds 3 --seconds 1 --warmup 20', ...Object.values(memoryGoals.whole))),
  ],
  encryption: [bench(`cluster --tls ${twoLoads} --idle 500`, ...Object.values(limits.encryption))],
  bft: [
    bench(`cluster --consensus bft ${twoLoads}`, ...Object.values(limits.bft)),
    bench('receipts --rounds 3 --seconds 2', limits.signedPuts),
  ],
  calls: [bench('peers --rounds 3 --seconds 0.3', ...callGoals.map(({ budget }) => budget))],
  services: [
    e2e('service bounds', ...Object.values(limits.apps)),
    bench('gateway --rounds 3 --seconds 0.5 --no-pipe', ...limits.gatewayCosts.values()),
  ],
  streams: [
    bench(
      `streams --rounds 3 --seconds 0.5 --warmup 2 --events 20000 --only ${[...limits.streams.keys()].join(',')}`,
      ...limits.streams.values(),
    ),
    long(e2e('streams --only volume', memory.streams)),
    long(e2e('queues --only history', memory.queues)),
  ],
  draws: [bench('draws --rounds 6 --seconds 1', ...Object.values(limits.draws))],
  modules: [bench('modules', ...Object.values(limits.modules))],
  yjs: [bench('yjs', limits.yjsDelay)],
  documents: [
    bench(
      'documents --only rate,delay --peers= --rounds 3 --seconds 0.5 --warmup 3',
      ...limits.documentRates.values(),
      documents.delay,
    ),
    bench('documents --only opening --peers yjs --rounds 3', documents.opening),
    bench(
      'crdt B3 --libraries nitrostate,yjs --rounds 3',
      ...valueGoals.filter(({ figure }) => figure.startsWith('B3')).map(budgetOf),
    ),
    { command: 'npm run laws -- --openings 20000', budgets: [documents.openings] },
    long(bench('documents --only memory', documents.memory)),
    bench('documents --only holds --rounds 3', documents.thread),
  ],
  scenarios: [
    e2e('failover --seconds 30 --kills 8', reactions.newLeader, reactions.hungLeader),
    e2e('service restarts outage', reactions.deadInstance, served.duringRestarts, served.withoutServers),
    e2e(
      'run --short hello ancestors adoption lost-host',
      reactions.firstAnswer,
      served.withoutRunner,
      reactions.killedLock,
      reactions.lostHost,
    ),
    needing('etcdctl', e2e('trust revocation failover', reactions.revocation, reactions.encryptedFailover)),
    needing('etcdctl', e2e('streams --short groups config', reactions.repeatedEvents, reactions.settings)),
    needing(
      'chromium',
      e2e('dashboard --short links keys incident', reactions.gatewayStop, reactions.shownKey, reactions.shownProblem),
    ),
    long(needing('nft', e2e('partitions', reactions.silentLink, reactions.otherPartition))),
    long(e2e('input', reactions.deadline)),
    long(e2e('volume', reactions.restart, memory.server)),
    long(e2e('trust renewal', served.duringRenewals)),
    long(e2e('service damage', memory.damagedFrames)),
    long(e2e('run upload keeping', ...Object.values(limits.upload), reactions.lostLock)),
    long(needing('clang', e2e('modules hostile', ...Object.values(limits.hostileModule)))),
    long(needing('chromium', e2e('dashboard crowd', memory.floodedPage, reactions.shownFlood))),
    long(needing(limits.release, e2e('upgrade', reactions.replacement))),
  ],
  soak: [{ ...long(e2e('soak --minutes 60', ...Object.values(limits.soak))), timeoutMs: 75 * 60_000 }],
  tests: [{ command: 'npm test', budgets: [limits.unitTests], how: 'timed' }],
}

/** Returns an explanation if a comparison system or a step's prerequisite is missing on this machine. */
export function missingPrerequisite(name: string | undefined): string | undefined {
  if (name === 'etcd' && etcdVersion() === undefined) return 'no `etcd` in PATH: install etcd-server'
  if (name === 'JetStream' && findNats() === undefined) return 'nats-server is not installed'
  if (name === limits.release && findRelease() === undefined) return 'NITROSTATE_RELEASES names no packed release'
  const program = programs.find((one) => one === name)
  if (program !== undefined && spawnSync(program, ['--version']).error !== undefined) return `no \`${program}\` in PATH`
  return undefined
}
