/**
 * Simulates members whose programs differ. Each seed runs on Raft and on BFT.
 *
 * ```
 * npm run sim:divergence -- [--runs 21] [--from SEED]
 * ```
 */
import { scriptArgs } from '../../../bench/harness/usage.ts'
import { differingPrograms } from './scenario.ts'

const { values } = scriptArgs('test/sim/divergence/main.ts', {
  options: { runs: { type: 'string', default: '21' }, from: { type: 'string', default: '0' } },
})
const from = Number(values.from)
const counts = { passed: 0, failed: 0 }
for (let seed = from; seed < from + Number(values.runs); seed++) {
  for (const consensus of ['raft', 'bft'] as const) {
    const violations = await differingPrograms(seed, consensus).catch((error: unknown) => [String(error)])
    counts[violations.length === 0 ? 'passed' : 'failed']++
    for (const what of violations) process.stdout.write(`seed ${seed} on ${consensus}: ${what}\n`)
  }
}
process.stdout.write(`${counts.passed} passed, ${counts.failed} failed\n`)
process.exitCode = counts.failed === 0 && counts.passed > 0 ? 0 : 1
