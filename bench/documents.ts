/**
 * Compares our documents with plain puts, y-websocket and automerge-repo:
 *
 *   npm run bench -- documents [--rounds <n>] [--seconds <n>] [--warmup <n>] [--only <a,b>] [--peers <a,b>]
 *     [--documents <n>]
 *
 * `--only` selects from rate, delay, opening, holds (event loop lag) and memory; `--peers` from yjs and automerge. All
 * servers and clients stay running on 127.0.0.1 and are loaded one system at a time, in reverse order every other
 * round. Figures are medians of the rounds with their range, and ratios are quotients of those medians. Memory is the
 * difference between a node with `--documents` idle documents and an empty node. That part takes a few minutes, because
 * documents are folded (compacted) after a minute without changes.
 */
import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { cpus } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { serverEnvironment, serverFlags } from '../src/cli/index.ts'
import * as limits from './budgets/limits.ts'
import { startNitrostate } from './cluster/nitrostate.ts'
import { coreCount, loadPerCore } from './cluster/proc.ts'
import type { ServerProcess } from './cluster/process.ts'
import { measureLags } from './documents/event-loop-lag.ts'
import { setups } from './documents/names.ts'
import type { PeerName } from './documents/names.ts'
import { figureTable, goalTable } from './documents/report.ts'
import type { Goal, Line, Rounds } from './documents/report.ts'
import { Side, startServer } from './documents/processes.ts'
import { record } from './harness/budget.ts'
import { withDirectory } from './harness/directory.ts'
import { markdownTable, significant } from './harness/markdown.ts'
import { median, spread } from './harness/spread.ts'
import { scriptArgs } from './harness/usage.ts'
import type { Memory } from './million/parts.ts'

const parts = ['rate', 'delay', 'opening', 'holds', 'memory'] as const
const others = ['yjs', 'automerge'] as const
const clients = 1_000
const connections = 100
const missedEdits = 10_000
const mainPath = 'dist/src/cli/main.js'

const { values } = scriptArgs('bench/documents.ts', {
  options: {
    rounds: { type: 'string', default: '5' },
    seconds: { type: 'string', default: '2' },
    warmup: { type: 'string', default: '5' },
    only: { type: 'string', default: parts.join(',') },
    peers: { type: 'string', default: others.join(',') },
    documents: { type: 'string', default: '100000' },
  },
})
const [rounds, ms, documents] = [Number(values.rounds), Number(values.seconds) * 1000, Number(values.documents)]
const [only, peers] = [values.only.split(','), values.peers.split(',').filter(Boolean)]
const unknown = [
  ...only.filter((name) => !parts.some((one) => one === name)),
  ...peers.filter((name) => !others.some((one) => one === name)),
]
if (unknown.length > 0 || !(rounds >= 1) || !(ms > 0) || !(documents >= 1)) {
  process.stderr.write(
    `usage: npm run bench -- documents [--rounds <n>] [--seconds <n>] [--only ${parts.join(',')}] [--peers ${others.join(',')}]\n`,
  )
  process.exit(2)
}
if (!existsSync(mainPath)) throw new Error(`${mainPath} is not there: run npm run build first`)

print(
  `Node ${process.version}, ${cpus()[0]?.model ?? 'unknown processor'}, ${coreCount()} cores; ` +
    `${significant(loadPerCore())} runnable processes per core before; medians of ${rounds} rounds`,
)
await withDirectory(async (directory) => {
  if (only.some((part) => part !== 'holds' && part !== 'memory')) await compare(directory)
  if (only.includes('holds')) printLags(await measureLags(join(directory, 'held'), rounds))
  if (only.includes('memory')) await measureMemory(directory)
})
process.exit(0)

async function compare(directory: string): Promise<void> {
  const ours = await startNitrostate({ directory: join(directory, 'nitrostate'), mainPath })
  const servers: ServerProcess[] = []
  const sides: Side[] = []
  try {
    const pids = ours.members.map(({ pid }) => pid)
    for (const name of ['puts', 'nitrostate'] as const) sides.push(await Side.start(name, pids, ours.addresses))
    for (const name of others.filter((one) => peers.includes(one))) {
      const { server, address } = await startServer(name)
      servers.push(server)
      sides.push(await Side.start(name, [server.pid], [address]))
    }
    for (const { name } of sides) print(`- ${name}: ${setups[name]}`)
    if (only.includes('rate')) await measureRates(sides)
    if (only.includes('delay')) await measureDelays(sides)
    if (only.includes('opening')) await measureOpenings(sides.filter(({ name }) => name !== 'puts'))
  } finally {
    for (const side of sides) side.clients.stop()
    await Promise.all([ours, ...servers].map((one) => one.stop()))
  }
}

