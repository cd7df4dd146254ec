/**
 * Benchmarks the Yjs gateway with many editors:
 *
 *   npm run bench -- yjs [--editors <n>] [--rounds <n>]
 *
 * It starts three encrypted servers and a gateway. The editors run in this process, use y-websocket and publish an
 * awareness state. Memory is the gateway's growth after each editor has typed, measured after a full garbage
 * collection. While they stay connected, it alternately times an edit until another editor has it, and a put until
 * another client has its event. Figures are medians of the rounds with their range.
 */
import { cpus } from 'node:os'
import { join } from 'node:path'
import { WebSocket } from 'ws'
import { WebsocketProvider } from 'y-websocket'
import { Doc } from 'yjs'
import type { Client } from '../src/client/index.ts'
import { yjsDelay } from './budgets/limits.ts'
import { openClients, startNitrostate } from './cluster/nitrostate.ts'
import type { NitrostateTarget } from './cluster/nitrostate.ts'
import { coreCount, loadPerCore } from './cluster/proc.ts'
import { ServerProcess, eventually, freePorts } from './cluster/process.ts'
import { record } from './harness/budget.ts'
import { withDirectory } from './harness/directory.ts'
import { significant } from './harness/markdown.ts'
import { median, ratioRange, spread } from './harness/spread.ts'
import { scriptArgs } from './harness/usage.ts'
import { makeUsers } from './yjs/users.ts'
import type { Users } from './yjs/users.ts'

const mainPath = 'dist/src/cli/main.js'
const { values } = scriptArgs('bench/yjs.ts', {
  options: { editors: { type: 'string', default: '1000' }, rounds: { type: 'string', default: '11' } },
})
const [editors, rounds] = [Number(values.editors), Number(values.rounds)]
if (!(editors >= 1 && rounds >= 1)) throw new Error('--editors and --rounds are numbers from 1 on')
const shapes = [
  { title: '10 in a document', together: 10, hasLogins: false },
  { title: 'each in a document of its own', together: 1, hasLogins: false },
  { title: '10 in a document, each another user', together: 10, hasLogins: true },
  { title: 'each another user, in a document of its own', together: 1, hasLogins: true },
]
const print = (line: string): boolean => process.stdout.write(`${line}\n`)
// Each editor adds an exit listener to the process.
process.setMaxListeners(0)

print(
  `Node ${process.version}, ${cpus()[0]?.model}, ${coreCount()} cores; ${significant(loadPerCore())} runnable processes per core before`,
)
await withDirectory(async (directory) => {
  const cluster = await startNitrostate({ directory: join(directory, 'nitrostate'), mainPath, isEncrypted: true })
  try {
    const users = await makeUsers(cluster, directory, editors + 2)
    const all: number[][] = []
    for (const shape of shapes) all.push(await measure(cluster, users, shape))
    const [slowest = []] = all.toSorted((a, b) => median(b) - median(a))
    print(`the worst delay of these: ${record(yjsDelay, slowest)}`)
  } finally {
    await cluster.stop()
  }
})
process.exit(0)

/** Prints the figures of one shape, and returns the `ratioRange` of an edit's delay to a put's. */
async function measure(cluster: NitrostateTarget, users: Users, shape: (typeof shapes)[number]): Promise<number[]> {
  const address = `127.0.0.1:${(await freePorts(1))[0]}`
  const probe = ['--expose-gc', '--import', new URL('yjs/probe.js', import.meta.url).href]
  const gateway = new ServerProcess('gateway', process.execPath, [
    ...probe,
    mainPath,
    'gateway',
    'yjs',
    '--listen',
    address,
    '--endpoints',
    cluster.addresses.join(),
    '--invite',
    users.invite,
  ])
  const providers: WebsocketProvider[] = []
  const open = async (name: string): Promise<Doc> => {
    const provider = new WebsocketProvider(`ws://${address}`, `notes/${address}/${name}`, new Doc(), {
      WebSocketPolyfill: WebSocket as unknown as typeof globalThis.WebSocket,
      disableBc: true,
      protocols: shape.hasLogins ? ['Bearer', users.tokens[providers.length] ?? ''] : [],
    })
    provider.awareness.setLocalState({ user: { name: `editor ${providers.push(provider)}` } })
    await new Promise((resolve) => provider.once('sync', resolve))
    return provider.doc
  }
  try {
    await eventually(30_000, () => fetch(`http://${address}/`))
    const [from, to] = [await open('timed'), await open('timed')]
    const edit = (): Promise<unknown> => {
      from.getText().insert(from.getText().length, 'x')
      return new Promise((resolve) => to.once('update', resolve))
    }
    for (let i = 0; i < 2_000; i++) await edit()
    const before = await memoryOf(gateway, 1)
    for (let i = 0; i < editors; i++) (await open(`${Math.floor(i / shape.together)}`)).getText().insert(0, 'hello')
    await edit()
    const [kept = 0, resident = 0] = (await memoryOf(gateway, 2)).map(
      (bytes, at) => (bytes - (before[at] ?? 0)) / editors / 1000,
    )
    const { edits, puts } = await delays(cluster, edit)
    if (providers.some(({ synced }) => !synced)) throw new Error('an editor has lost its connection')
    const ratios = ratioRange(edits, puts)
    print(`${editors} editors, ${shape.title}`)
    print(`- an edit ${spread(edits, ' ms')}, a put ${spread(puts, ' ms')}: ${spread(ratios, 'x')}`)
    print(`- each connection: ${significant(kept)} kB of heap and buffers, ${significant(resident)} kB resident`)
    return ratios
  } finally {
    for (const provider of providers) for (const one of [provider, provider.doc]) one.destroy()
    await gateway.stop()
  }
}

function memoryOf(gateway: ServerProcess, count: number): Promise<number[]> {
  process.kill(gateway.pid, 'SIGUSR2')
  return eventually(30_000, async () => {
    const match = new RegExp(`memory ${count}: (\\d+) (\\d+)\n`).exec(gateway.lastOutput)
    if (match === null) throw new Error('the gateway does not tell its memory')
    return match.slice(1).map(Number)
  })
}

async function delays(
  { addresses, login }: NitrostateTarget,
  edit: () => Promise<unknown>,
): Promise<{ edits: number[]; puts: number[] }> {
  const [writer, reader] = (await openClients(addresses, 2, login)) as [Client, Client]
  const watch = reader.store.watch({ key: 'timed' })
  await watch.opened
  const put = (): Promise<unknown> => {
    writer.store.put('timed', 'x').catch(() => undefined)
    return watch.next()
  }
  const timed = async (run: () => Promise<unknown>, times = 300): Promise<number> => {
    const all: number[] = []
    while (all.length < times) {
      const sinceMs = performance.now()
      await run()
      all.push(performance.now() - sinceMs)
    }
    return median(all)
  }
  await timed(put, 2_000)
  const [edits, puts]: [number[], number[]] = [[], []]
  while (edits.length < rounds) {
    edits.push(await timed(edit))
    puts.push(await timed(put))
  }
  await Promise.all([writer.close(), reader.close()])
  return { edits, puts }
}
