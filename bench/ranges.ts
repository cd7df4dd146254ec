/**
 * Measures methods that alternate between ranges and changes, on this build and on the newest packed release in
 * NITROSTATE_RELEASES, if there is one:
 *
 *   npm run bench -- ranges [--steps 1000,2000,4000]
 *
 * A figure is the least time of three calls, on an embedded node in memory. It should double with the number of steps.
 */
import { join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import type * as product from '../src/index.ts'
import { findRelease, unpack } from './budgets/release.ts'
import { withDirectory } from './harness/directory.ts'
import { markdownTable, significant } from './harness/markdown.ts'
import { scriptArgs } from './harness/usage.ts'

const { values } = scriptArgs('bench/ranges.ts', { options: { steps: { type: 'string', default: '1000,2000,4000' } } })
const counts = values.steps.split(',').map(Number)

const stored = { start: 'stored/', end: 'stored0', limit: 1 }
const steps: Readonly<Record<string, (tx: product.Transaction, at: number) => unknown>> = {
  'read the first key, without changes': (tx) => tx.range(stored),
  'delete the first key': (tx) => tx.range(stored).map(({ key }) => tx.delete(key)),
  'delete the last key': (tx) => tx.range({ ...stored, reverse: true }).map(({ key }) => tx.delete(key)),
  'put a key, and read the first': (tx, at) => [tx.put(`stored/${(at * 7_919) % 10_007}+`, ''), tx.range(stored)],
}

const methods: product.Program['methods'] = {
  fill(tx, count) {
    for (let at = 0; at < Number(count); at++) tx.put(`stored/${at}`, 'value')
  },
  run(tx, args) {
    const [name, count] = args as [string, number]
    for (let at = 0; at < count; at++) steps[name]?.(tx, at)
  },
}

/** The milliseconds for each kind of step and each count. */
async function measure(root: string): Promise<number[]> {
  const { openNode } = (await import(pathToFileURL(join(root, 'dist/src/index.js')).href)) as typeof product
  const node = await openNode({ programs: [{ name: 'ranges', version: 1, methods }] })
  const timeOf = async (name: string, count: number): Promise<number> => {
    await node.store.deleteRange({ prefix: 'stored/' })
    await node.programs.call('ranges', 'fill', count)
    const startedMs = performance.now()
    await node.programs.call('ranges', 'run', [name, count], { timeoutMs: 60_000 })
    return performance.now() - startedMs
  }
  const times: number[] = []
  for (const name of Object.keys(steps))
    for (const count of counts)
      times.push(Math.min(await timeOf(name, count), await timeOf(name, count), await timeOf(name, count)))
  await node.close()
  return times
}

const archive = findRelease()
const columns = [await measure(resolve('.'))]
if (archive !== undefined) columns.push(await withDirectory((directory) => measure(unpack(archive, directory))))
const rows = Object.keys(steps)
  .flatMap((name) => counts.map((count) => [name, String(count)]))
  .map((row, at) => [...row, ...columns.map((times) => significant(times[at] as number))])
const header = ['each step', 'steps', 'ms', 'ms of the release'].slice(0, 2 + columns.length)
process.stdout.write(`${markdownTable(header, rows)}\n`)