/** Measures each side once a round. */
async function inRounds<T>(title: string, sides: readonly Side[], measure: (side: Side) => Promise<T>) {
  const figures = new Map<PeerName, T[]>(sides.map(({ name }) => [name, []]))
  for (let round = 0; round < rounds; round++) {
    process.stderr.write(`${title}, round ${round + 1}\n`)
    for (const side of round % 2 === 0 ? sides : sides.toReversed()) figures.get(side.name)?.push(await measure(side))
  }
  return figures
}

async function measureRates(sides: readonly Side[]): Promise<void> {
  for (const side of sides) {
    process.stderr.write(`${side.name}: ${clients} clients\n`)
    await side.clients.ask({ kind: 'gather', clients, connections }, 'gathered')
    await side.change(Number(values.warmup) * 1000, 1)
  }
  const [lines, goals]: [Line[], Goal[]] = [[], []]
  for (const [open, budget] of limits.documentRates) {
    const title = `${clients} clients, ${open} open`
    const rates = await inRounds(title, sides, (side) => side.change(ms, open))
    const perSecond = figuresOf(rates, (rate) => rate.perSecond)
    lines.push({ title: `changes/s, ${title}`, rounds: perSecond })
    lines.push({ title: 'processor time of each, µs', rounds: figuresOf(rates, ({ cpuUs }) => cpuUs) })
    goals.push({ budget, rounds: perSecond, against: 'puts' })
  }
  printTables(sides, lines, goals)
}

async function measureDelays(sides: readonly Side[]): Promise<void> {
  const delay = async ({ clients: worker }: Side): Promise<number> =>
    median((await worker.ask({ kind: 'tell', times: 300 }, 'heard')).delaysMs)
  const delays = await inRounds('delay', sides, delay)
  const what = 'until another client has a change, ms'
  const goal: Goal = { budget: limits.documents.delay, rounds: delays, against: 'puts' }
  printTables(sides, [{ title: what, rounds: delays }], [goal])
}

async function measureOpenings(sides: readonly Side[]): Promise<void> {
  const [name, lengths] = ['long', new Map<PeerName, number>()]
  for (const side of sides) {
    process.stderr.write(`${side.name}: ${missedEdits} edits\n`)
    const { length } = await side.clients.ask({ kind: 'write', name, edits: missedEdits }, 'written')
    lengths.set(side.name, length)
  }
  const open = async (side: Side): Promise<number> => {
    const length = lengths.get(side.name) ?? 0
    return median((await side.clients.ask({ kind: 'open', name, length, times: 20 }, 'opened')).ms)
  }
  const openings = await inRounds('opening', sides, open)
  const what = `opening after ${missedEdits} edits, ms`
  const goal: Goal = { budget: limits.documents.opening, rounds: openings, against: 'yjs' }
  printTables(sides, [{ title: what, rounds: openings }], [goal])
}

function printTables(sides: readonly Side[], lines: readonly Line[], goals: readonly Goal[]): void {
  const names = sides.map(({ name }) => name)
  print(`\n${figureTable(names, lines)}\n\n${goalTable(goals)}`)
}

function printLags(all: readonly ReadonlyMap<string, number>[]): void {
  const rows = [...(all[0]?.keys() ?? [])].map((what) => [what, spread(all.map((lags) => lags.get(what) ?? 0))])
  const longest = all.map((lags) => Math.max(...[...lags].map(([what, ms]) => (what === 'puts' ? 0 : ms))))
  const table = markdownTable(['during', 'longest event loop lag, ms'], rows)
  print(`\n${table}\n\nThe longest for a document: ${spread(longest)} ms; ${record(limits.documents.thread, longest)}.`)
}

async function measureMemory(directory: string): Promise<void> {
  const run = async (part: string, name: string): Promise<string> => {
    const program = fileURLToPath(new URL('documents/memory.js', import.meta.url))
    const args = [...serverFlags, '--expose-gc', program, part, join(directory, name), String(documents)]
    const child = promisify(execFile)(process.execPath, args, { env: serverEnvironment(process.env) })
    child.child.stderr?.pipe(process.stderr)
    return (await child).stdout
  }
  const empty = JSON.parse(await run('start', 'empty')) as Memory
  await run('fill', 'full')
  const full = JSON.parse(await run('start', 'full')) as Memory
  const grown = (of: keyof Memory): string => ((full[of] - empty[of]) / 1e6).toFixed(1)
  const verdict = documents === 100_000 ? `; ${record(limits.documents.memory, [Number(grown('residentBytes'))])}` : ''
  print(
    `\n${documents} documents at rest take ${grown('residentBytes')} MB: ${grown('heapBytes')} of the heap, ` +
      `${grown('bufferBytes')} of buffers${verdict}.`,
  )
}

function figuresOf<T>(rounds: ReadonlyMap<PeerName, readonly T[]>, figure: (of: T) => number): Rounds {
  return new Map([...rounds].map(([name, all]) => [name, all.map(figure)]))
}

function print(line: string): void {
  process.stdout.write(`${line}\n`)
}
