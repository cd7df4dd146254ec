/** Compares channels with Redis's publish and subscribe, and the two adapters for Socket.IO. */
import { randomBytes } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { freePorts } from '../cluster/process.ts'
import { withDirectory } from '../harness/directory.ts'
import { formatCount, markdownTable, significant } from '../harness/markdown.ts'
import { median, ratioRange, spread } from '../harness/spread.ts'
import { WorkerProcess } from '../harness/worker-process.ts'
import { fileTable, functionTable } from '../profile/report.ts'
import { summarize } from '../profile/summary.ts'
import { replicaCount } from './messages.ts'
import { systems } from './pubsub-messages.ts'
import type { Exchange, Growth, Reply, Request, System, Traffic } from './pubsub-messages.ts'
import { withRedis } from './server.ts'

type Replica = WorkerProcess<Request, Reply>
type Figures = Readonly<Record<string, number>>

export interface MessagesPlan {
  readonly rounds: number
  /** What each replica sends in a round for the rate, or a tenth of it if messages are large. A round for the delay has a two-hundredth. */
  readonly messages: number
  readonly traffics: readonly Traffic[]
  /** The folder for processor profiles of this build. */
  readonly profiles: string | undefined
}

const largeBytes = 4_000
/** The most that a replica sends before all have caught up. Socket.IO cannot await its events, and channels hold 64 MiB of them. */
const burstBytes = 40_000_000

export async function compareMessages(plan: MessagesPlan): Promise<void> {
  const rows: string[][] = []
  await withReplicas(Math.max(...plan.traffics.map(({ channels }) => channels)), async (replicas) => {
    for (const traffic of plan.traffics) rows.push(...(await trafficRows(replicas, traffic, plan)))
  })
  console.log(`\n${markdownTable(['', ...systems, 'ratio'], rows)}`)
}

/** Each system gets a fresh process, whose heap no load has enlarged. */
export function compareSubscriptions(count: number): Promise<void> {
  return withReplicas(1, async (replicas) =>
    console.log(`\n${markdownTable(['', ...systems, 'ratio'], await memoryRows(replicas, count))}`),
  )
}

async function trafficRows(replicas: readonly Replica[], traffic: Traffic, plan: MessagesPlan): Promise<string[][]> {
  const { layer, messageBytes, channels } = traffic
  const title = `${layer}, ${formatCount(messageBytes)} bytes, ${channels === 1 ? 'one channel' : `${formatCount(channels)} channels`}`
  const count = Math.ceil(plan.messages / (messageBytes < largeBytes ? 1 : 10))
  const burst = (system: System): Exchange => ({
    kind: 'exchange',
    ...traffic,
    system,
    first: 0,
    count,
    isPaced: false,
  })
  const paced = (system: System): Exchange => ({
    ...burst(system),
    count: Math.ceil(plan.messages / 200),
    isPaced: true,
  })
  // The rate comes first, since it warms the compiler up.
  const rates = await rowsOf(title, plan.rounds, (system) => rateOf(replicas, burst(system)))
  const delays = await rowsOf(title, plan.rounds, async (system) => ({
    'median delay in ms': median(await exchange(replicas, paced(system))),
  }))
  if (plan.profiles !== undefined) await profile(replicas, burst('NitroState'), plan.profiles, title)
  return [...rates, ...delays]
}

function withReplicas(channels: number, work: (replicas: readonly Replica[]) => Promise<void>): Promise<void> {
  return withDirectory((directory) =>
    withRedis(directory, 'everysec', async (redisPort) => {
      const discover = (await freePorts(replicaCount)).map((port) => `127.0.0.1:${port}`)
      const node = { discover, joinSecret: randomBytes(32).toString('hex'), dataDir: join(directory, 'nitrostate') }
      const program = fileURLToPath(new URL('pubsub-replica.js', import.meta.url))
      const replicas = discover.map((): Replica => new WorkerProcess(program, []))
      try {
        await Promise.all(replicas.map((replica) => replica.ask({ kind: 'open', node, redisPort, channels }, 'open')))
        await work(replicas)
      } finally {
        for (const replica of replicas) replica.stop()
      }
    }),
  )
}

