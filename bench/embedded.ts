/**
 * Measures the cost of embedding an in-memory node: the time to open it, its memory, and the files that it loads.
 *
 *   npm run bench -- embedded [--rounds 5]
 *
 * Each round starts a fresh process with the built package, and another with the packed release if there is one.
 */
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import type { Embedded } from './budgets/embedder.ts'
import { embedded } from './budgets/limits.ts'
import { unwantedOf } from './budgets/loaded.ts'
import { findRelease, unpack } from './budgets/release.ts'
import { record } from './harness/budget.ts'
import type { Budget } from './harness/budget.ts'
import { withDirectory } from './harness/directory.ts'
import { significant } from './harness/markdown.ts'
import { median, spread } from './harness/spread.ts'
import { scriptArgs } from './harness/usage.ts'

const { values } = scriptArgs('bench/embedded.ts', { options: { rounds: { type: 'string', default: '5' } } })
const program = fileURLToPath(new URL('budgets/embedder.js', import.meta.url))
const entry = 'dist/src/index.js'

await withDirectory(async (directory) => {
  const archive = findRelease()
  const roots = [resolve('.'), ...(archive === undefined ? [] : [unpack(archive, directory)])]
  const runs = roots.map((): Promise<Embedded>[] => [])
  const bare = await begin()
  for (let round = 0; round < Number(values.rounds); round++) {
    for (const [at, root] of roots.entries()) runs[at]?.push((await begin(join(root, entry))).told)
  }
  const [ours = [], theirs] = await Promise.all(runs.map((told) => Promise.all(told)))
  const beside = (of: (one: Embedded) => number, unit: string): string =>
    theirs === undefined ? '' : ` (the release: ${significant(median(theirs.map(of)))} ${unit})`

  const [opening, importing] = [({ openMs }: Embedded) => openMs, ({ importMs }: Embedded) => importMs]
  const before = `the import before it takes ${significant(median(ours.map(importing)))} ms${beside(importing, 'ms')}`
  tell(embedded.opening, ours.map(opening), `${beside(opening, 'ms').trim()} ${before}`.trim())
  const { ownBytes: bareBytes } = await bare.told
  const megabytes = ({ ownBytes }: Embedded): number => (ownBytes - bareBytes) / 1e6
  const remark = `above Node's ${significant(bareBytes / 1e6)} MB${beside(megabytes, 'MB')}`
  process.stdout.write(`- memory of a node alone: ${spread(ours.map(megabytes))} MB, ${remark}\n`)

  const { loaded } = await (await begin(resolve(entry), 'files')).told
  const files = unwantedOf(loaded, resolve('.'))
  for (const kind of ['guests', 'certificates', 'bft'] as const) {
    tell(embedded[kind], [files[kind].length], [`of ${files.all.length}`, ...files[kind].slice(0, 3)].join(', '))
  }
})

/** Starts a process and resolves when its node is open, so that the next process can be timed while this one idles. */
async function begin(...args: string[]): Promise<{ readonly told: Promise<Embedded> }> {
  const running = promisify(execFile)(process.execPath, [program, ...args], { maxBuffer: 2 ** 24 })
  const told = running.then(({ stdout }) => JSON.parse(stdout) as Embedded)
  await Promise.race([once(running.child.stdout as NodeJS.ReadableStream, 'data'), told])
  return { told }
}

function tell(budget: Budget, figures: readonly number[], remark: string): void {
  process.stdout.write(
    `- ${budget.name}: ${spread(figures)} ${budget.unit}, ${remark}; ${record(budget, figures, remark)}\n`,
  )
}
