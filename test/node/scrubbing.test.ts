/** Scrubbing on whole members under virtual time. `test/sim/scrubbing.test.ts` has the harder cases. */
import { expect, test } from 'vitest'
import { latin1, utf8 } from '../../base/index.ts'
import { cluster } from '../simulator/cluster/cluster.ts'

test('a member finds a damaged value that nobody reads, and gets it back from its peers', async () => {
  const world = cluster(3, { seed: 1, scrubIntervalMs: 2_000 })
  world.startAll()
  expect(await world.until(() => world.converged() && world.watched.inForce.whole, 10_000)).toBe(true)
  const value = 'the value'.padEnd(2_000, '.')
  await world.answer(world.node('n1').store.put('key', value))
  await world.run(1_000)
  const name = world.names.find((one) => one !== world.leader())
  const { disk } = world.member(name)
  const filesWith = (text: string) =>
    [...disk.image()].flatMap(([path, bytes]) =>
      path.includes('/values-') && latin1(bytes).includes(text) ? [path] : [],
    )
  for (const path of filesWith('the value')) disk.overwrite(path, utf8('value.'), utf8('VALUE.'))
  expect(filesWith('the VALUE')).not.toEqual([])

  await world.run(6_000)

  expect([filesWith('the VALUE'), world.node(name).status().scrub.damage]).toEqual([[], ''])
  expect((await world.answer(world.node(name).store.get('key'))).text()).toBe(value)
})
