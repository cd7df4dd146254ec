/**
 * Benchmarks draws (random beacon) on three local servers: the first draw, sequential draws, concurrent draws, and
 * their effect on the latency of puts.
 *
 *   npm run bench -- draws [--rounds 8 --seconds 2 --clients 1000,1 --open 128]
 *
 * Puts are measured in pairs of runs, with and without `--open` draws in flight, in alternating order. `--clients`
 * lists the numbers of concurrent puts.
 */
import { performance } from 'node:perf_hooks'
import type { Client } from '../src/client/index.ts'
import { verifyDraw } from '../src/draws/index.ts'
import { draws as goals } from './budgets/limits.ts'
import { runLoad } from './cluster/measure.ts'
import type { LoadShape } from './cluster/measure.ts'
import { openClients, startNitrostate } from './cluster/nitrostate.ts'
import type { NitrostateTarget } from './cluster/nitrostate.ts'
import { coreCount, cpuTime, loadPerCore, residentBytes } from './cluster/proc.ts'
import { record } from './harness/budget.ts'
import type { Budget } from './harness/budget.ts'
import { withDirectory } from './harness/directory.ts'
import { markdownTable, significant } from './harness/markdown.ts'
import { median, ratioRange, spread } from './harness/spread.ts'
import { scriptArgs } from './harness/usage.ts'

const { values } = scriptArgs('bench/draws.ts', {
  options: {
    rounds: { type: 'string', default: '8' },
    seconds: { type: 'string', default: '2' },
    clients: { type: 'string', default: '1000,1' },
    open: { type: 'string', default: '128' },
    server: { type: 'string', default: 'dist/src/cli/main.js' },
  },
})
const [rounds, measureMs, open] = [Number(values.rounds), 1000 * Number(values.seconds), Number(values.open)]
const putClients = values.clients.split(',').map(Number)
const loneDraws = 50
const rows: string[][] = []
let drawn = 0

if (![rounds, measureMs, open, ...putClients].every((one) => one > 0)) {
  process.stderr.write(
    'usage: npm run bench -- draws [--rounds <n>] [--seconds <n>] [--clients <n>,...] [--open <n>]\n',
  )
  process.exit(2)
}
await withDirectory(async (directory) => {
  print(
    `${coreCount()} cores, node ${process.version}; ${significant(loadPerCore())} runnable processes per core before`,
  )
  print('Medians (lowest-highest).\n')
  const cluster = await startNitrostate({ directory, mainPath: values.server })
  try {
    await using client = (await openClients(cluster.addresses, 1))[0] as Client
    await measure(cluster, client)
  } finally {
    await cluster.stop()
  }
  print(markdownTable(['', 'figure', 'beside it', 'goal'], rows))
})

async function measure(cluster: NitrostateTarget, client: Client): Promise<void> {
  const resident = (): number[] => cluster.members.map(({ pid }) => residentBytes(pid))
  // Run puts first, because any load grows the main thread's heap, and that growth must not be attributed to draws.
  await runLoad(cluster, shapeOf(100), { warmupMs: measureMs, measureMs })
  const before = resident()
  add(goals.first, [await timed(() => client.draws.draw('first'))])
  if (!verifyDraw(await client.draws.key(), 'first', await client.draws.draw('first')))
    throw new Error('a draw is false')

  const lone: number[] = []
  while (lone.length < loneDraws) lone.push(await timed(() => drawOne(client)))
  add(goals.later, lone)

  const cpuMs = (): number => cluster.members.reduce((sum, { pid }) => sum + 1000 * cpuTime(pid).total, 0)
  const batches = []
  for (let round = 0; round <= Math.ceil(rounds / 2); round++) {
    const [fromMs, from] = [cpuMs(), drawn]
    const ms = await timed(() => Promise.all(Array.from({ length: 4 * open }, () => drawOne(client))))
    // The first round warms up the JIT, and is discarded.
    if (round > 0) batches.push({ rate: (1000 * (drawn - from)) / ms, cpuMs: (cpuMs() - fromMs) / (drawn - from) })
  }
  const cost = `${significant(median(batches.map((one) => one.cpuMs)))} ms of processor time a draw, in all servers`
  add(
    goals.rate,
    batches.map(({ rate }) => rate),
    cost,
  )
  const grownMb = resident().map((bytes, at) => (bytes - (before[at] ?? 0)) / 1e6)
  add(goals.memory, [Math.max(...grownMb)], `the server that has grown most since before the first draw`)

  for (const clients of putClients) await measurePuts(cluster, client, clients)
}

function shapeOf(clients: number): LoadShape {
  return { operation: 'put', clients, connections: Math.ceil(clients / 10) }
}

async function measurePuts(cluster: NitrostateTarget, client: Client, clients: number): Promise<void> {
  const shape = shapeOf(clients)
  const p99 = async (warmupMs = 200): Promise<number> => (await runLoad(cluster, shape, { warmupMs, measureMs })).p99Ms
  await p99(2 * measureMs)
  const pairs: { alone: number; beside: number; rate: number }[] = []
  for (let round = 0; round < rounds; round++) {
    const early = round % 2 === 0 ? await p99() : undefined
    const { result: beside, rate } = await whileDrawing(client, p99)
    pairs.push({ alone: early ?? (await p99()), beside, rate })
  }
  const [alone, beside] = [pairs.map((pair) => pair.alone), pairs.map((pair) => pair.beside)]
  // The mean and not the median, because draws complete in whole batches, which makes the rate of one round coarse.
  const rate = significant(pairs.reduce((sum, pair) => sum + pair.rate, 0) / rounds)
  const ratios = ratioRange(beside, alone)
  const remark = `${significant(median(alone))} ms to ${significant(median(beside))} ms, at ${rate} draws a second`
  rows.push([`p99 of puts meanwhile, ${clients} putting`, spread(ratios, 'x'), remark, ''])
}

/** Keeps `--open` draws in flight while `work` runs, and then waits for the remaining ones. */
async function whileDrawing<T>(client: Client, work: () => Promise<T>): Promise<{ result: T; rate: number }> {
  let isOver = false
  const first = drawOne(client)
  const lanes = Array.from({ length: open }, async () => {
    while (!isOver) await drawOne(client)
  })
  try {
    // Wait for the first batch to complete, so that all share holders are busy.
    await Promise.race([first, ...lanes])
    const [startedMs, from] = [performance.now(), drawn]
    const result = await work()
    return { result, rate: (1000 * (drawn - from)) / (performance.now() - startedMs) }
  } finally {
    isOver = true
    await Promise.all(lanes)
  }
}

async function drawOne({ draws }: Client): Promise<void> {
  await draws.draw(`bench/${crypto.randomUUID()}`, { timeoutMs: 120_000 })
  drawn++
}

async function timed(work: () => Promise<unknown>): Promise<number> {
  const startedMs = performance.now()
  await work()
  return performance.now() - startedMs
}

function add(goal: Budget, figures: readonly number[], remark = ''): void {
  const unit = goal.unit === 'x' || goal.unit === '/s' ? goal.unit : ` ${goal.unit}`
  rows.push([goal.name, spread(figures, unit), remark, record(goal, figures, remark)])
}

function print(text: string): void {
  process.stdout.write(`${text}\n`)
}