/** The systems take turns, and round 0 only warms them up. */
async function rowsOf(
  title: string,
  rounds: number,
  measure: (system: System) => Promise<Figures>,
): Promise<string[][]> {
  const results: Record<System, Figures[]> = { NitroState: [], Redis: [] }
  for (let round = 0; round <= rounds; round++) {
    for (const system of round % 2 === 0 ? systems : systems.toReversed()) {
      const figures = await measure(system)
      if (round > 0) results[system].push(figures)
      process.stderr.write(
        `${title}, round ${round}, ${system}: ${Object.values(figures).map(significant).join(' ')}\n`,
      )
    }
  }
  return Object.keys(results.Redis[0] ?? {}).map((name) => {
    const valuesOf = (system: System): number[] => results[system].map((figures) => figures[name] ?? Number.NaN)
    const [ours, theirs] = [valuesOf('NitroState'), valuesOf('Redis')]
    return [`${title}: ${name}`, spread(ours), spread(theirs), spread(ratioRange(ours, theirs), 'x')]
  })
}

/** Resolves with the delays of the messages. */
async function exchange(replicas: readonly Replica[], request: Exchange): Promise<number[]> {
  const countMax = Math.ceil(burstBytes / request.messageBytes)
  const delays: number[] = []
  for (let sent = 0; sent < request.count; sent += countMax) {
    const part = { ...request, first: sent, count: Math.min(countMax, request.count - sent) }
    const replies = await Promise.all(replicas.map((replica) => replica.ask(part, 'exchanged')))
    delays.push(...replies.flatMap(({ delaysMs }) => delaysMs))
  }
  return delays
}

async function rateOf(replicas: readonly Replica[], request: Exchange): Promise<Figures> {
  const beforeUs = await usedUs(replicas, request.system)
  const startMs = performance.now()
  await exchange(replicas, request)
  const tookMs = performance.now() - startMs
  const count = replicaCount * request.count
  return {
    'messages a second': (1000 * count) / tookMs,
    'CPU µs a message': ((await usedUs(replicas, request.system)) - beforeUs) / count,
  }
}

/** The processor time of all replicas and of the system's server. */
async function usedUs(replicas: readonly Replica[], system: System): Promise<number> {
  const usages = await Promise.all(replicas.map((replica) => replica.ask({ kind: 'usage', system }, 'usage')))
  return usages.reduce((sum, { ownUs }) => sum + ownUs, usages[0]?.serverUs ?? 0)
}

/** Sampling slows a replica down, so it has an exchange of its own. */
async function profile(replicas: readonly Replica[], request: Exchange, folder: string, title: string): Promise<void> {
  const sampled = replicas[0] as Replica
  await sampled.ask({ kind: 'start-profile' }, 'profiling')
  await exchange(replicas, request)
  const { json } = await sampled.ask({ kind: 'stop-profile' }, 'profiled')
  const path = join(folder, `${title.toLowerCase().replaceAll(/\W+/g, '-')}.cpuprofile`)
  mkdirSync(folder, { recursive: true })
  writeFileSync(path, json)
  const summary = summarize(JSON.parse(json))
  console.log(`\n${path}\n\n${fileTable(summary)}\n\n${functionTable(summary)}`)
}

async function memoryRows(replicas: readonly Replica[], count: number): Promise<string[][]> {
  const subscribe = (system: System) =>
    (replicas[systems.indexOf(system)] as Replica).ask({ kind: 'subscribe', system, count }, 'subscribed')
  const [ours, theirs] = [await subscribe('NitroState'), await subscribe('Redis')]
  const row = (title: string, field: keyof Growth): string[] => {
    const [own, client, server] = [ours.replica[field], theirs.replica[field], theirs.server[field]]
    const cells = [megabytes(own), `${megabytes(client)} + ${megabytes(server)} in the server`]
    return [`${formatCount(count)} subscriptions, ${title}`, ...cells, `${significant(own / (client + server))}x`]
  }
  return [row('MB of heap', 'heapBytes'), row('MB resident', 'residentBytes')]
}

function megabytes(bytes: number): string {
  return (bytes / 1e6).toFixed(1)
}
