/**
 * The long form of the store's model test: `npm run model -- --runs 10000 [--seed N] [--only embedded]`. Half of the
 * sequences run on an embedded node and half on a client. Ends with `N passed, N failed`.
 */
import { inspect } from 'node:util'
import * as fc from 'fast-check'
import { play } from './play.ts'
import { sequence } from './steps.ts'
import { describeTarget, openTarget } from './targets.ts'
import type { TargetKind } from './targets.ts'
import { scriptArgs } from '../../bench/harness/usage.ts'

const { values } = scriptArgs('test/model/run.ts', {
  options: { runs: { type: 'string', default: '10000' }, seed: { type: 'string' }, only: { type: 'string' } },
})
const runs = Number(values.runs)
const seed = Number(values.seed ?? Date.now() % 0x7fff_ffff)
const kinds = (['embedded', 'remote'] as const).filter((kind) => values.only === undefined || values.only === kind)
/** A target is replaced now and then, so that no sequence depends on many before it. */
const playsOfTarget = 200
let passed = 0
let steps = 0

async function test(kind: TargetKind, count: number): Promise<void> {
  let targetSeed: number | string = seed
  let target = await openTarget(kind, targetSeed)
  let played = 0
  print(describeTarget(kind, targetSeed))
  const startedMs = Date.now()
  const report: fc.UniversalPlugin = () => ({
    onAllRunsComplete: (result) => void (passed += result.failed ? result.numRuns - 1 : result.numRuns),
  })
  await fc
    .assert(
      fc.property(sequence, async (drawn) => {
        if (played++ % playsOfTarget === playsOfTarget - 1) {
          targetSeed = `${seed}/${played}`
          target = await openTarget(kind, targetSeed)
        }
        steps += drawn.length
        const difference = await play(target, drawn)
        if (difference !== undefined) throw new Error(`${describeTarget(kind, targetSeed)}: ${difference}`)
        if (played % 500 === 0)
          print(`${kind}: ${played} of ${count} after ${Math.round((Date.now() - startedMs) / 1000)} s`)
      }),
      { numRuns: count, seed, plugins: [report] },
    )
    .catch((error: unknown) => {
      failed++
      print(`${kind}, seed ${seed}: ${inspect(error)}`)
    })
}

function print(line: string): void {
  process.stdout.write(`${line}\n`)
}

let failed = 0
for (const kind of kinds) await test(kind, Math.ceil(runs / kinds.length))
print(`${steps} steps, seed ${seed}`)
print(`${passed} passed, ${failed} failed`)
process.exitCode = failed === 0 ? 0 : 1
