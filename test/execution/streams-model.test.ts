import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { Run, sizes, step } from './streams-run.ts'

test('streams answer as their model does, and are stored alike whenever they were flushed', async () => {
  const property = fc.property(sizes, fc.array(step, { maxLength: 60, size: 'max' }), async (streamSizes, steps) => {
    const run = new Run(streamSizes)
    for (const one of steps) await run.play(one)
    run.disk('restart')
    for (const name of ['n/a', 'n/b', 'n/c']) await run.expectRead(name, {}, await run.kept(name))
    run.twin.flush()
    expect(run.box.stored()).toEqual(run.twin.stored())
  })
  await fc.assert(property, { numRuns: Number(process.env['NITROSTATE_RUNS'] ?? 60) })
})
