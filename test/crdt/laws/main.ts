/**
 * `npm run laws -- [--runs <n>] [--seed <n>] [--only <text>] [--bail]`: checks every CRDT law (property test) with n
 * random runs, and ends with `N passed, N failed`. A law also fails if its histories had too little concurrency.
 *
 * `npm run laws -- --openings <n> [--seed <n>]`: opens one document n times, and fails if it outgrows its limits.
 */
import { systemClock, systemRandom } from '../../../base/index.ts'
import { laws } from './all.ts'
import { tryLaw } from './law.ts'
import { openAgainAndAgain } from './openings.ts'
import { documents } from '../../../bench/budgets/limits.ts'
import { record } from '../../../bench/harness/budget.ts'
import { scriptArgs } from '../../../bench/harness/usage.ts'

const { values } = scriptArgs('test/crdt/laws/main.ts', {
  options: {
    runs: { type: 'string', default: '1000' },
    seed: { type: 'string', default: String(systemRandom.u32() >>> 1) },
    only: { type: 'string', default: '' },
    openings: { type: 'string' },
    bail: { type: 'boolean', default: false },
  },
})
const runs = Number(values.runs)
const seed = Number(values.seed)
const chosen = laws.filter(({ id, type, says }) => `${id.padEnd(4)} ${type}: ${says}`.includes(values.only))
if (!Number.isSafeInteger(runs) || runs < 1 || !Number.isSafeInteger(seed) || chosen.length === 0) {
  process.stderr.write('usage: npm run laws -- [--runs <n>] [--seed <n>] [--only <text>] [--bail]\n')
  process.exit(2)
}

if (values.openings !== undefined) {
  const started = systemClock.monotonicMs()
  const { most, raised, settled, failures } = openAgainAndAgain(Number(values.openings), seed)
  const took = ((systemClock.monotonicMs() - started) / 1000).toFixed(1)
  process.stdout.write(
    `${values.openings} openings in ${took} s, seed ${seed}: ${most} bytes at most, the floor rose ${raised} times, ` +
      `${settled} bytes are left when all is forgotten\n`,
  )
  record(documents.openings, [Number(took)])
  for (const failure of failures) process.stdout.write(`FAIL ${failure}\n`)
  process.exit(failures.length > 0 ? 1 : 0)
}

process.stdout.write(`${chosen.length} laws, ${runs} runs each, seed ${seed}\n`)
let failed = 0
let passed = 0
for (const law of chosen) {
  const started = systemClock.monotonicMs()
  const { failure, concurrentPairs, floor } = await tryLaw(law, runs, seed)
  const took = ((systemClock.monotonicMs() - started) / 1000).toFixed(1).padStart(6)
  const reached = law.concurrentPerRun === 0 ? '' : ` (${concurrentPairs} concurrent pairs, at least ${floor})`
  process.stdout.write(
    `${failure === undefined ? 'pass' : 'FAIL'} ${took} s  ${law.id.padEnd(4)} ${law.type}: ${law.says}${reached}\n`,
  )
  if (failure === undefined) passed++
  else {
    failed++
    process.stdout.write(`${failure.replaceAll(/^/gm, '    ')}\n`)
    if (values.bail) break
  }
}
process.stdout.write(`${passed} passed, ${failed} failed\n`)
if (failed > 0) process.exitCode = 1
