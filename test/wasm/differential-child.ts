/**
 * Child process of `differential.ts`: runs the random WebAssembly modules of a range of seeds, and prints one line for
 * each.
 */
import { observed } from './observe.ts'

const [first = 0, count = 0] = process.argv.slice(2).map(Number)
for (let seed = first; seed < first + count; seed++) {
  try {
    process.stdout.write(`${JSON.stringify(observed(seed))}\n`)
  } catch (error) {
    process.stdout.write(`FAIL seed ${seed}: ${String(error).replaceAll('\n', ' ')}\n`)
  }
}
