/**
 * Compares NitroState with etcd: three server processes of each on this machine, with fsync on. The clusters stay
 * running and are loaded one at a time in each round, in reverse order every other round.
 *
 *   npm run bench -- etcd [--rounds 5 --seconds 4 --warmup 30 --only put,range,txn,lease,watch,check-perf --out race.json]
 *   npm run bench -- etcd [--only rest,rate,values,kubernetes,start,large --window 20 --keys 100000,1000000,3000000]
 *
 * The subjects are etcd over gRPC, NitroState over gRPC with the same load generator, and NitroState with its own
 * client. Loads are clients/connections, and go to the leader unless their title says otherwise. Each load is warmed up
 * for half of `--seconds`. Before the first one, each subject serves puts and then reads for `--warmup` seconds, so
 * that JIT compilation is not measured.
 *
 * `check-perf` runs etcd's own tool for a minute on each cluster. It runs if it is selected, or in a full run in which
 * the generator was the bottleneck for puts. `--budgets` measures only the rows that have a budget.
 *
 * The second line names the trials, which a full run includes. Each round of a trial has a new cluster of each system. Steady loads are
 * measured for `--window` seconds, and `large` runs once for each number of `--keys`.
 *
 *   rest        processor time and memory of an idle cluster
 *   rate        processor time and latency at 200 puts a second; `--only rest,rate` compares quiet clusters
 *   values      puts of 10 kB by 100 clients
 *   kubernetes  200 requests a second like those of an API server
 *   start       the restart of a killed follower with many keys
 *   large       a large store is loaded, saved, sent to a new member, and opened again
 *
 * The last table has the figures with an aim, beside those of the newest release in NITROSTATE_RELEASES and of the floor, which is three
 * bare Node processes. `--aims` measures only the loads of that table, and the trials `rest`, `rate` and `start`.
 */
import { existsSync, writeFileSync } from 'node:fs'
import { cpus, release, totalmem } from 'node:os'
import { join } from 'node:path'
import { findReleases, unpack } from './budgets/release.ts'
import { etcdVersion, startEtcd } from './cluster/etcd.ts'
import { fillKeys } from './cluster/measure.ts'
import { startNitrostate } from './cluster/nitrostate.ts'
import { loadPerCore, residentBytes } from './cluster/proc.ts'
import { aimTable, hasAim, loadsWithAims } from './etcd/aims.ts'
import { hasEtcdctl, runCheckPerf } from './etcd/check-perf.ts'
import type { CheckPerf } from './etcd/check-perf.ts'
import { goalsOf, memoryGoals } from './etcd/goals.ts'
import type { Protocol } from './etcd/goals.ts'
import { clusterOf, grpcSubject } from './etcd/clusters.ts'
import type { Cluster } from './etcd/clusters.ts'
import { compactHistory } from './etcd/grpc.ts'
import { keySpace, loads, sections, valueBytes, warmupLoads, writes } from './etcd/loads.ts'
import type { RaceLoad } from './etcd/loads.ts'
import { measureLoad, memoryOf } from './etcd/measure.ts'
import type { Figures, Subject } from './etcd/measure.ts'
import { openNative } from './etcd/native.ts'
import { checkPerfTable, costTable, isGeneratorBound, ratioTable, speedTable } from './etcd/report.ts'
import type { LoadRounds } from './etcd/report.ts'
import { runTrials, trialNames } from './etcd/trials/run.ts'
import type { Start } from './etcd/trials/run.ts'
import type { Measurement } from './etcd/trials/trial.ts'
import { record } from './harness/budget.ts'
import { withDirectory } from './harness/directory.ts'
import { significant } from './harness/markdown.ts'
import { scriptArgs } from './harness/usage.ts'

