/** Runs one seed after the other, in this process or as a child of the one that counts. */
import { simulate } from '../../../src/testing/index.ts'
import type { CoverageList, SimulationOptions } from '../../../src/testing/index.ts'
import { hasMesh, simulateMesh } from '../mesh/runs.ts'
import type { MeshFacts } from '../mesh/runs.ts'
import type { Older } from './older.ts'

/** What a seed runs. */
export interface SeedOptions extends SimulationOptions {
  readonly older?: Older
  /** Whether some seeds also have a mesh, or all have nothing else. Default: none has one. */
  readonly meshes?: 'some' | 'only'
}

/** What is kept of a run. */
export interface SeedResult {
  readonly seed: number
  readonly violations: readonly string[]
  /** Of all events of the run; empty if it came to no end. */
  readonly hash: string
  readonly virtualMs: number
  readonly operations: number
  readonly answers: number
  readonly cpuMs: number
  readonly coverage: CoverageList
  readonly mesh?: MeshFacts
}

/** One seed in so many is run twice, and must be the same run. */
const twiceEvery = 50
const violationsKept = 10

/** Runs one seed. */
export async function runSeed(seed: number, { meshes, ...options }: SeedOptions = {}): Promise<SeedResult> {
  if (meshes === 'only') return runMesh(seed)
  const result = await runCluster(seed, options)
  if (meshes === undefined || !hasMesh(seed)) return result
  const { mesh, violations, cpuMs } = await runMesh(seed)
  const all = [...result.violations, ...violations.map((what) => `${what} (replay with --mesh)`)]
  return { ...result, mesh, violations: all, cpuMs: result.cpuMs + cpuMs }
}

async function runMesh(seed: number): Promise<Required<SeedResult>> {
  const before = process.cpuUsage()
  const run = await simulateMesh(seed)
  const { user, system } = process.cpuUsage(before)
  return { ...run, seed, operations: 0, answers: 0, cpuMs: (user + system) / 1000, coverage: {} }
}

async function runCluster(seed: number, options: SimulationOptions): Promise<SeedResult> {
  const before = process.cpuUsage()
  const run = await simulate(seed, options)
  const violations = run.violations.slice(0, violationsKept)
  if (seed % twiceEvery === 0 && (await simulate(seed, options)).trace.hash !== run.trace.hash) {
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

/** Takes seeds from the parent process, one at a time, and sends back what they came to. */
export function work(options: SeedOptions): void {
  // Traces of stacks cost much and are only wanted when a seed is replayed.
  Error.stackTraceLimit = 0
  process.on('message', (seed: number) => {
    void runSeed(seed, options).then((result) => process.send?.(result))
  })
  process.on('disconnect', () => process.exit())
}
