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
import type { EmbedderResult } from './budgets/embedder.ts'
import { embedded } from './budgets/limits.ts'
import { unwantedOf } from './budgets/loaded-files.ts'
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
  const runs = roots.map((): Promise<EmbedderResult>[] => [])
  const bare = await startEmbedder()
  for (let round = 0; round < Number(values.rounds); round++) {
    for (const [at, root] of roots.entries()) runs[at]?.push((await startEmbedder(join(root, entry))).result)
  }
  const [ours = [], theirs] = await Promise.all(runs.map((result) => Promise.all(result)))
  const releaseRemark = (of: (one: EmbedderResult) => number, unit: string): string =>
    theirs === undefined ? '' : ` (the release: ${significant(median(theirs.map(of)))} ${unit})`

  const [opening, importing] = [({ openMs }: EmbedderResult) => openMs, ({ importMs }: EmbedderResult) => importMs]
  const before = `the import before it takes ${significant(median(ours.map(importing)))} ms${releaseRemark(importing, 'ms')}`
  report(embedded.opening, ours.map(opening), `${releaseRemark(opening, 'ms').trim()} ${before}`.trim())
  const { ownBytes: bareBytes } = await bare.result
  const megabytes = ({ ownBytes }: EmbedderResult): number => (ownBytes - bareBytes) / 1e6
  const remark = `above Node's ${significant(bareBytes / 1e6)} MB${releaseRemark(megabytes, 'MB')}`
  process.stdout.write(`- memory of a node alone: ${spread(ours.map(megabytes))} MB, ${remark}\n`)

  const { loaded } = await (await startEmbedder(resolve(entry), 'files')).result
  const files = unwantedOf(loaded, resolve('.'))
  for (const kind of ['guests', 'certificates', 'bft'] as const) {
    report(embedded[kind], [files[kind].length], [`of ${files.all.length}`, ...files[kind].slice(0, 3)].join(', '))
  }
})

/** Starts a process and resolves when its node is open, so that the next process can be timed while this one idles. */
async function startEmbedder(...args: string[]): Promise<{ readonly result: Promise<EmbedderResult> }> {
  const running = promisify(execFile)(process.execPath, [program, ...args], { maxBuffer: 2 ** 24 })
  const result = running.then(({ stdout }) => JSON.parse(stdout) as EmbedderResult)
  await Promise.race([once(running.child.stdout as NodeJS.ReadableStream, 'data'), result])
  return { result }
}

function report(budget: Budget, figures: readonly number[], remark: string): void {
  process.stdout.write(
    `- ${budget.name}: ${spread(figures)} ${budget.unit}, ${remark}; ${record(budget, figures, remark)}\n`,
  )
}
