/** Compares BullMQ on three servers with BullMQ on one Redis that syncs, and measures the servers' memory after many removed jobs. */
import { resolve } from 'node:path'
import { createRedisBackend } from 'bullmq'
import { bullmqBackend } from '../../src/bullmq/index.ts'
import { openClients, startNitrostate } from '../cluster/nitrostate.ts'
import { cpuTime, residentBytes } from '../cluster/proc.ts'
import { withDirectory } from '../harness/directory.ts'
import { formatCount, markdownTable, significant } from '../harness/markdown.ts'
import { ratioRange, spread } from '../harness/spread.ts'
import { BullmqLoads } from './bullmq-loads.ts'
import { startRedis } from './server.ts'

interface System {
  readonly loads: BullmqLoads
  readonly pids: readonly number[]
}

/** Figures by the titles of their rows. */
type Figures = Readonly<Record<string, number>>

/** The systems take turns, and round 0 only warms them up. */
export async function compareBackends(rounds: number, jobs: number): Promise<void> {
  await withSystems(async (systems) => {
    const figures: [Figures[], Figures[]] = [[], []]
    for (let round = 0; round <= rounds; round++) {
      for (const at of round % 2 === 0 ? ([0, 1] as const) : ([1, 0] as const)) {
        const measured = await race(systems[at], jobs)
        if (round > 0) figures[at].push(measured)
        process.stderr.write(
          `BullMQ, round ${round}, column ${at + 1}: ${Object.values(measured).map(significant).join(' ')}\n`,
        )
      }
    }
    const rows = Object.keys(figures[0][0] ?? {}).map((title) => {
      const [ours = [], theirs = []] = figures.map((all) => all.map((one) => one[title] ?? Number.NaN))
      return [title, spread(ours), spread(theirs), spread(ratioRange(ours, theirs), 'x')]
    })
    console.log(`\n${markdownTable(['BullMQ on', 'NitroState', 'Redis, each write synced', 'ratio'], rows)}`)
  })
}

async function race({ loads, pids }: System, jobs: number): Promise<Figures> {
  const [few, half] = [Math.ceil(jobs / 20), Math.ceil(jobs / 2)]
  const cpuUs = (): number => 1e6 * [process.pid, ...pids].reduce((sum, pid) => sum + cpuTime(pid).total, 0)
  const figures: Record<string, number> = {}
  figures['added a second, one at a time'] = await loads.add('one', few, 1)
  figures['added a second, 100 in flight'] = await loads.add('ten', half, 100)
  figures['added a second, in bulk'] = await loads.addBulk('hundred', jobs)
  figures['run a second, concurrency 1'] = await loads.work('one', few, 1)
  figures['run a second, concurrency 10'] = await loads.work('ten', half, 10)
  const beforeUs = cpuUs()
  figures['run a second, concurrency 100'] = await loads.work('hundred', jobs, 100)
  figures['CPU µs a job at that concurrency'] = (cpuUs() - beforeUs) / jobs
  await loads.addBulk('kept', half, 1_000)
  figures['run a second, concurrency 100, the last 1,000 kept'] = await loads.work('kept', half, 100)
  const waitsMs = await loads.waitsMs('paced', Math.ceil(jobs / 12.5))
  const quantile = (share: number): number => waitsMs[Math.ceil(share * waitsMs.length) - 1] ?? Number.NaN
  figures['wait at 200 jobs a second, median, ms'] = quantile(0.5)
  figures['wait at 200 jobs a second, p95, ms'] = quantile(0.95)
  return figures
}

/** Jobs are added and run 10,000 at a time, and removed when they complete. */
export async function measureMemory(jobs: number): Promise<void> {
  await withSystems(async (systems) => {
    const row = (done: number): string[] => [
      formatCount(done),
      ...systems.map(({ pids }) => significant(Math.max(...pids.map((pid) => residentBytes(pid))) / 1e6)),
    ]
    const rows = [row(0)]
    for (let done = 0; done < jobs;) {
      const count = Math.min(10_000, jobs - done)
      for (const { loads } of systems) {
        await loads.addBulk('memory', count)
        await loads.work('memory', count, 100)
      }
      done += count
      if (done >= (rows.length * jobs) / 5) rows.push(row(done))
    }
    console.log(`\n${markdownTable(['removed jobs of BullMQ', 'largest member, resident MB', 'Redis'], rows)}`)
  })
}

function withSystems(work: (systems: readonly [System, System]) => Promise<void>): Promise<void> {
  return withDirectory(async (directory) => {
    const closers: (() => Promise<unknown>)[] = []
    try {
      const cluster = await startNitrostate({ directory, mainPath: resolve('dist/src/cli/main.js') })
      closers.unshift(() => cluster.stop())
      const { port, server } = await startRedis(directory, 'always')
      closers.unshift(() => server.stop())
      const [client] = await openClients(cluster.addresses, 1)
      if (client === undefined) throw new Error('no client has connected')
      closers.unshift(() => client.close())
      const connection = { host: '127.0.0.1', port }
      const ours = new BullmqLoads(bullmqBackend(client), connection)
      const theirs = new BullmqLoads(createRedisBackend, connection)
      await work([
        { loads: ours, pids: cluster.processes.map(({ pid }) => pid) },
        { loads: theirs, pids: [server.pid] },
      ])
    } finally {
      for (const close of closers) await close()
    }
  })
}
