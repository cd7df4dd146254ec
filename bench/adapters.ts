/**
 * Compares an app's records on one PostgreSQL server, and its streams on three servers of NATS JetStream, with the same
 * code on a cluster of three servers. In each round both take the load one after the other, in alternating order.
 *
 *   npm run bench -- adapters [--rounds 5 --seconds 1 --warmup 4 --records 10000 --events 20000 --only records,streams]
 *
 * A record has 100 bytes and two indexed fields; an event has 100 bytes. `--records` is the size of the table, and
 * `--events` the number of events to consume. An extra first round of `--warmup` seconds is discarded.
 *
 * It needs PostgreSQL, and `nats-server` 2.10 or later; without one of them, the cluster is measured alone. All have
 * their default settings, so the cluster and PostgreSQL sync each write, and JetStream does not.
 */
import { join } from 'node:path'
import { createApp } from '../src/platform/service/index.ts'
import type { App, AppOptions } from '../src/platform/service/index.ts'
import { fillTable, recordLoads, streamLoads } from './adapters/loads.ts'
import type { Load } from './adapters/loads.ts'
import { findPostgres, startPostgres } from './adapters/postgres.ts'
import { startNitrostate } from './cluster/nitrostate.ts'
import { coreCount, loadPerCore } from './cluster/proc.ts'
import { eventually } from './cluster/process.ts'
import { withDirectory } from './harness/directory.ts'
import { markdownTable, significant } from './harness/markdown.ts'
import { ratioRange, spread } from './harness/spread.ts'
import { scriptArgs } from './harness/usage.ts'
import { findNats, startJetStream } from './streams/jetstream.ts'

const { values } = scriptArgs('bench/adapters.ts', {
  options: {
    rounds: { type: 'string', default: '5' },
    seconds: { type: 'string', default: '1' },
    warmup: { type: 'string', default: '4' },
    records: { type: 'string', default: '10000' },
    events: { type: 'string', default: '20000' },
    only: { type: 'string', default: 'records,streams' },
    server: { type: 'string', default: 'dist/src/cli/main.js' },
  },
})
const [rounds, warmupMs] = [Number(values.rounds), 1000 * Number(values.warmup)]
const sizes = { forMs: 1000 * Number(values.seconds), records: Number(values.records), events: Number(values.events) }
const parts = values.only.split(',')

/** The running servers of another system, and the option of `createApp` that chooses them. */
interface Peer {
  readonly name: string
  readonly options: AppOptions
  stop(): Promise<unknown>
}

if (
  ![rounds, sizes.records, sizes.events].every((one) => Number.isInteger(one) && one > 0) ||
  ![warmupMs, sizes.forMs].every((one) => one > 0) ||
  !parts.every((one) => one === 'records' || one === 'streams')
) {
  process.stderr.write('sizes must be above 0, and --only takes records and streams; see --help\n')
  process.exit(2)
}
await withDirectory(measure)

async function measure(directory: string): Promise<void> {
  print(
    `${coreCount()} cores, node ${process.version}; ${significant(loadPerCore())} runnable processes per core before`,
  )
  print("Medians of the rounds (lowest-highest). The ratio is the adapter's rate over the cluster's.\n")
  const cluster = await startNitrostate({ directory: join(directory, 'nitrostate'), mainPath: values.server })
  const ours = { cluster: cluster.addresses }
  try {
    if (parts.includes('records'))
      await compare(recordLoads, ours, await postgresIn(directory), (app) => fillTable(app, sizes))
    if (parts.includes('streams'))
      await compare(streamLoads, ours, await natsIn(directory), (app) => app.stream('consumed').append(0))
  } finally {
    await cluster.stop()
  }
}

async function postgresIn(directory: string): Promise<Peer | undefined> {
  const found = findPostgres()
  print(found?.version ?? 'PostgreSQL is not installed: nothing to compare with')
  if (found === undefined) return undefined
  const server = await startPostgres(join(directory, 'postgres'), found.folder)
  return { name: 'PostgreSQL', options: { records: server.address }, stop: () => server.stop() }
}

async function natsIn(directory: string): Promise<Peer | undefined> {
  const found = findNats()
  const fits = found !== undefined && !/ v2\.\d\./.test(found.version)
  print(fits ? found.version : 'nats-server 2.10 or later is not installed: nothing to compare with')
  if (!fits) return undefined
  const servers = await startJetStream(join(directory, 'nats'), found.program)
  return { name: 'NATS', options: { streams: `nats://${servers.addresses.join()}` }, stop: () => servers.stop() }
}

async function compare(
  loads: readonly Load[],
  ours: AppOptions,
  peer: Peer | undefined,
  prepare: (app: App) => Promise<unknown>,
): Promise<void> {
  const choices = peer === undefined ? [ours] : [ours, peer.options]
  const apps = choices.map((options) => createApp({ ...options, timeoutMs: 60_000 }))
  try {
    for (const app of apps) await eventually(30_000, () => prepare(app))
    const rows: string[][] = []
    for (const load of loads) rows.push(await rowOf(load, apps))
    const columns = peer === undefined ? [] : [`${peer.name} /s`, 'ratio']
    print(`\n${markdownTable(['load', 'cluster /s', ...columns], rows)}\n`)
  } finally {
    await Promise.allSettled(apps.map((app) => app.close()))
    await peer?.stop()
  }
}

async function rowOf(load: Load, apps: readonly App[]): Promise<string[]> {
  const rates = new Map(apps.map((app) => [app, [] as number[]]))
  for (const app of apps) await load.run(app, { ...sizes, forMs: warmupMs })
  for (let round = 0; round < rounds; round++) {
    for (const app of round % 2 === 0 ? apps.toReversed() : apps) rates.get(app)?.push(await load.run(app, sizes))
  }
  const [ours = [], theirs] = rates.values()
  if (theirs === undefined) return [load.name, spread(ours)]
  const ratios = ratioRange(theirs, ours)
  return [load.name, spread(ours), spread(theirs), spread(ratios, 'x')]
}

function print(text: string): void {
  process.stdout.write(`${text}\n`)
}