const { values } = scriptArgs('bench/etcd.ts', {
  options: {
    rounds: { type: 'string', default: '5' },
    seconds: { type: 'string', default: '4' },
    warmup: { type: 'string', default: '30' },
    window: { type: 'string', default: '20' },
    keys: { type: 'string', default: '100000,1000000,3000000' },
    only: { type: 'string' },
    out: { type: 'string' },
    aims: { type: 'boolean', default: false },
    budgets: { type: 'boolean', default: false },
  },
})
const rounds = positive('--rounds', values.rounds)
if (!Number.isInteger(rounds)) throw new Error(`--rounds: ${rounds} is not a whole number`)
const measureMs = positive('--seconds', values.seconds) * 1000
const times = { warmupMs: measureMs / 2, measureMs }
const warmupMs = positive('--warmup', values.warmup) * 1000
const windowMs = positive('--window', values.window) * 1000
const keys = values.keys
  .split(',')
  .map((text) => Math.ceil(positive('--keys', text)))
  .sort((a, b) => a - b)
const choices: readonly string[] = [...sections, 'check-perf', ...trialNames]
const only = values.only?.split(',') ?? (values.aims ? ['put', 'range', 'rest', 'rate', 'start'] : undefined)
const unknown = only?.find((name) => !choices.includes(name))
if (unknown !== undefined) throw new Error(`--only: ${unknown} is none of ${choices.join(', ')}`)

const mainPath = 'dist/src/cli/main.js'
/** How often a measurement is repeated if the leader changes during it. */
const retries = 3
/** With its defaults, etcd would run out of quota, and send a new member its whole log instead of a snapshot. */
const flagsForLargeStore = ['--quota-backend-bytes', String(8 * 2 ** 30), '--snapshot-count', '1000']
const restMs = 30_000
const native = 'NitroState, native'
const grpc = 'NitroState, gRPC'
const protocols: ReadonlyMap<string, Protocol> = new Map([
  [native, 'native'],
  [grpc, 'gRPC'],
])

const results: LoadRounds[] = []
const checks: CheckPerf[] = []
let trials: ReadonlyMap<string, readonly Measurement[]> = new Map()
const machine = {
  cpu: cpus()[0]?.model ?? 'unknown',
  cores: cpus().length,
  memoryBytes: totalmem(),
  kernel: release(),
  node: process.version,
  runnablePerCoreBefore: loadPerCore(),
}
const version = etcdVersion()
const etcd = `etcd ${version}`
const released = values.budgets ? undefined : findReleases().at(-1)

/** The path of `main.js` by the name of a build. */
type Builds = ReadonlyMap<string, string>

if (!existsSync(mainPath))
  throw new Error(`${mainPath} is not there: run npm run build first, in the root of the project`)
printMachine()
try {
  await withDirectory(async (directory) => {
    const builds = new Map([['NitroState', mainPath]])
    if (released !== undefined)
      builds.set(`release ${released.version}`, join(unpack(released.archive, directory), mainPath))
    if (only?.every((name) => trialNames.includes(name)) !== true) await withDirectory((data) => race(data, builds))
    if (!values.budgets) await compareWithAims(builds)
  })
} finally {
  if (values.out !== undefined) writeFileSync(values.out, `${JSON.stringify(json(), undefined, 2)}\n`)
}

async function compareWithAims(builds: Builds): Promise<void> {
  const systems = new Map<string, Start>()
  for (const [name, path] of builds) systems.set(name, (directory) => startNitrostate({ directory, mainPath: path }))
  if (version !== undefined)
    systems.set(etcd, (directory, isLarge) => startEtcd(directory, version, isLarge ? flagsForLargeStore : []))
  trials = await runTrials(systems, { names: only ?? trialNames, keys, windowMs, rounds })
  const columns = new Map<string, readonly Measurement[]>()
  for (const [name, rows] of trials) {
    const all = [...rows, ...loadsWithAims(results, (protocol) => (name === etcd ? name : `${name}, ${protocol}`))]
    if (all.length > 0) columns.set(name, all)
  }
  if (columns.size > 0) print(`\n### Aims\n\n${aimTable(columns, etcd)}`)
}

