import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { testSeed } from '../support/seed.ts'
import { play } from './play.ts'
import { sequence } from './steps.ts'
import { describeTarget, openTarget } from './targets.ts'

test.each(['embedded', 'remote'] as const)(
  'any sequence of requests is answered as the model says: %s',
  async (kind) => {
    const target = await openTarget(kind, testSeed)
    await fc.assert(
      fc.property(sequence, async (steps) => {
        expect(await play(target, steps), describeTarget(kind, testSeed)).toBeUndefined()
      }),
      { numRuns: 60 },
    )
  },
  120_000,
)
