/**
 * While the clients of one BFT member write in quick succession, leadership keeps rotating and all members stay up to
 * date.
 */
import { afterEach, expect, test, vi } from 'vitest'
import type { Node } from '../../src/node/index.ts'
import { Batches } from '../../src/replica/simplex/batches.ts'
import { World } from './world.ts'

const names = ['a', 'b', 'c', 'd']

async function cluster() {
  const world = new World()
  world.usual = { consensus: 'bft' }
  const nodes = (await world.form(...names)) as [Node, Node, Node, Node]
  // By then all feature gates are active, and the log is idle.
  await world.pass(2_000)
  const puts = async (count: number): Promise<void> => {
    for (let at = 1; at <= count; at++) await nodes[0].store.put('k', `${at}`)
  }
  const close = async (): Promise<void> => {
    await Promise.all(nodes.map((node) => node.close()))
    world.stop()
  }
  return { world, nodes, puts, close }
}

afterEach(() => void vi.restoreAllMocks())

test('no block names the next leader', async () => {
  const { puts, close } = await cluster()
  const ordered = vi.spyOn(Batches.prototype, 'ordered')
  await puts(28)
  expect(new Set(ordered.mock.calls.map(([block]) => block.heir))).toEqual(new Set([undefined]))
  await close()
})

test('the others have the last write soon after, whichever view it was in', async () => {
  const { nodes, puts, world, close } = await cluster()
  for (let count = 9; count <= 15; count++) {
    await puts(count)
    await world.pass(30)
    const found = await Promise.all(nodes.map((node) => node.store.get('k', { consistency: 'committed' })))
    expect(found.map((entry) => entry?.text())).toEqual(names.map(() => `${count}`))
  }
  await close()
})

test('a linearizable read at another member is answered at once', async () => {
  const { nodes, puts, world, close } = await cluster()
  for (const [at, reader] of [...nodes.slice(1), ...nodes.slice(1)].entries()) {
    await puts(9 + at)
    const beforeMs = world.time.monotonicMs()
    expect((await reader.store.get('k'))?.text()).toBe(`${9 + at}`)
    expect(world.time.monotonicMs() - beforeMs).toBeLessThan(10)
  }
  await close()
})

test('a member that is cut off delays only its own turns', async () => {
  const { nodes, puts, world, close } = await cluster()
  const tookMs: number[] = []
  for (let count = 9; count <= 12; count++) {
    await puts(count)
    for (const name of ['a', 'b', 'd']) world.network.partition('c', name)
    const beforeMs = world.time.monotonicMs()
    await nodes[0].store.put('k', 'without c')
    tookMs.push(world.time.monotonicMs() - beforeMs)
    world.network.healAll()
    await world.pass(2_000)
  }
  // Where it is the leader, the view is given up, which takes longer.
  expect(tookMs.filter((ms) => ms < 20).length).toBeGreaterThanOrEqual(2)
  await close()
})
