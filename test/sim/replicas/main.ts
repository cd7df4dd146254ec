/**
 * Simulates identical replicas that form and heal their own cluster.
 *
 * ```
 * npm run sim:replicas -- [--runs 100] [--from 0] [--jobs 1]   many seeds, with their situations and exemptions
 * npm run sim:replicas -- --seed 7 [--log]                     one seed with its timeline, and the log of the nodes
 * ```
 * With `--episode NAME`, each run plays only that episode.
 */
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { scriptArgs } from '../../../bench/harness/usage.ts'
import { exemptionLines } from './exemptions.ts'
import { episodeNames, simulateReplicas } from './run.ts'
import type { ReplicasRun } from './run.ts'

type Result = ReplicasRun & { readonly seed: number }

/** One seed in this many is run twice, and both runs must be equal. */
const twiceEvery = 50
const progressEvery = 25

const { values } = scriptArgs('test/sim/replicas/main.ts', {
  options: {
    runs: { type: 'string', default: '100' },
    from: { type: 'string', default: '0' },
    jobs: { type: 'string', default: '1' },
    seed: { type: 'string' },
    episode: { type: 'string' },
    log: { type: 'boolean', default: false },
    worker: { type: 'string' },
  },
})
const from = wholeNumber(values.seed === undefined ? 'from' : 'seed', 0)
const runs = values.seed === undefined ? wholeNumber('runs', 1) : 1
const jobs = wholeNumber('jobs', 1)
const episode = episodeNames.find((name) => name === values.episode)
if (episode !== values.episode) refuse(`--episode must be one of: ${episodeNames.join(', ')}`)
const results: Result[] = []
// The stores warn of the writes that fail in an outage.
process.removeAllListeners('warning').on('warning', ({ message }) => log(message))

if (values.worker === undefined) {
  if (values.seed === undefined) await Promise.all(Array.from({ length: jobs }, (_, job) => startWorker(job)))
  else take({ seed: from, ...(await simulateReplicas(from, { episode, log })) })
  conclude()
} else await work(Number(values.worker))

async function startWorker(job: number): Promise<void> {
  const child = fork(process.argv[1] as string, [...process.argv.slice(2), '--worker', String(job)])
  await once(child.on('message', take), 'close')
}

async function work(job: number): Promise<void> {
  // Stack traces are expensive, and are needed only when a seed is replayed.
  Error.stackTraceLimit = 0
  for (let seed = from + job; seed < from + runs && process.connected; seed += jobs) {
    const run = await simulateReplicas(seed, { episode })
    const differs = seed % twiceEvery === 0 && (await simulateReplicas(seed, { episode })).hash !== run.hash
    const violations = differs ? [...run.violations, 'run: the same seed gave another run'] : run.violations
    await new Promise((resolve) => process.send?.({ ...run, seed, violations }, resolve))
  }
}

function take(result: Result): void {
  if (results.push(result) % progressEvery === 0) print(`${results.length} of ${runs} runs`)
  for (const what of result.violations.slice(0, 2)) print(`seed ${result.seed} FAILED ${what}`)
}

function conclude(): void {
  const reached = results.flatMap(({ situations }) => situations)
  print(' runs  situation')
  for (const situation of new Set(reached.toSorted()))
    print(`${String(reached.filter((one) => one === situation).length).padStart(5)}  ${situation}`)
  for (const line of exemptionLines(results.map(({ exemptions }) => exemptions))) print(line)
  const failing = results.filter(({ violations }) => violations.length > 0).map(({ seed }) => seed)
  if (failing.length > 0) print(`failing seeds: ${failing.join(' ')}`)
  if (results.length < runs) print(`${runs - results.length} seeds have no result, because their process died`)
  const passed = results.length - failing.length
  print(`${passed} passed, ${runs - passed} failed`)
  process.exitCode = passed === runs ? 0 : 1
}

function wholeNumber(option: 'runs' | 'from' | 'jobs' | 'seed', min: number): number {
  const number = Number(values[option])
  return Number.isSafeInteger(number) && number >= min
    ? number
    : refuse(`--${option} must be a whole number from ${min}`)
}

function refuse(why: string): never {
  process.stderr.write(`${why}\n`)
  process.exit(2)
}

function log(line: string): void {
  if (values.log || line.includes(' -- ')) print(line)
}

function print(line: string): void {
  process.stdout.write(`${line}\n`)
}
