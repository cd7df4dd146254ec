/**
 * `npm run sim:content -- [--runs <n>] [--from <seed>] [--bail] [--trace]`: compares documents that devices have edited under
 * faults with a reference that never drops history. `--trace` prints the changes of each device after each step.
 * Ends with `N passed, N failed`.
 */
import { scriptArgs } from '../../../bench/harness/usage.ts'
import { ContentRun } from './run.ts'

const { values } = scriptArgs('test/documents/content/main.ts', {
  options: {
    runs: { type: 'string', default: '1000' },
    from: { type: 'string', default: '0' },
    bail: { type: 'boolean', default: false },
    trace: { type: 'boolean', default: false },
  },
})
const print = (line: string): void => void process.stdout.write(`${line}\n`)
const total = {
  passed: 0,
  failed: 0,
  changes: 0,
  leftOut: 0,
  lostWithDevice: 0,
  rebases: 0,
  swapped: 0,
  moved: 0,
  exempt: 0,
}
const seeds = Array.from({ length: Number(values.runs) }, (_none, at) => Number(values.from) + at)
for (const seed of seeds) {
  const { failure, ...counts } = await new ContentRun(seed, values.trace ? print : undefined)
    .run()
    .catch((error: Error) => ({ failure: error.stack }))
  for (const [name, count] of Object.entries(counts)) total[name] += count
  total[failure === undefined ? 'passed' : 'failed']++
  if (counts['swapped'] > 0) print(`note  seed ${seed}: insertions have changed places`)
  if (counts['moved'] > 0) print(`note  seed ${seed}: elements of the movable list have changed places`)
  if (failure === undefined && counts['swapped'] + counts['moved'] > 0) total.exempt++
  if (failure === undefined) continue
  print(`FAIL  seed ${seed}: ${failure}`)
  if (values.bail) break
}
print(`${total.changes} changes, ${total.rebases} requests with rebased changes`)
print(
  `${total.lostWithDevice} changes were lost with their device, and ${total.leftOut - total.lostWithDevice} were left out and reported`,
)
print(`${total.swapped} texts and ${total.moved} movable lists are in another order than the reference`)
print(
  `${total.passed - total.exempt} runs equal the reference, and ${total.exempt} pass only by the exemption for changes that crossed a rebase`,
)
print(`${total.passed} passed, ${total.failed} failed`)
if (total.failed > 0 || total.passed === 0) process.exitCode = 1
