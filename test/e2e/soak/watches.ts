/** A writer of increasing numbers, watches that follow it for the whole run, and clients that connect and leave. */
import { expect } from '../harness/index.ts'
import { SequenceChecker } from '../upgrade/numbers.ts'
import { Loops } from './loops.ts'
import type { LoadContext, RunningLoad } from './loops.ts'

/** The capital letter keeps these keys out of the ranges that the simulator's operations read. */
const prefix = 'Numbers/'
const keyCount = 200
/** At 160 KiB a second, log files and value files are replaced several times in each third of an hour. */
const valueBytes = 4096
const writeEveryMs = 25
const connectEveryMs = 2_000

export async function startWatches({
  cluster,
  clients,
  connectClient,
  latencies,
  load,
}: LoadContext): Promise<RunningLoad> {
  const [writer, reader] = clients
  const loops = new Loops(load)
  const checkers: SequenceChecker[] = []
  let last = 0

  const watchers = new Map([['the watch that may move', reader]])
  for (const name of cluster.running) watchers.set(`the watch at ${name}`, await cluster.only(name))
  for (const [name, { store }] of watchers) {
    const seen = new SequenceChecker(name, (_, what) => loops.fail(what))
    checkers.push(seen)
    const watch = store.watch({ prefix })
    await watch.opened
    const follow = async (): Promise<void> => {
      for await (const { events } of watch) {
        for (const { entry } of events) seen.add(Number(entry?.text()))
        expect(seen.repeated === 0, `${name} saw an event twice`)
      }
      loops.fail(`${name} has ended`)
    }
    follow().catch(loops.fail)
  }

  loops.start(writeEveryMs, async (number) => {
    const key = `${prefix}${number % keyCount}`
    await latencies.time('put', () => writer.store.put(key, String(number).padEnd(valueBytes)))
    last = number
    const found = Number((await latencies.time('get', () => reader.store.get(key)))?.text())
    expect(found === number, `${key} is ${found} after ${number} was acknowledged`)
  })
  loops.start(connectEveryMs, async (number) => {
    await using client = await connectClient()
    await client.store.put('Visits', String(number))
  })

  const check = async (): Promise<string> => {
    await Promise.all(checkers.map((seen) => seen.reach(last)))
    return `${checkers.length} watches, ${last} writes`
  }
  return { claim: 'each watch has seen every write once, in order', loops, check }
}
