/** The short form of `npm run sim:content`. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { root } from '../sources.ts'
import { mutants } from './content/mutants.ts'
import { ContentRun } from './content/run.ts'

test.each([0, 3])('the document equals a reference that never drops history: seed %i', async (seed) => {
  expect((await new ContentRun(seed).run()).failure).toBeUndefined()
})

test.each(mutants)('the patch fits once: $name', ({ file, find }) => {
  expect(readFileSync(join(root, file), 'utf8').split(find)).toHaveLength(2)
})
