/** Picks a capacity for the data structures of each test's state machines, from the seed of the tests and the test's name. */
import * as fc from 'fast-check'
import { TestRunner } from 'vitest'
import { capacities, capacityOf } from '../support/capacities.ts'
import { testSeed } from '../support/seed.ts'

/** For property tests, which generate the capacity with their other inputs. */
export const anyCapacity: fc.Arbitrary<number | undefined> = fc.constantFrom(...capacities)

/** The capacity of the test that runs. */
export function capacityOfTest(): number | undefined {
  const test = TestRunner.getCurrentTest()
  return test === undefined ? undefined : capacityOf(`${testSeed} ${test.name}`)
}