function printMachine(): void {
  print(
    `${machine.cores} cores of ${machine.cpu}, Linux ${machine.kernel}, node ${machine.node}, etcd ${version ?? 'none'}`,
  )
  print(`${significant(machine.runnablePerCoreBefore)} runnable processes per core before`)
  if (version === undefined)
    print('etcd is not installed (no `etcd` in PATH): NitroState is measured alone, without ratios')
  if (released === undefined && !values.budgets) print('NITROSTATE_RELEASES has no packed release to compare with')
}

async function race(directory: string, builds: Builds): Promise<void> {
  const clusters: Cluster[] = []
  try {
    const subjects: Subject[] = []
    for (const [name, path] of builds) {
      const target = { ...(await startNitrostate({ directory: join(directory, name), mainPath: path })), name }
      const cluster = clusterOf(target)
      clusters.push(cluster)
      subjects.push({ name: `${name}, native`, target, open: (load) => openNative(target, load) })
      subjects.push(grpcSubject(`${name}, gRPC`, cluster))
    }
    if (version !== undefined) {
      const theirs = clusterOf(await startEtcd(join(directory, 'etcd'), version))
      clusters.push(theirs)
      subjects.push(grpcSubject(theirs.target.name, theirs))
    }
    for (const { target } of clusters) await fillKeys(target)
    for (const subject of subjects) await warmUp(subject)
    for (const { leaderAddress } of clusters) await compactHistory(await leaderAddress())
    for (const load of loads.filter(({ section }) => only === undefined || only.includes(section))) {
      const able = subjects.filter(({ name }) => isWanted(load, name))
      if (!able.some(({ name }) => protocols.has(name))) continue
      results.push({ load, rounds: await inRounds(able, load) })
      // A cluster that took no part has nothing to compact, and would refuse.
      const loaded = clusters.filter(({ target }) => able.some((subject) => subject.target === target))
      if (writes(load)) for (const { leaderAddress } of loaded) await compactHistory(await leaderAddress())
    }
    printTables()
    if (only === undefined) await printMemory(clusters)
    if (values.budgets) return
    if (only === undefined) await printMemoryAtRest(clusters)
    if (wantsCheckPerf()) await checkPerf(clusters)
  } finally {
    await Promise.all(clusters.map(({ target }) => target.stop()))
  }
}

function isWanted(load: RaceLoad, subject: string): boolean {
  if (subject === etcd) return true
  const protocol = protocols.get(subject)
  if (protocol === undefined || values.aims) return hasAim(load)
  return values.budgets ? goalsOf(load, protocol).length > 0 : load.members === 'leader' || protocol === 'gRPC'
}

async function printMemory(clusters: readonly Cluster[]): Promise<void> {
  const compared = clusters.filter(({ target }, at) => at === 0 || target.name === etcd)
  const [ours, theirs] = await Promise.all(compared.map(({ target }) => memoryOf(target)))
  const goals = values.budgets ? memoryGoals.short : memoryGoals.whole
  print('\n### Memory after the loads\n')
  for (const of of ['leaderBytes', 'followerBytes'] as const) {
    const megabytes = (ours?.[of] ?? Number.NaN) / 1e6
    const remark = theirs === undefined ? '' : `etcd has ${significant(theirs[of] / 1e6)} MB`
    const verdict = record(goals[of], [megabytes], remark)
    print(`- ${goals[of].name}: ${significant(megabytes)} MB; ${verdict}. ${remark}`)
  }
}

/** Prints the memory after a pause, because garbage collectors release memory only some time after a load. */
async function printMemoryAtRest(clusters: readonly Cluster[]): Promise<void> {
  process.stderr.write(`memory: ${restMs / 1000} s of rest\n`)
  await new Promise((resolve) => setTimeout(resolve, restMs))
  print(`\n### Memory after ${restMs / 1000} s without load\n`)
  for (const { target } of clusters) {
    const sizes = target.members.map(({ pid }) => `${(residentBytes(pid) / 1e6).toFixed(0)} MB`)
    print(`- ${target.name}: ${sizes.join(', ')}`)
  }
}

