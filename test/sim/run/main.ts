/**
 * The simulator at the command line.
 *
 * ```
 * npm run sim -- --seed N [--trace] [--log] [--minimize] [--only 3,7] [--climate NAME] [--knobs JSON] [--draws] [--modules]
 * npm run sim -- --runs N [--jobs 2] [--from SEED] [--out FILE] [--minutes M] [--older] [--climate NAME] [--consensus bft]
 * ```
 * The first replays one run with a timeline. The second runs fresh seeds, prints what they reached and which exemptions
 * they used, and ends with `N passed, N failed`; with `--out` it can be interrupted and resumed.
 * A climate is a preset of knobs for one kind of fault (`../mutants/climates.ts`). With `--draws` every seed draws,
 * and with `--modules` every seed deploys and calls modules. With `--mesh` every seed runs a mesh, and no cluster.
 * With `--receipts` every seed runs verifying clients on BFT, against members that lie to them (`../receipts`).
 *
 * With `--older`, members change between the previous release, whose package is in NITROSTATE_RELEASES, and this build.
 */
import type { Knobs } from '../../simulator/knobs.ts'
import { packedPrevious } from '../../compat/builds.ts'
import { climates } from '../mutants/climates.ts'
import { receiptsClimate } from '../receipts/knobs.ts'
import { many } from './many.ts'
import { olderRelease } from './older.ts'
import { replay } from './replay.ts'
import { work } from './worker.ts'
import type { SeedOptions } from './worker.ts'
import { consensusOf, scriptArgs } from '../../../bench/harness/usage.ts'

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
    older: { type: 'boolean', default: false },
    draws: { type: 'boolean', default: false },
    modules: { type: 'boolean', default: false },
    mesh: { type: 'boolean', default: false },
    receipts: { type: 'boolean', default: false },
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
  const climate = name === undefined ? {} : values.receipts ? receiptsClimate(name) : known[name]
  if (climate === undefined) throw new Error(`there is no climate ${name}; there are ${Object.keys(known).join(', ')}`)
  return climate
}

const only = values.only === undefined ? {} : { only: new Set(values.only.split(',').map(Number)) }
const knobs: Partial<Knobs> = {
  ...(consensusOf(values.consensus) === 'bft' ? { consensus: 'bft' as const } : {}),
  ...climateOf(values.climate),
  ...(values.draws ? { drawers: 2, sessions: 10_000 } : {}),
  ...(values.modules ? { moduleCallers: 2, sessions: 10_000 } : {}),
  ...(JSON.parse(values.knobs ?? '{}') as Partial<Knobs>),
}

/** Does what the command line asks for, and resolves with the exit code. */
async function run(cluster: SeedOptions): Promise<number> {
  const isPlain = cluster.older === undefined && Object.keys(knobs).length === 0
  const usual: SeedOptions = values.mesh ? { meshes: 'only' } : isPlain ? { ...cluster, meshes: 'some' } : cluster
  const options = values.receipts ? { ...cluster, receipts: true } : usual
  const seed = number(values.seed)
  if (values.worker) {
    work(options)
    return 0
  }
  if (seed !== undefined && values.mesh) {
    return many({ runs: 1, minutes: undefined, jobs: 1, from: seed, out: undefined, options })
  }
  if (seed !== undefined) return replay(seed, cluster, values)
  if (values.runs === undefined && values.minutes === undefined) {
    process.stderr.write('give --seed N to replay a run, or --runs N or --minutes M for fresh ones\n')
    return 2
  }
  return many({
    runs: number(values.runs),
    minutes: number(values.minutes),
    jobs: number(values.jobs) ?? 1,
    from: number(values.from),
    out: values.out,
    options,
  })
}

const beside = values.older ? { older: await olderRelease(packedPrevious()) } : {}
process.exitCode = await run({ ...only, knobs, ...beside })
