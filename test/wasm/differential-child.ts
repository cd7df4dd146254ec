/** Prints what the modules of so many seeds do, a line for each. `differential.ts` starts it. */
import { observed } from './observe.ts'

const [first = 0, count = 0] = process.argv.slice(2).map(Number)
for (let seed = first; seed < first + count; seed++) {
  try {
    process.stdout.write(`${JSON.stringify(observed(seed))}\n`)
  } catch (error) {
    process.stdout.write(`FAIL seed ${seed}: ${String(error).replaceAll('\n', ' ')}\n`)
  }
}