/** Runs puts and reads, and discards the figures. */
async function warmUp(subject: Subject): Promise<void> {
  process.stderr.write(`${subject.name}: warming up\n`)
  for (const { load, part } of warmupLoads)
    await measureLoad(subject, load, { warmupMs: 1, measureMs: warmupMs * part })
}

/** Measures each subject once a round. */
async function inRounds(subjects: readonly Subject[], load: RaceLoad): Promise<LoadRounds['rounds']> {
  const figures = new Map<string, Figures[]>(subjects.map(({ name }) => [name, []]))
  for (let round = 0; round < rounds; round++) {
    for (const subject of round % 2 === 0 ? subjects : subjects.toReversed()) {
      const one = await measureWithRetries(subject, load)
      figures.get(subject.name)?.push(one)
      const summary = `${significant(one.perSecond)} op/s, p50 ${significant(one.p50Ms)} ms, p99 ${significant(one.p99Ms)} ms`
      process.stderr.write(`${load.title}, round ${round + 1}, ${subject.name}: ${summary}\n`)
    }
  }
  return figures
}

async function measureWithRetries(subject: Subject, load: RaceLoad): Promise<Figures> {
  for (let attempt = 0; attempt <= retries; attempt++) {
    const figures = await measureLoad(subject, load, times)
    if (figures !== undefined) return figures
    process.stderr.write(`${load.title}, ${subject.name}: the leader changed, once more\n`)
  }
  throw new Error(`${subject.name}: the leader changes again and again`)
}

function printTables(): void {
  if (results.length === 0) return
  print(`\nMedians of ${rounds} rounds of ${values.seconds} s (lowest-highest). Loads are clients/connections.`)
  print(`\n### Throughput and latency\n\n${speedTable(results)}`)
  print(`\n### CPU seconds per 1000 operations, and memory\n\n${costTable(results)}`)
  if (version !== undefined) print(`\n### NitroState to etcd\n\n${ratioTable(results, etcd, protocols)}`)
}

function wantsCheckPerf(): boolean {
  if (only !== undefined) return only.includes('check-perf')
  const isPut = ({ load }: LoadRounds): boolean => load.work === 'put' && load.clients > 1
  return results.filter(isPut).some((one) => [...one.rounds.values()].some(isGeneratorBound))
}

async function checkPerf(clusters: readonly Cluster[]): Promise<void> {
  if (!hasEtcdctl()) return print('\netcdctl is not installed (no `etcdctl` in PATH): its check perf is left out')
  for (const { target, leaderAddress } of clusters) {
    process.stderr.write(`etcdctl check perf on ${target.name}: a minute\n`)
    checks.push(await runCheckPerf(target.name, target, await leaderAddress()))
  }
  print(`\n### Puts as etcd's own tool measures them; CPU seconds per 1000 puts\n\n${checkPerfTable(checks)}`)
}

/** Everything that was measured so far, every round of it. */
function json(): unknown {
  return {
    machine: { ...machine, runnablePerCoreAfter: loadPerCore() },
    etcd: version ?? null,
    settings: { rounds, ...times, serverWarmupMs: warmupMs, valueBytes, keySpace, only: only ?? null },
    loads: results.map(({ load, rounds: byName }) => ({
      ...load,
      subjects: [...byName].map(([name, figures]) => ({
        name,
        isGeneratorBound: isGeneratorBound(figures),
        rounds: figures,
      })),
    })),
    checkPerf: checks,
    trials: Object.fromEntries(trials),
  }
}

function positive(option: string, text: string): number {
  const number = Number(text)
  if (number > 0 && Number.isFinite(number)) return number
  throw new Error(`${option}: ${text} is not a number above 0`)
}

function print(text: string): void {
  process.stdout.write(`${text}\n`)
}
