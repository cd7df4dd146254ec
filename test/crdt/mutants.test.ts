/** The patches of the CRDT mutants still apply to the source. */
import { expect, test } from 'vitest'
import { readSource } from '../sources.ts'
import { mutants } from './mutants/mutants.ts'

test.each(mutants)('$name: the patch fits exactly once and changes something', ({ file, find, replace }) => {
  expect(readSource(file).text.split(find)).toHaveLength(2)
  expect(replace).not.toBe(find)
})
