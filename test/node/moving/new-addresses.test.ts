/** A cluster without `discover` comes back at other addresses. */
import { expect, test } from 'vitest'
import { MovingWorld } from './world.ts'

test('members that are given new peers record their addresses, and keep their data', async () => {
  await using world = new MovingWorld()
  await world.serve({ a: 'a', b: 'b', c: 'c' })
  await world.at.get('a').store.put('key', 'value')
  await world.halt()
  await world.serve({ a: 'x', b: 'y', c: 'z' })
  await world.expectTable('a=x b=y c=z')
  expect((await world.at.get('z').store.get('key'))?.text()).toBe('value')
})
