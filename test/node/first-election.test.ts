/** A new cluster holds its first election without waiting for an election timeout. */
import { afterEach, expect, test } from 'vitest'
import { defaultTiming } from '../../src/replica/index.ts'
import { World } from './world.ts'

let world: World

afterEach(() => world.stop())

test.each([2, 3, 5])('%i founders are ready before an election timeout is over, after one election', async (count) => {
  world = new World()
  world.usual = { consensus: 'raft' }
  const nodes = await world.form(...['a', 'b', 'c', 'd', 'e'].slice(0, count))
  expect(world.time.monotonicMs()).toBeLessThan(defaultTiming.electionTicks * defaultTiming.tickMs)
  await world.pass(2_000)
  expect(nodes.map((node) => node.status().term)).toEqual(nodes.map(() => 2))
  await Promise.all(nodes.map((node) => node.close({ transfer: false })))
})
