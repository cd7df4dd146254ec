/**
 * Compares calls of a program in code on this build and on the newest packed release in NITROSTATE_RELEASES:
 *
 *   npm run bench -- programs [--rounds 6] [--seconds 0.7] [--warmup 1.5]
 *
 * Each build has one embedded node on disk, in a process of its own. They are measured in alternating pairs, with one
 * caller and with many, for so many rounds in each of the two start orders. A ratio above 1 means that this build is faster.
 */
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { findRelease, unpack } from './budgets/release.ts'
import { meanOf } from './budgets/verdicts.ts'
import { withDirectory } from './harness/directory.ts'
import { formatCount, markdownTable, significant } from './harness/markdown.ts'
import { median } from './harness/spread.ts'
import { scriptArgs } from './harness/usage.ts'
import { WorkerProcess } from './harness/worker-process.ts'
import type { Reply, Request } from './programs/caller.ts'

type Build = 'ours' | 'release'

const { values } = scriptArgs('bench/programs.ts', {
  options: {
    rounds: { type: 'string', default: '6' },
    seconds: { type: 'string', default: '0.7' },
    warmup: { type: 'string', default: '1.5' },
  },
})
const rounds = Number(values.rounds)
const measureMs = 1000 * Number(values.seconds)
const warmupMs = 1000 * Number(values.warmup)
const archive = findRelease()
if (archive === undefined || !(rounds >= 1 && measureMs > 0 && warmupMs >= 0)) {
  const wrong =
    archive === undefined ? 'NITROSTATE_RELEASES has no packed release' : 'the options take positive numbers'
  process.stderr.write(`${wrong}; see --help\n`)
  process.exit(2)
}

/** A node flushes within this time after its last call, which must not fall into the run of the other. */
const settleMs = 250
const program = fileURLToPath(new URL('programs/caller.js', import.meta.url))
/** Calls per second, with one element for each pair. */
const loads = [1, 256].map((callers) => ({ callers, ours: [] as number[], release: [] as number[] }))

await withDirectory(async (directory) => {
  const roots = { ours: resolve('.'), release: unpack(archive, join(directory, 'release')) }
  await measurePairs(['ours', 'release'], roots, join(directory, 'first'))
  await measurePairs(['release', 'ours'], roots, join(directory, 'second'))
})

const rows = loads.map(({ callers, ours, release }) => {
  const ratios = ours.map((perSecond, pair) => perSecond / (release[pair] as number))
  const { mean, noise } = meanOf(ratios, 2)
  const rates = [ours, release].map((all) => formatCount(median(all)))
  return [String(callers), ...rates, `${significant(mean)}x`, `${significant(100 * noise)} %`]
})
process.stdout.write(`Node ${process.version}; geometric mean of ${2 * rounds} pairs; noise is two standard errors\n\n`)
process.stdout.write(
  `${markdownTable(['callers', 'calls/s', 'the release', 'mean ratio within a pair', 'noise'], rows)}\n`,
)

async function measurePairs(
  order: readonly Build[],
  roots: Readonly<Record<Build, string>>,
  directory: string,
): Promise<void> {
  const workers: (readonly [Build, WorkerProcess<Request, Reply>])[] = []
  try {
    for (const build of order) {
      const worker = new WorkerProcess<Request, Reply>(program, [roots[build], join(directory, build)])
      workers.push([build, worker])
      await worker.next('ready')
      for (const { callers } of loads) await measure(worker, callers, warmupMs)
    }
    for (const load of loads) {
      for (let round = 0; round < rounds; round++) {
        for (const [build, worker] of round % 2 === 0 ? workers : workers.toReversed())
          load[build].push(await measure(worker, load.callers, measureMs))
      }
    }
    for (const [, worker] of workers) await worker.ask({ kind: 'close' }, 'closed')
  } finally {
    for (const [, worker] of workers) worker.stop()
  }
}

async function measure(worker: WorkerProcess<Request, Reply>, callers: number, ms: number): Promise<number> {
  const { perSecond } = await worker.ask({ kind: 'measure', callers, ms }, 'measured')
  await sleep(settleMs)
  return perSecond
}
