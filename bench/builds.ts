/**
 * Compares this build with another build of the project in alternating pairs of runs, which can detect differences of a
 * few percent:
 *
 *   npm run bench -- builds DIRECTORY [--rounds 10] [--seconds 1] [--warmup 15] [--only documents,servers]
 *     [--load put] [--workload B1]
 *
 * DIRECTORY is a checkout that has run `npm run build`. Of two clusters, the one that
 * started last is faster, so everything is measured in both start orders. Each pair gives one ratio: this build divided
 * by the other. `--release` uses the packed release in NITROSTATE_RELEASES instead of a directory. `--budgets` runs
 * only the loads that have a budget. This build's client drives both clusters.
 */
import { execFile } from 'node:child_process'
import { cpSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { meanOf } from './budgets/verdicts.ts'
import { againstRelease, valuesAgainstRelease } from './budgets/limits.ts'
import { findRelease, unpack } from './budgets/release.ts'
import { fillKeys } from './cluster/measure.ts'
import { startNitrostate } from './cluster/nitrostate.ts'
import type { NitrostateTarget } from './cluster/nitrostate.ts'
import { workloads } from './crdt/workloads/all.ts'
import type { Figure } from './crdt/workload.ts'
import { clusterOf, grpcSubject } from './etcd/clusters.ts'
import { loads, sections, warmupLoads } from './etcd/loads.ts'
import type { RaceLoad } from './etcd/loads.ts'
import { measureLoad } from './etcd/measure.ts'
import type { Figures, Subject } from './etcd/measure.ts'
import { openNative } from './etcd/native.ts'
import { record } from './harness/budget.ts'
import { withDirectory } from './harness/directory.ts'
import { markdownTable } from './harness/markdown.ts'
import { median, ratioRange, spread } from './harness/spread.ts'
import { scriptArgs } from './harness/usage.ts'

const { values, positionals } = scriptArgs('bench/builds.ts', {
  options: {
    rounds: { type: 'string', default: '10' },
    seconds: { type: 'string', default: '1' },
    only: { type: 'string', default: 'documents,servers' },
    load: { type: 'string', default: 'put,range' },
    workload: { type: 'string' },
    warmup: { type: 'string', default: '15' },
    release: { type: 'boolean', default: false },
    budgets: { type: 'boolean', default: false },
  },
  allowPositionals: true,
})
const other = values.release ? findRelease() : positionals[0]
const rounds = Number(values.rounds)
const measureMs = Number(values.seconds) * 1000
if (other === undefined || !(rounds >= 1) || !(measureMs > 0)) {
  process.stderr.write(
    'usage: npm run bench -- builds DIRECTORY|--release [--rounds <n>] [--seconds <n>] [--only documents,servers]\n',
  )
  process.exit(2)
}
/** This build, then the other. */
const roots = [resolve(dirname(fileURLToPath(import.meta.url)), '../..'), resolve(other)]
const testData = process.env['NITROSTATE_TEST_DATA']
const run = promisify(execFile)
const parts = values.only.split(',')
const known = { parts: ['documents', 'servers'], loads: [...sections], workloads: workloads.map(({ name }) => name) }
refuseUnknown('--only', parts, known.parts)
refuseUnknown('--load', values.load.split(','), known.loads)
refuseUnknown('--workload', values.workload?.split(',') ?? [], known.workloads)

process.stdout.write(`Node ${process.version}; this build over the other, median (lowest-highest) of ${rounds} pairs\n`)
await withDirectory(async (directory) => {
  if (values.release) roots[1] = unpack(other, join(directory, 'release'))
  if (parts.includes('documents')) await compareDocuments(directory)
  if (parts.includes('servers')) await compareServers(directory)
})

/** Compares the time and size of CRDT workloads. A ratio below 1 is better. */
async function compareDocuments(scratch: string): Promise<void> {
  for (const [at, root] of roots.entries()) copyWorkloads(root, join(scratch, `workloads-${at}`))
  const wanted = values.workload?.split(',')
  const rows: string[][] = []
  const times: { readonly figure: string; readonly ratios: number[]; readonly least: number }[] = []
  for (const { name } of workloads.filter((one) => wanted === undefined || wanted.includes(one.name))) {
    const runs: Figure[][][] = [[], []]
    for (let round = 0; round < rounds; round++) {
      for (const at of round % 2 === 0 ? [0, 1] : [1, 0]) runs[at]?.push(await documentFigures(at, name, scratch))
      process.stderr.write(`${name}, round ${round + 1}\n`)
    }
    const [ours = [], theirs = []] = runs
    for (const { name: figure, unit } of theirs[0] ?? []) {
      const of = (all: readonly Figure[][]): number[] =>
        all.map((figures) => figures.find((one) => one.name === figure)?.value ?? Number.NaN)
      const [mine, others] = [of(ours), of(theirs)]
      const ratios = mine.map((value, round) => value / (others[round] ?? Number.NaN))
      const { mean, noise } = meanOf(ratios, valuesAgainstRelease.standardErrors ?? 0)
      if (unit === 'ms') times.push({ figure, ratios, least: mean / (1 + noise) })
      const medians = [mine, others].map((all) => median(all).toPrecision(3))
      rows.push([figure, spread(ratioRange(mine, others), 'x'), ...medians])
    }
  }
  process.stdout.write(`\n${markdownTable(['workload', 'ratio', 'this', 'other'], rows)}\n`)
  const [worst] = times.toSorted((a, b) => b.least - a.least)
  if (worst !== undefined) record(valuesAgainstRelease, worst.ratios, worst.figure)
}

/** Copies this checkout's benchmarks to a folder in which they import the packaged `crdt` of the build in `root`. */
function copyWorkloads(root: string, folder: string): void {
  for (const part of ['bench', 'base']) cpSync(join('build', part), join(folder, part), { recursive: true })
  symlinkSync(join(root, 'dist/crdt'), join(folder, 'crdt'))
  symlinkSync(resolve('node_modules'), join(folder, 'node_modules'))
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }')
}

