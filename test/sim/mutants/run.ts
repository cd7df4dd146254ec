/**
 * Mutation testing of the checkers: `npm run sim:mutants [-- --only NAME,NAME] [--jobs 2] [--seeds 200] [--tested] [--list]`.
 *
 * Each mutant runs in its climate with seeds 0, 1, ... until a checker reports one of the properties that it should
 * violate; a crash of the run or a node that ends by itself is not enough. The unpatched product has to pass all seeds
 * up to the last one needed. A mutant that names tests is caught when one of them fails, and all pass without it.
 * `--tested` runs only those, and `--part 3/10` the third tenth of the mutants. Ends with a table and `N passed, N failed`.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { mutants, testedMutants } from './all.ts'
import { bundle } from './build.ts'
import type { Climate } from './climates.ts'
import type { Mutant, Variant } from './mutant.ts'
import { inParallel, partOf, runSeeds } from './pool.ts'
import { TestJudge } from './test-judge.ts'
import { scriptArgs } from '../../../bench/harness/usage.ts'

const { values } = scriptArgs('test/sim/mutants/run.ts', {
  options: {
    only: { type: 'string', default: '' },
    part: { type: 'string', default: '1/1' },
    jobs: { type: 'string', default: '2' },
    seeds: { type: 'string', default: '200' },
    from: { type: 'string', default: '0' },
    tested: { type: 'boolean', default: false },
    list: { type: 'boolean', default: false },
  },
})
const seeds = Number(values.seeds)
const from = Number(values.from)
const jobs = Number(values.jobs)
const names = values.only.split(',').filter((name) => name !== '')
const isChosen = ({ name }: Variant): boolean => names.length === 0 || names.includes(name)
const unknown = names.filter((name) => ![...mutants, ...testedMutants].some((one) => one.name === name))
const simulated = values.tested ? [] : partOf(mutants.filter(isChosen), values.part)
const tested = partOf(testedMutants.filter(isChosen), values.part)

/** Seeds of the unpatched product that one process runs. */
const shareSeeds = 10

interface Outcome {
  readonly mutant: Mutant
  /** The seed that caught the mutant, and its violation; undefined if none did. */
  caught: { readonly seed: number; readonly what: string } | undefined
  /** How often runs crashed or violated other properties. */
  readonly others: Map<string, number>
  error: string | undefined
}

if (values.list) {
  for (const { name, why, breaks } of simulated) print(`${name}\n    ${why}\n    breaks: ${breaks.join(', ')}`)
  for (const { name, why, tests } of tested) print(`${name}\n    ${why}\n    fails: ${tests.file}`)
} else if (unknown.length > 0) {
  print(`no mutant is called ${unknown.join(', ')}; --list shows all`)
  process.exitCode = 2
} else {
  await main()
}

