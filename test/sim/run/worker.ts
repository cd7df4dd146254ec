/** Runs simulation seeds one after the other, in the main process of `npm run sim` or in one of its child processes. */
import { simulate } from '../../simulator/simulation.ts'
import type { CoverageList } from '../../simulator/coverage-table/coverage.ts'
import type { SimulationOptions } from '../../simulator/simulation.ts'
import { hasMesh, simulateMesh } from '../mesh/runs.ts'
import type { MeshFacts } from '../mesh/runs.ts'
import { simulateReceipts } from '../receipts/run.ts'
import type { Older } from './older.ts'

/** What a seed runs. */
export interface SeedOptions extends SimulationOptions {
  readonly older?: Older
  /**
   * `some`: some seeds also simulate a mesh. `only`: every seed simulates a mesh and no cluster. Default: no meshes.
   */
  readonly meshes?: 'some' | 'only'
  /** Whether every seed runs verifying clients against liars, in place of the usual workloads. */
  readonly receipts?: boolean
}

/** The stored summary of a run. */
export interface SeedResult {
  readonly seed: number
  readonly violations: readonly string[]
  /** The hash of the run's trace; empty if the run did not finish. */
  readonly hash: string
  readonly virtualMs: number
  readonly operations: number
  readonly answers: number
  readonly cpuMs: number
  readonly coverage: CoverageList
  readonly mesh?: MeshFacts
}

/** One seed in this many is run twice, and both traces must be equal. */
const twiceEvery = 50
const violationsKept = 10

/** Runs one seed. */
export async function runSeed(seed: number, { meshes, ...options }: SeedOptions = {}): Promise<SeedResult> {
  if (meshes === 'only') return runMesh(seed)
  const result = await runCluster(seed, options)
  if (meshes === undefined || !hasMesh(seed)) return result
  const { mesh, violations, cpuMs, coverage } = await runMesh(seed)
  const all = [...result.violations, ...violations.map((what) => `${what} (replay with --mesh)`)]
  return {
    ...result,
    mesh,
    violations: all,
    cpuMs: result.cpuMs + cpuMs,
    coverage: { ...result.coverage, ...coverage },
  }
}

async function runMesh(seed: number): Promise<Required<SeedResult>> {
  const before = process.cpuUsage()
  const run = await simulateMesh(seed)
  const { user, system } = process.cpuUsage(before)
  return { ...run, seed, operations: 0, answers: 0, cpuMs: (user + system) / 1000 }
}

async function runCluster(seed: number, { receipts, ...options }: SeedOptions): Promise<SeedResult> {
  const before = process.cpuUsage()
  const play = receipts === true ? simulateReceipts : simulate
  const run = await play(seed, options)
  const violations = run.violations.slice(0, violationsKept)
  if (seed % twiceEvery === 0 && (await play(seed, options)).trace.hash !== run.trace.hash) {
    violations.push('run: the same seed gave another run')
  }
  const { user, system } = process.cpuUsage(before)
  const { virtualMs = 0, operations = 0, answers = 0 } = run.facts
  const { hash } = run.trace
  return {
    seed,
    violations,
    hash,
    virtualMs,
    operations,
    answers,
    cpuMs: (user + system) / 1000,
    coverage: run.coverage,
  }
}

/** Receives seeds from the parent process, one at a time, and sends back their results. */
export function work(options: SeedOptions): void {
  // Stack traces are expensive, and are needed only when a seed is replayed.
  Error.stackTraceLimit = 0
  process.on('message', (seed: number) => {
    void runSeed(seed, options).then((result) => process.send?.(result))
  })
  process.on('disconnect', () => process.exit())
}