async function documentFigures(at: number, workload: string, scratch: string): Promise<Figure[]> {
  const own = join(scratch, String(at))
  mkdirSync(own, { recursive: true })
  const args = ['--expose-gc', '--max-old-space-size=6000', join(scratch, `workloads-${at}/bench/crdt-worker.js`)]
  args.push('--library', 'nitrostate', '--workload', workload, '--scratch', own)
  if (testData !== undefined) args.push('--traces', join(testData, 'traces'))
  const { stdout } = await run(process.execPath, args, { maxBuffer: 2 ** 26 })
  return JSON.parse(stdout) as Figure[]
}

/** The results of one load, with one element per pair. */
interface Ratios {
  readonly speed: number[]
  readonly cpu: number[]
  readonly perSecond: number[]
}

/** Compares throughput, where a ratio above 1 is better, and the servers' CPU time, where a ratio below 1 is better. */
async function compareServers(directory: string): Promise<void> {
  const sections = values.load.split(',')
  const chosen = loads
    .filter(({ section, members }) => sections.includes(section) && members === 'leader')
    .filter(({ title }) => !values.budgets || againstRelease.has(title))
  const pairs = new Map<string, Ratios>()
  for (const order of [
    [0, 1],
    [1, 0],
  ]) {
    const clusters: NitrostateTarget[] = []
    try {
      for (const at of order) {
        const own = join(directory, `${order.join('')}-${at}`)
        clusters[at] = await startNitrostate({
          directory: own,
          mainPath: join(roots[at] as string, 'dist/src/cli/main.js'),
        })
      }
      for (const cluster of clusters) await fillKeys(cluster)
      const protocols = [clusters.map(nativeSubject)]
      if (!values.budgets) protocols.push(clusters.map((target) => grpcSubject('gRPC', clusterOf(target))))
      for (const { load, part } of warmupLoads) {
        const times = { warmupMs: 1, measureMs: Number(values.warmup) * 1000 * part }
        for (const subject of protocols.flat()) await measureLoad(subject, load, times)
      }
      for (const load of chosen)
        for (const [mine, others] of protocols as [Subject, Subject][]) await comparePairs(load, mine, others, pairs)
    } finally {
      await Promise.all(clusters.map((cluster) => cluster.stop()))
    }
  }
  for (const [title, budgets] of againstRelease) {
    const ratios = pairs.get(`${title}, native`)
    if (ratios === undefined) continue
    record(budgets.speed, ratios.speed, `${ratios.speed.length} pairs; ${Math.round(median(ratios.perSecond))}/s`)
    record(budgets.cpu, ratios.cpu)
  }
  const rows = [...pairs].map(([title, { speed, cpu, perSecond }]) => [
    ...[title, spread(speed, 'x'), spread(cpu, 'x')],
    String(Math.round(median(perSecond))),
  ])
  process.stdout.write(`\n${markdownTable(['load', 'op/s', 'CPU of servers', 'op/s of this'], rows)}\n`)
}

async function comparePairs(load: RaceLoad, mine: Subject, others: Subject, pairs: Map<string, Ratios>): Promise<void> {
  const title = `${load.title}, ${mine.name}`
  const row = pairs.get(title) ?? { speed: [], cpu: [], perSecond: [] }
  pairs.set(title, row)
  for (let round = 0; round < Math.ceil(rounds / 2); round++) {
    const figures = new Map<Subject, Figures | undefined>()
    for (const subject of round % 2 === 0 ? [mine, others] : [others, mine])
      figures.set(subject, await measureLoad(subject, load, { warmupMs: measureMs / 4, measureMs }))
    const [one, two] = [figures.get(mine), figures.get(others)]
    if (one === undefined || two === undefined) continue // the leader changed
    row.speed.push(one.perSecond / two.perSecond)
    row.cpu.push(one.serversCpu / two.serversCpu)
    row.perSecond.push(one.perSecond)
  }
  process.stderr.write(`${title}: ${spread(row.speed, 'x')}, CPU ${spread(row.cpu, 'x')}\n`)
}

function nativeSubject(target: NitrostateTarget): Subject {
  return { name: 'native', target, open: (load) => openNative(target, load) }
}

function refuseUnknown(option: string, given: readonly string[], names: readonly string[]): void {
  const wrong = given.find((name) => !names.includes(name))
  if (wrong !== undefined) throw new Error(`${option}: ${wrong} is none of ${names.join(', ')}`)
}
