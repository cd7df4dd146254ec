/**
 * Picks a random capacity for the data structures of each test's state machines. A failing test prints its seed, and
 * `NITROSTATE_SEED=N` reproduces it.
 */
import { randomInt } from 'node:crypto'
import fc from 'fast-check'
import { beforeEach } from 'vitest'
import { capacities, capacityOf } from '../support/capacities.ts'

/** For property tests, which generate the capacity with their other inputs. */
export const anyCapacity: fc.Arbitrary<number | undefined> = fc.constantFrom(...capacities)

const seed = process.env['NITROSTATE_SEED'] ?? String(randomInt(2 ** 31))
let ofThisTest: number | undefined

beforeEach(({ task, onTestFailed }) => {
  const capacity = capacityOf(`${seed} ${task.name}`)
  ofThisTest = capacity
  onTestFailed(() => {
    process.stderr.write(`${task.name}: capacity ${capacity ?? 'real'}, drawn again by NITROSTATE_SEED=${seed}\n`)
  })
})

/** The capacity of the test that runs. */
export function capacityOfTest(): number | undefined {
  return ofThisTest
}
