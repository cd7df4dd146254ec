/** A member gives the room of deleted data back, and gets out of a short or full disk without help. */
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import type { Node } from '../../src/node/index.ts'
import { World } from './world.ts'

const value = new Uint8Array(30_000).fill(7)
let world: World
let node: Node

const disk = () => world.disk('a')
const level = () => node.replica.dataDirectory.space.level
const valueFileBytes = () =>
  [...disk().image()].reduce((sum, [path, { length }]) => sum + (path.includes('/values-') ? length : 0), 0)

async function start(capacityBytes: number): Promise<void> {
  disk().capacityBytes = capacityBytes
  node = await world.open('a')
  await node.ready()
}

/** Returns how many keys were written. */
async function fillUntilShort(): Promise<number> {
  let count = 0
  for (; level() === 'ok'; await world.pass(20)) await node.store.put(`k${count++}`, value)
  return count
}

async function deleteAndCompact(from: number, to: number, step = 1): Promise<void> {
  for (let at = from; at < to; at += step) await node.store.delete(`k${at}`)
  const { machine } = node.replica.group
  if (machine.compactRevision < machine.revision) await node.store.compact(machine.revision)
}

describe.each(['raft', 'bft'] as const)('on %s', (consensus) => {
  beforeEach(() => {
    world = new World()
    world.usual = { consensus }
  })

  afterEach(async () => {
    await node.close()
    world.stop()
  })

  test('an idle member frees compacted history, but not while a snapshot may read it, and then writes no more', async () => {
    await start(Infinity)
    for (let at = 0; at < 20; at++) await node.store.put('k', new Uint8Array(300_000))
    await world.pass(1_000)
    const { view } = await node.replica.group.flusher.snapshot()
    await deleteAndCompact(0, 0)
    await world.pass(1_000)
    expect(valueFileBytes()).toBeGreaterThan(6e6)
    await view.close()
    await world.pass(2_000)
    expect(valueFileBytes()).toBeLessThan(1e6)
    const write = vi.spyOn(node.replica.group.data.state, 'write')
    await world.pass(1_000)
    expect(write).not.toHaveBeenCalled()
  })

  test.each([
    ['the newest fifth of the keys', (count) => deleteAndCompact(Math.floor(0.8 * count), count)],
    ['every fifth key', (count) => deleteAndCompact(1, count, 5)],
  ])('deleting %s ends a shortage, and the rest is there after a restart', async (_, remove) => {
    await start(10e6)
    const count = await fillUntilShort()
    expect(count * value.length).toBeGreaterThan(4.5e6)
    await remove(count)
    await world.pass(5_000)
    expect(level()).toBe('ok')
    expect(valueFileBytes()).toBeLessThan(0.86 * count * value.length)
    await node.close()
    await start(10e6)
    expect((await node.store.get('k0')).value).toEqual(value)
  })

  test('a backup whose reader has stalled fails once the disk is short, and the room comes back', async () => {
    await start(10e6)
    const chunks = node.admin.snapshot()[Symbol.asyncIterator]()
    await chunks.next()
    await world.pass(61_000)
    expect(node.replica.group.data.state.kv.hasViews).toBe(true)
    await deleteAndCompact(0, await fillUntilShort())
    await world.pass(5_000)
    disk().capacityBytes -= node.replica.dataDirectory.space.spareBytes + 500_000
    await world.pass(65_000)
    expect(level()).toBe('ok')
    expect(valueFileBytes()).toBeLessThan(1e6)
    await expect(chunks.next()).rejects.toMatchObject({ code: 'Unavailable' })
  })

  test.each(['running', 'stopped'])(
    'a member that was %s when another program filled the disk deletes and compacts',
    async (was) => {
      // The files get the sizes of a large disk, as in a directory of an earlier release.
      await start(Infinity)
      for (let at = 0; at < 250; at++) await node.store.put(`k${at}`, value)
      disk().capacityBytes = 30e6
      await world.pass(2_000)
      if (was === 'stopped') await node.close()
      disk().foreignBytes = 30e6 - disk().usedBytes
      if (was === 'stopped') await start(30e6)
      await deleteAndCompact(150, 250)
      await world.pass(5_000)
      expect([node.replica.ended, level() === 'full']).toEqual([false, false])
      expect(valueFileBytes()).toBeLessThan(5.6e6)
    },
  )
})
