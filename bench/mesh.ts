/**
 * Benchmarks a gossip mesh whose members run in one process over real sockets: the traffic and memory of an idle
 * member, and the time until 300 bytes reach all members.
 *
 *   npm run bench -- mesh [--members 100 --rounds 20 --seconds 20]
 *
 * The mesh settles for `--seconds`, and its idle traffic is then counted for the same time.
 */
import { randomBytes } from 'node:crypto'
import { subscribe } from 'node:diagnostics_channel'
import type { Socket } from 'node:net'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect } from '../src/index.ts'
import { openMesh } from '../src/platform/mesh/index.ts'
import type { Mesh } from '../src/platform/mesh/index.ts'
import { coreCount, loadPerCore } from './cluster/proc.ts'
import { withDirectory } from './harness/directory.ts'
import { markdownTable, significant } from './harness/markdown.ts'
import { spread } from './harness/spread.ts'
import { scriptArgs } from './harness/usage.ts'

const { values } = scriptArgs('bench/mesh.ts', {
  options: {
    members: { type: 'string', default: '100' },
    rounds: { type: 'string', default: '20' },
    seconds: { type: 'string', default: '20' },
  },
})
const [count, rounds, restMs] = [Number(values.members), Number(values.rounds), 1000 * Number(values.seconds)]
if (![count - 1, rounds, restMs].every((one) => one > 0)) {
  process.stderr.write('usage: npm run bench -- mesh [--members <n>] [--rounds <n>] [--seconds <n>]\n')
  process.exit(2)
}
process.stdout.write(
  `${count} members, ${coreCount()} cores, node ${process.version}; ${significant(loadPerCore())} runnable processes per core before\n` +
    'Medians (lowest-highest).\n\n',
)

/** The accepting end of each link, which counts both directions. */
const sockets = new Set<Socket>()
subscribe('net.server.socket', (message) => {
  const { socket } = message as { readonly socket: Socket }
  sockets.add(socket.once('close', () => sockets.delete(socket)))
})

const rows: string[][] = []
const empty = memory()
const meshes: Mesh[] = []
while (meshes.length < count) {
  const mesh = await openMesh({
    name: 'bench',
    listen: '127.0.0.1:0',
    join: meshes.slice(0, 1).map(({ address }) => address),
  })
  if (meshes.push(mesh) % 20 === 0) await mesh.joined({ timeoutMs: 60_000 })
}
await until(() => meshes.every((mesh) => mesh.members().length === count), 'all know each other')
await sleep(restMs)
await measureIdle()

let receivedMs: number[] = []
const onReceive = (): void => void receivedMs.push(performance.now())
for (const mesh of meshes) mesh.subscribe('news', onReceive)
await measurePropagation('a message on a topic', (at, text) => meshes[at]?.publish('news', text))

await withDirectory(async (directory) => {
  const clients = await Promise.all(
    meshes.map((mesh) => connect({ endpoints: [], storage: join(directory, mesh.id), mesh })),
  )
  const notes = await Promise.all(clients.map(({ store }) => store.doc('note')))
  for (const note of notes) note.on('change', onReceive)
  await sleep(restMs / 4)
  await measurePropagation('a change of a document', (at, text) =>
    notes[at]?.change((doc) => doc.text('body').insert(0, text)),
  )
  await Promise.all(clients.map((client) => client.close()))
})
await Promise.all(meshes.map((mesh) => mesh.close()))
process.stdout.write(`${markdownTable(['', 'figure', 'beside it', 'at most'], rows)}\n`)

async function measureIdle(): Promise<void> {
  const links = [...sockets]
  const counted = (): number[] => links.flatMap(({ bytesRead, bytesWritten }) => [bytesRead, bytesWritten])
  const [before, sinceMs] = [counted(), performance.now()]
  await sleep(restMs)
  const rates = counted().map((bytes, at) => (1000 * (bytes - (before[at] ?? 0))) / (performance.now() - sinceMs))
  const opened = [...sockets].filter((one) => !links.includes(one)).length
  rows.push([
    'an idle member sends on a link',
    spread(rates, ' B/s'),
    `${links.length} links, ${opened} new meanwhile`,
    '200 B/s',
  ])
  const full = memory()
  const each = (kind: keyof typeof full): string => `${significant((full[kind] - empty[kind]) / count / 1e6)} MB`
  rows.push(['an idle member takes', each('held'), `${each('rss')} resident`, '1 MB'])
}

async function measurePropagation(what: string, send: (at: number, text: string) => void): Promise<void> {
  const times: number[] = []
  const usage = process.cpuUsage()
  for (let round = 0; round < rounds; round++) {
    receivedMs = []
    const sinceMs = performance.now()
    send((round * 37) % count, randomBytes(225).toString('base64'))
    await until(() => receivedMs.length >= count, `all hear of ${what}`)
    times.push(Math.max(...receivedMs) - sinceMs)
    await sleep(250)
  }
  const { user, system } = process.cpuUsage(usage)
  const cost = `${significant((user + system) / 1000 / rounds)} ms of processor time each`
  rows.push([`all hear of ${what}`, spread(times, ' ms'), cost, '200 ms'])
}

function memory(): { readonly held: number; readonly rss: number } {
  globalThis.gc?.()
  const { heapUsed, external, rss } = process.memoryUsage()
  return { held: heapUsed + external, rss }
}

async function until(condition: () => boolean, what: string): Promise<void> {
  for (const endMs = performance.now() + 60_000; !condition(); await sleep(50)) {
    if (performance.now() > endMs) throw new Error(`not within a minute: ${what}`)
  }
}
