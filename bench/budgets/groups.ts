/**
 * Which command measures which budgets. Times are the shortest that give a figure near that of the benchmark's
 * defaults.
 */
import { etcdVersion } from '../cluster/etcd.ts'
import { budgetOf, goals as valueGoals } from '../crdt/goals.ts'
import { memoryGoals, raceBudgets } from '../etcd/goals.ts'
import type { Budget } from '../harness/budget.ts'
import { goals as callGoals } from '../service/goals.ts'
import { findNats } from '../streams/jetstream.ts'
import * as limits from './limits.ts'
import { findRelease } from './release.ts'

export interface Step {
  /** As it is typed. */
  readonly command: string
  readonly budgets: readonly Budget[]
  /**
   * By default it runs, and records its figures. `long` does so only with `--long`. `apart` is a test that holds the
   * limit itself, and is only named. Of `timed` the figure is the time that it takes, and `read` comes from the output
   * of an earlier run.
   */
  readonly how?: 'long' | 'apart' | 'timed' | 'read'
}

const bench = (words: string, ...budgets: Budget[]): Step => ({ command: `npm run bench -- ${words}`, budgets })
const e2e = (words: string, ...budgets: Budget[]): Step => ({ command: `npm run e2e -- ${words}`, budgets })
const long = (step: Step): Step => ({ ...step, how: 'long' })
const apart = (step: Step): Step => ({ ...step, how: 'apart' })

const { documents, reactions } = limits
const paired = [...limits.againstRelease.values()].flatMap(({ speed, cpu }) => [speed, cpu])
const twoLoads = '--operations put --loads 1000/100,1/1 --preheat 4 --rounds 3 --seconds 0.7 --warmup 0.3'

/** In the order in which they run. */
export const groups: Readonly<Record<string, readonly Step[]>> = {
  sizes: [bench('sizes', ...Object.values(limits.sizes))],
  embedded: [bench('embedded', ...Object.values(limits.embedded))],
  start: [bench('start', limits.start, limits.slowBody)],
  release: [
    bench('builds --release --only servers --budgets --rounds 12 --seconds 0.5 --warmup 5', ...paired),
    long(bench('builds --release --only documents', limits.valuesAgainstRelease)),
  ],
  etcd: [
    bench('etcd --budgets --rounds 3 --seconds 0.5 --warmup 6', ...raceBudgets),
    long(bench('etcd --rounds 3 --seconds 1 --warmup 20', ...Object.values(memoryGoals.whole))),
    apart({ command: 'npm test -- h2spec', budgets: [limits.http2Cases] }),
  ],
  encryption: [bench(`cluster --tls ${twoLoads} --idle 500`, ...Object.values(limits.encryption))],
  bft: [bench(`cluster --consensus bft ${twoLoads}`, ...Object.values(limits.bft))],
  calls: [bench('peers --rounds 3 --seconds 0.3', ...callGoals.map(({ budget }) => budget))],
  services: [
    e2e('service bounds', ...Object.values(limits.apps)),
    bench('gateway --rounds 3 --seconds 0.5 --no-pipe', ...limits.gatewayCosts.values(), limits.gatewayMemory),
    e2e('run --only adoption --short', limits.runnerMemory),
  ],
  streams: [
    bench(
      `streams --rounds 3 --seconds 0.5 --warmup 2 --events 20000 --only ${[...limits.streams.keys()].join(',')}`,
      ...limits.streams.values(),
    ),
    long(e2e('streams --only volume', limits.streamsMemory)),
  ],
  draws: [bench('draws --rounds 6 --seconds 1', ...Object.values(limits.draws), ...limits.putsBesideDraws.values())],
  modules: [bench('modules', ...Object.values(limits.modules))],
  yjs: [bench('yjs', ...Object.values(limits.yjs))],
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
    { command: 'npm run laws -- --openings 20000', budgets: [documents.base, documents.forgotten, documents.openings] },
    long(bench('documents --only memory', documents.memory)),
    bench('documents --only holds --rounds 3', documents.thread),
  ],
  reactions: [
    e2e('volume', reactions.restart),
    e2e('upgrade', reactions.replacement),
    e2e('trust failover revocation', reactions.encryptedFailover, reactions.revocation),
    e2e('service restarts', reactions.deadInstance),
    e2e('streams groups config', reactions.repeatedEvents, reactions.settings),
    e2e('run hello lost-host', reactions.firstAnswer, reactions.lostHost),
    e2e('dashboard keys incident', reactions.shownKey, reactions.shownProblem),
  ].map(apart),
  tests: [{ command: 'npm test', budgets: [limits.unitTests], how: 'timed' }],
  ci: [{ command: '.ci/run', budgets: [limits.allChecks], how: 'read' }],
}

/** Why a peer can't be compared with on this machine. */
export function lackOf(peer: string | undefined): string | undefined {
  if (peer === 'etcd' && etcdVersion() === undefined) return 'no `etcd` in PATH: install etcd-server'
  if (peer === 'JetStream' && findNats() === undefined) return 'nats-server is not installed'
  if (peer === limits.release && findRelease() === undefined) return 'NITROSTATE_RELEASES names no packed release'
  return undefined
}
