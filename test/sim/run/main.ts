/**
 * The simulator at the command line.
 *
 * ```
 * npm run sim -- --seed N [--trace] [--log] [--minimize] [--only 3,7] [--climate NAME] [--knobs JSON] [--draws] [--modules]
 * npm run sim -- --runs N [--jobs 2] [--from SEED] [--out FILE] [--minutes M] [--found] [--older] [--climate NAME] [--consensus bft]
 * ```
 * The first replays one run with a timeline. The second runs fresh seeds, with `--found` after those that once found a bug,
 * prints what they reached, and ends with `N passed, N failed`; with a file it can be broken off and goes on where it was.
 * A climate dwells on one kind of trouble, as for mutants (`../mutants/climates.ts`). With `--draws` every seed draws,
 * and with `--modules` every seed deploys and calls modules. With `--mesh` every seed runs a mesh, and no cluster.
 */
import type { Knobs } from '../../../src/testing/index.ts'
import { climates } from '../mutants/climates.ts'
import { foundBugs } from '../regressions/seeds.ts'
import { many } from './many.ts'
import { olderRelease } from './older.ts'
import { replay } from './replay.ts'
import { work } from './worker.ts'
import type { SeedOptions } from './worker.ts'
import { scriptArgs } from '../../../bench/harness/usage.ts'

const { values } = scriptArgs('test/sim/run/main.ts', {
  options: {
    seed: { type: 'string' },
    trace: { type: 'boolean', default: false },
    log: { type: 'boolean', default: false },
    minimize: { type: 'boolean', default: false },
    only: { type: 'string' },
    knobs: { type: 'string' },
    climate: { type: 'string' },
    consensus: { type: 'string', default: 'raft' },
    runs: { type: 'string' },
    minutes: { type: 'string' },
    jobs: { type: 'string', default: '1' },
    from: { type: 'string' },
    out: { type: 'string' },
    found: { type: 'boolean', default: false },
    older: { type: 'boolean', default: false },
    draws: { type: 'boolean', default: false },
    modules: { type: 'boolean', default: false },
    mesh: { type: 'boolean', default: false },
    worker: { type: 'boolean', default: false },
  },
})

const number = (text: string | undefined): number | undefined => {
  if (text === undefined) return undefined
  const value = Number(text)
  if (!Number.isFinite(value) || value < 0) throw new Error(`${text} is not a number`)
  return value
}

function climateOf(name: string | undefined): Partial<Knobs> {
  const known: Readonly<Record<string, Partial<Knobs>>> = climates
  const climate = name === undefined ? {} : known[name]
  if (climate === undefined) throw new Error(`there is no climate ${name}; there are ${Object.keys(known).join(', ')}`)
  return climate
}

const cluster: SeedOptions = {
  ...(values.older ? { older: await olderRelease() } : {}),
  ...(values.only === undefined ? {} : { only: new Set(values.only.split(',').map(Number)) }),
  knobs: {
    ...(values.consensus === 'bft' ? { consensus: 'bft' as const } : {}),
    ...climateOf(values.climate),
    ...(values.draws ? { drawers: 2, sessions: 10_000 } : {}),
    ...(values.modules ? { moduleCallers: 2, sessions: 10_000 } : {}),
    ...(JSON.parse(values.knobs ?? '{}') as Partial<Knobs>),
  },
}
const isPlain = !values.older && Object.keys(cluster.knobs ?? {}).length === 0
const options: SeedOptions = values.mesh ? { meshes: 'only' } : isPlain ? { ...cluster, meshes: 'some' } : cluster
const seed = number(values.seed)
if (values.worker) {
  work(options)
} else if (seed !== undefined && values.mesh) {
  process.exitCode = await many({
    runs: 1,
    minutes: undefined,
    jobs: 1,
    from: seed,
    out: undefined,
    known: [],
    options,
  })
} else if (seed !== undefined) {
  process.exitCode = await replay(seed, cluster, values)
} else if (values.runs !== undefined || values.minutes !== undefined) {
  process.exitCode = await many({
    runs: number(values.runs),
    minutes: number(values.minutes),
    jobs: number(values.jobs) ?? 1,
    from: number(values.from),
    out: values.out,
    known: values.found ? foundBugs.map((bug) => bug.seed) : [],
    options,
  })
} else {
  process.stderr.write('give --seed N to replay a run, or --runs N or --minutes M for fresh ones\n')
  process.exitCode = 2
}
