import { expect, test } from 'vitest'
import { NitroError } from '../../../base/index.ts'
import { LineUp } from '../../../src/client/shared/line-up.ts'

test('a user with many requests does not keep another waiting', async () => {
  const line = new LineUp(1)
  let order = ''
  await Promise.all(Array.from('aaaaabc', (user) => line.run(user, async () => (order += user))))
  expect(order).toBe('aabcaaa')
})

test('at most 10,000 wait, and a timeout ends them all', async () => {
  const line = new LineUp(1)
  const first = line.run('a', () => Promise.reject(new NitroError('Timeout', 'no answer')))
  const all = [first, ...Array.from({ length: 10_001 }, () => line.run('a', async () => 'ran'))]
  const codes = await Promise.all(all.map((one) => one.catch(({ code }) => code)))
  expect([new Set(codes.slice(0, -1)), codes.at(-1)]).toEqual([new Set(['Timeout']), 'Overloaded'])
  expect(await line.run('a', async () => 'ran')).toBe('ran')
})
