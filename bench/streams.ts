/**
 * Compares our streams with NATS JetStream: three local servers of each, with file storage, three replicas and events
 * of 100 bytes. Both clusters stay running and are loaded one at a time in each round, in alternating order.
 *
 *   npm run bench -- streams [--rounds 5 --seconds 1 --warmup 8 --events 50000 --only 1/1,100/1,100/10,1000/1,consume]
 *
 * An append load is appends in flight/processes. `--events` is the number of events to consume. An extra first round of
 * each load is discarded; it appends for `--warmup` seconds to warm up the JIT in every load process.
 */
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { streams as goals } from './budgets/limits.ts'
import { coreCount, cpuTime, loadPerCore } from './cluster/proc.ts'
import { record } from './harness/budget.ts'
import { withDirectory } from './harness/directory.ts'
import { WorkerProcess } from './harness/worker-process.ts'
import { formatCount, markdownTable, significant } from './harness/markdown.ts'
import { median, ratioRange, spread } from './harness/spread.ts'
import { scriptArgs } from './harness/usage.ts'
import { findNats, startJetStream } from './streams/jetstream.ts'
import { startOurs } from './streams/nitrostate.ts'
import type { WorkerRequest, Servers, WorkerReply } from './streams/system.ts'

const allLoads = ['1/1', ...goals.keys()].join(',')

const { values } = scriptArgs('bench/streams.ts', {
  options: {
    rounds: { type: 'string', default: '5' },
    seconds: { type: 'string', default: '1' },
    warmup: { type: 'string', default: '8' },
    events: { type: 'string', default: '50000' },
    only: { type: 'string', default: allLoads },
    server: { type: 'string', default: 'dist/src/cli/main.js' },
  },
})
const [rounds, measureMs, events] = [Number(values.rounds), 1000 * Number(values.seconds), Number(values.events)]
const warmupMs = 1000 * Number(values.warmup)
const loads = values.only.split(',')
const nats = findNats()

interface Figures {
  readonly perSecond: number
  readonly p50Ms: number
  /** Processor time of the three servers for one event. */
  readonly serversUs: number
}

type Load = WorkerProcess<WorkerRequest, WorkerReply>

if (
  ![rounds, measureMs, warmupMs, events].every((one) => one > 0) ||
  !loads.every((one) => /^(?:consume|[1-9]\d*\/[1-9]\d*)$/.test(one))
) {
  process.stderr.write(
    `usage: npm run bench -- streams [--rounds <n>] [--seconds <n>] [--warmup <n>] [--events <n>] [--only ${allLoads}]\n`,
  )
  process.exit(2)
}
await withDirectory(measure)

async function measure(directory: string): Promise<void> {
  print(
    `${coreCount()} cores, node ${process.version}; ${significant(loadPerCore())} runnable processes per core before`,
  )
  print(nats === undefined ? 'nats-server is not installed: nothing to compare with' : nats.version)
  print('Medians of the rounds (lowest-highest); CPU time is that of three servers for one event.\n')
  const systems = [await startOurs(join(directory, 'nitrostate'), values.server)]
  try {
    if (nats !== undefined) systems.push(await startJetStream(join(directory, 'nats'), nats.program))
    const rows: string[][] = []
    for (const load of loads) rows.push(rowOf(load, await inRounds(load, systems)))
    const columns = systems.flatMap(({ name }) => [`${name} /s`, 'p50 ms', 'CPU µs'])
    print(markdownTable(['in flight/processes', ...columns, ...(nats === undefined ? [] : ['ratio', 'goal'])], rows))
  } finally {
    await Promise.all(systems.map((system) => system.stop()))
  }
}

async function inRounds(load: string, systems: readonly Servers[]): Promise<readonly (readonly Figures[])[]> {
  const [inFlight = 1_000, processes = 1] = load === 'consume' ? [] : load.split('/').map(Number)
  const program = fileURLToPath(new URL('streams/load.js', import.meta.url))
  const workers: Load[] = Array.from({ length: processes }, () => new WorkerProcess(program, []))
  const figures = new Map(systems.map((system) => [system, [] as Figures[]]))
  try {
    for (let round = 0; round <= rounds; round++) {
      for (const system of round % 2 === 0 ? systems : systems.toReversed()) {
        const stream = `s-${load.replace('/', '-')}-${round}`
        const addresses = await system.make(stream)
        await Promise.all(
          workers.map((one) => one.ask({ kind: 'connect', system: system.name, addresses, stream }, 'connected')),
        )
        const one = await (load === 'consume'
          ? measureConsumption(system, workers, inFlight)
          : measureAppends(system, workers, inFlight, round === 0 ? warmupMs : measureMs))
        await system.remove(stream)
        if (round > 0) figures.get(system)?.push(one)
        process.stderr.write(`${load}, round ${round}, ${system.name}: ${significant(one.perSecond)}/s\n`)
      }
    }
  } finally {
    for (const worker of workers) worker.stop()
  }
  return [...figures.values()]
}

function measureAppends(system: Servers, workers: readonly Load[], inFlight: number, forMs: number): Promise<Figures> {
  const request = {
    kind: 'append',
    warmupMs: measureMs / 4,
    measureMs: forMs,
    events: Number.MAX_SAFE_INTEGER,
  } as const
  const lanesOf = (at: number): number[] => upTo(inFlight).filter((lane) => lane % workers.length === at)
  return timed(system, () => workers.map((worker, at) => worker.ask({ ...request, lanes: lanesOf(at) }, 'done')))
}

async function measureConsumption(system: Servers, workers: readonly Load[], inFlight: number): Promise<Figures> {
  const [worker] = workers as [Load]
  await worker.ask({ kind: 'append', lanes: upTo(inFlight), warmupMs: 0, measureMs: 600_000, events }, 'done')
  return timed(system, () => [worker.ask({ kind: 'consume', events }, 'done')])
}

async function timed(
  { pids }: Servers,
  run: () => readonly Promise<WorkerReply & { readonly kind: 'done' }>[],
): Promise<Figures> {
  const cpuUs = (): number => sum(pids.map((pid) => 1e6 * cpuTime(pid).total))
  const before = cpuUs()
  const all = await Promise.all(run())
  return {
    perSecond: sum(all.map(({ perSecond }) => perSecond)),
    p50Ms: median(all.map(({ p50Ms }) => p50Ms)),
    serversUs: (cpuUs() - before) / sum(all.map((one) => one.events)),
  }
}

function rowOf(load: string, systems: readonly (readonly Figures[])[]): string[] {
  const cells = systems.flatMap((figures) => [
    spread(figures.map(({ perSecond }) => perSecond)),
    load === 'consume' ? '' : significant(median(figures.map(({ p50Ms }) => p50Ms))),
    significant(median(figures.map(({ serversUs }) => serversUs))),
  ])
  const [ours = [], theirs] = systems.map((figures) => figures.map(({ perSecond }) => perSecond))
  if (theirs === undefined) return [load, ...cells]
  const ratios = ratioRange(ours, theirs)
  const goal = goals.get(load)
  const rates = [ours, theirs].map((all) => formatCount(median(all)))
  const verdict = goal === undefined ? '' : record(goal, ratios, `${rates.join(' to ')}/s`)
  return [load, ...cells, spread(ratios, 'x'), verdict]
}

function upTo(count: number): number[] {
  return Array.from({ length: count }, (_, at) => at)
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((all, one) => all + one, 0)
}

function print(text: string): void {
  process.stdout.write(`${text}\n`)
}
