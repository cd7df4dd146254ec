/** The short form of `npm run sim:content`. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { root } from '../sources.ts'
import { mutants } from './content/mutants.ts'
import { ContentRun } from './content/run.ts'

// In 597 a device hears of a rival of substitutes that it does not know to be committed.
// In 679174630 two processes have stored rival substitutes, and one of them an edit that builds on its own.
// In 679174621 one of two such journals also has committed changes that the record lacks.
// In 679173776 a journal can be read only if some updates of the other journals are left out.
test.each([0, 3, 597, 679174630, 679174621, 679173776])(
  'the document equals a reference that never drops history: seed %i',
  async (seed) => {
    expect((await new ContentRun(seed).run()).failure).toBeUndefined()
  },
)

test.each(mutants)('the patch fits once: $name', ({ file, find }) => {
  expect(readFileSync(join(root, file), 'utf8').split(find)).toHaveLength(2)
})