async function main(): Promise<void> {
  const directory = mkdtempSync(join(import.meta.dirname, '../../../node_modules/.cache-mutants-'))
  try {
    const passed = (await runTested(directory)) + (await runSimulated(directory))
    const failed = tested.length + simulated.length - passed
    print(`${passed} passed, ${failed} failed`)
    process.exitCode = failed === 0 ? 0 : 1
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
}

/** Returns how many were caught. */
async function runTested(directory: string): Promise<number> {
  const judge = new TestJudge(directory)
  let passed = 0
  await inParallel(jobs, tested, async (mutant) => {
    const { isCaught, how } = await judge.verdictOn(mutant)
    if (isCaught) passed++
    print(`${mutant.name}: ${isCaught ? '' : 'NOT CAUGHT, '}${how}`)
  })
  return passed
}

/** Returns how many were caught. */
async function runSimulated(directory: string): Promise<number> {
  if (simulated.length === 0) return 0
  const outcomes: Outcome[] = []
  await inParallel(jobs, simulated, async (mutant) => {
    outcomes.push(await hunt(mutant, directory))
  })
  return printTable(outcomes, await unpatched(directory, outcomes))
}

async function hunt(mutant: Mutant, directory: string): Promise<Outcome> {
  const outcome: Outcome = { mutant, caught: undefined, others: new Map(), error: undefined }
  const outfile = join(directory, `${mutant.name}.mjs`)
  try {
    await bundle(mutant, outfile)
    const { breaks, keeps = [] } = mutant
    await runSeeds(outfile, mutant.climate, from, seeds, [...breaks, ...keeps], ({ seed, violations }) => {
      const texts = violations ?? ['the process died']
      const lost = texts.find((text) => keeps.some((property) => text.startsWith(`${property}: `)))
      const what = texts.find((text) => breaks.some((property) => text.startsWith(`${property}: `)))
      if (lost !== undefined) outcome.error = `seed ${seed} breaks what must hold: ${lost}`
      else if (what !== undefined) outcome.caught = { seed, what }
      else if (texts.length > 0) count(outcome.others, texts[0]?.split(':')[0] ?? '')
    })
  } catch (error) {
    outcome.error = error instanceof Error ? error.message : String(error)
  }
  const { caught } = outcome
  print(
    `${mutant.name}: ${caught === undefined ? (outcome.error ?? 'NOT CAUGHT') : `seed ${caught.seed}, ${caught.what.split('\n')[0]}`}`,
  )
  return outcome
}

/** Runs the unpatched product on the seeds that the mutants needed. Returns the failing seeds by climate. */
async function unpatched(directory: string, outcomes: readonly Outcome[]): Promise<ReadonlyMap<Climate, number[]>> {
  const outfile = join(directory, 'unpatched.mjs')
  await bundle(undefined, outfile)
  const needed = new Map<Climate, number>()
  for (const { mutant, caught } of outcomes) {
    if (caught === undefined) continue
    needed.set(mutant.climate, Math.max(needed.get(mutant.climate) ?? 0, caught.seed - from + 1))
  }
  const failed = new Map([...needed.keys()].map((climate): [Climate, number[]] => [climate, []]))
  const shares = [...needed].flatMap(([climate, total]) =>
    Array.from({ length: Math.ceil(total / shareSeeds) }, (_, i) => ({
      climate,
      first: from + i * shareSeeds,
      total: Math.min(shareSeeds, total - i * shareSeeds),
    })),
  )
  await inParallel(jobs, shares, ({ climate, first, total }) =>
    runSeeds(outfile, climate, first, total, [], ({ seed, violations }) => {
      if (violations?.length === 0) return
      failed.get(climate)?.push(seed)
      print(`the unpatched product fails seed ${seed} of ${climate}: ${violations?.join('; ') ?? 'the process died'}`)
    }),
  )
  for (const [climate, total] of needed) {
    print(
      `the unpatched product passes ${total - (failed.get(climate)?.length ?? 0)} of the same ${total} seeds of ${climate}`,
    )
  }
  return failed
}

/** Returns how many were caught on seeds that the unpatched product passes. */
function printTable(outcomes: readonly Outcome[], broken: ReadonlyMap<Climate, readonly number[]>): number {
  const rows = [...outcomes].sort((a, b) => mutants.indexOf(a.mutant) - mutants.indexOf(b.mutant))
  const width = Math.max(...rows.map((row) => row.mutant.name.length))
  let passed = 0
  print('')
  print(`${'mutant'.padEnd(width)}  climate         seeds  caught by`)
  for (const { mutant, caught, others, error } of rows) {
    const fair = caught !== undefined && broken.get(mutant.climate)?.some((seed) => seed <= caught.seed) === false
    if (fair) passed++
    const before = [...others].map(([what, times]) => `${what} ${times}x`).join(', ')
    const verdict =
      caught === undefined
        ? `NOT CAUGHT${error === undefined ? '' : `: ${error}`}`
        : `${caught.what.split(':')[0]}${fair ? '' : ' (but the unpatched product fails these seeds)'}`
    const needed = caught === undefined ? '-' : String(caught.seed - from + 1)
    const seen = before === '' ? '' : ` [seen before: ${before}]`
    print([mutant.name.padEnd(width), mutant.climate.padEnd(14), needed.padStart(5), verdict + seen].join('  '))
  }
  return passed
}

function count(map: Map<string, number>, key: string): void {
  map.set(key, (map.get(key) ?? 0) + 1)
}

function print(line: string): void {
  process.stdout.write(`${line}\n`)
}
