import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { Registrations } from '../../src/sync/registrations.ts'
import { testSeed } from '../support/seed.ts'

test('registrations behave as a set does, whatever is added, removed twice or cleared', async () => {
  const steps = fc.array(fc.oneof(fc.constantFrom('add', 'add', 'add', 'clear'), fc.nat(7)), { size: 'medium' })
  const property = fc.property(steps, (list) => {
    const [registrations, set] = [new Registrations<number>(), new Set<number>()]
    const removers: (() => boolean)[] = []
    for (const step of list) {
      if (step === 'add') {
        set.add(removers.length)
        removers.push(registrations.add(removers.length))
      } else if (step === 'clear') {
        for (const one of [registrations, set]) one.clear()
      } else if (removers.length > step) {
        const value = removers.length - 1 - step
        expect(removers[value]()).toBe(set.delete(value))
      }
      expect([registrations.values(), registrations.isEmpty]).toEqual([[...set], set.size === 0])
    }
  })
  await fc.assert(property, { seed: testSeed, numRuns: 30 })
})
