/** Compares channels with Redis's publish and subscribe, and the two adapters for Socket.IO. */
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { freePorts } from '../cluster/process.ts'
import { withDirectory } from '../harness/directory.ts'
import { formatCount, markdownTable, significant } from '../harness/markdown.ts'
import { median, ratioRange, spread } from '../harness/spread.ts'
import { WorkerProcess } from '../harness/worker-process.ts'
import { replicaCount } from './messages.ts'
import { layers, systems } from './pubsub-messages.ts'
import type { Growth, Reply, Request, Route, System } from './pubsub-messages.ts'
import { withRedis } from './server.ts'

type Replica = WorkerProcess<Request, Reply>

/** `messages` is what each replica sends in a round for the rate. A round for the delay has a hundredth of that. */
export async function compareMessages(rounds: number, messages: number, subscriptions: number): Promise<void> {
  const rows: string[][] = []
  await withReplicas(async (replicas) => {
    for (const layer of layers) {
      const rate = (system: System) => rateOf(replicas, { system, layer }, messages)
      const delay = (system: System) => delayMsOf(replicas, { system, layer }, Math.ceil(messages / 100))
      // The rate comes first, since it warms the compiler up.
      rows.push(await rowOf(`${layer}, messages a second`, rounds, rate))
      rows.push(await rowOf(`${layer}, median delay in ms`, rounds, delay))
    }
  })
  // Each system gets a fresh process, whose heap no load has enlarged.
  await withReplicas(async (replicas) => void rows.push(...(await memoryRows(replicas, subscriptions))))
  console.log(`\n${markdownTable(['', ...systems, 'ratio'], rows)}`)
}

function withReplicas(work: (replicas: readonly Replica[]) => Promise<void>): Promise<void> {
  return withDirectory((directory) =>
    withRedis(directory, 'everysec', async (redisPort) => {
      const discover = (await freePorts(replicaCount)).map((port) => `127.0.0.1:${port}`)
      const node = { discover, joinSecret: randomBytes(32).toString('hex'), dataDir: join(directory, 'nitrostate') }
      const program = fileURLToPath(new URL('pubsub-replica.js', import.meta.url))
      const replicas = discover.map((): Replica => new WorkerProcess(program, []))
      try {
        await Promise.all(replicas.map((replica) => replica.ask({ kind: 'open', node, redisPort }, 'open')))
        await work(replicas)
      } finally {
        for (const replica of replicas) replica.stop()
      }
    }),
  )
}

/** The systems take turns, and round 0 only warms them up. */
async function rowOf(title: string, rounds: number, measure: (system: System) => Promise<number>): Promise<string[]> {
  const figures: Record<System, number[]> = { NitroState: [], Redis: [] }
  for (let round = 0; round <= rounds; round++) {
    for (const system of round % 2 === 0 ? systems : systems.toReversed()) {
      const figure = await measure(system)
      if (round > 0) figures[system].push(figure)
      process.stderr.write(`${title}, round ${round}, ${system}: ${significant(figure)}\n`)
    }
  }
  const ratios = ratioRange(figures.NitroState, figures.Redis)
  return [title, spread(figures.NitroState), spread(figures.Redis), spread(ratios, 'x')]
}

async function exchange(
  replicas: readonly Replica[],
  route: Route,
  count: number,
  isPaced: boolean,
): Promise<number[]> {
  const request = { kind: 'exchange', ...route, count, isPaced } as const
  const replies = await Promise.all(replicas.map((replica) => replica.ask(request, 'exchanged')))
  return replies.flatMap(({ delaysMs }) => delaysMs)
}

async function rateOf(replicas: readonly Replica[], route: Route, count: number): Promise<number> {
  const startMs = performance.now()
  await exchange(replicas, route, count, false)
  return (1000 * replicaCount * count) / (performance.now() - startMs)
}

async function delayMsOf(replicas: readonly Replica[], route: Route, count: number): Promise<number> {
  return median(await exchange(replicas, route, count, true))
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
