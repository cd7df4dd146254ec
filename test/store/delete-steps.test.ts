/** Deleting a range that has more keys than one revision may change. */
import { afterEach, beforeEach, expect, test } from 'vitest'
import { NitroError } from '../../base/index.ts'
import type { Node } from '../../src/node/index.ts'
import { deleteInSteps } from '../../src/store/index.ts'
import { runInHarness } from '../cli/harness.ts'
import { World } from '../node/world.ts'

const range = { prefix: 'old/' }
const coded = { start: Buffer.from('old/'), end: Buffer.from('old0') }
let world: World
let node: Node

beforeEach(async () => {
  world = new World()
  node = await world.open('a', { limits: { transactionKeys: 4 } })
  await node.ready()
  for (const key of ['old', 'old0']) await node.store.put(key, 'stays')
  for (let at = 0; at < 10; at++) await node.store.put(`old/${at}`, 'goes')
})

afterEach(async () => {
  await node.close()
  world.stop()
})

const left = async () => (await node.store.range({ countOnly: true })).count
const lastKey = async (part, limit) => (await node.store.range({ ...part, limit })).entries.at(-1)?.key

test('by default nothing is deleted, and the error names the option', async () => {
  await expect(node.store.deleteRange(range)).rejects.toMatchObject({
    code: 'LimitExceeded',
    message: expect.stringContaining('atomic: false'),
  })
  await expect(node.store.deleteRange(range, { atomic: false, prev: true })).rejects.toThrow('prev needs')
  expect(await left()).toBe(12)
})

test('without atomicity exactly the range is deleted, and the revisions are counted', async () => {
  const revision = (await node.store.range()).revision + 3
  expect(await node.store.deleteRange(range, { atomic: false })).toEqual({ deleted: 10, revision, revisions: 3 })
  expect(await node.store.deleteRange(range, { atomic: false })).toEqual({ deleted: 0, revision, revisions: 0 })
  expect(await left()).toBe(2)
})

test('the command line says when a delete took several revisions', async () => {
  const run = (...args: string[]) => runInHarness(['del', '-o', 'value', ...args], { node, time: world.time })
  expect(await run('--prefix', 'old/')).toMatchObject({ out: '10\n', err: expect.stringContaining('3 revisions') })
  expect(await run('--all')).toMatchObject({ out: '2\n', err: '' })
})

test('a writer that adds a key to every step does not keep the delete from ending', async () => {
  let added = 0
  const { deleted } = await deleteInSteps(coded, {
    remove: (part) => node.store.deleteRange(part),
    async lastKey(part, limit) {
      const last = await lastKey(part, limit)
      expect(++added).toBeLessThan(20)
      await node.store.put(Buffer.concat([part.start, Uint8Array.of(20 - added)]), 'new')
      return last
    },
  })
  expect([deleted, await left()]).toEqual([10 + added, 2])
})

test('a failure after the first step does not claim that nothing was deleted', async () => {
  const deleting = deleteInSteps(coded, {
    lastKey,
    async remove(part) {
      if ((await left()) < 12) throw new NitroError('Unavailable', 'no leader', { executed: 'no' })
      return node.store.deleteRange(part)
    },
  })
  await expect(deleting).rejects.toMatchObject({ code: 'Unavailable', executed: 'maybe', details: { deleted: 4 } })
})
