/** The cache of what an app keeps for each table and stream. */
import { expect, test } from 'vitest'
import { NameCache } from '../../src/messages/name-cache.ts'

const cacheOfThree = () =>
  new NameCache(
    (name) => ({ name, isIdle: true }),
    ({ isIdle }) => isIdle,
    3,
  )
const namesIn = (cache) => [...cache.values()].map(({ name }) => name).join('')

test('a new name takes the place of the one that is unused for longest', () => {
  const cache = cacheOfThree()
  const first = cache.get('a')
  for (const name of 'bcadd') cache.get(name)
  expect(namesIn(cache)).toBe('cad')
  expect(cache.get('a')).toBe(first)
})

test('busy values stay beyond the capacity, until they are idle', () => {
  const cache = cacheOfThree()
  const busy = ['a', 'b', 'c', 'd', 'e'].map((name) => Object.assign(cache.get(name), { isIdle: false }))
  for (const value of busy) expect(cache.get(value.name)).toBe(value)
  for (const value of busy) value.isIdle = true
  cache.get('f')
  expect(namesIn(cache)).toBe('def')
})
