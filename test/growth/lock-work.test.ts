/** Counts the work of contended locks while deleted entries and ended leases fill the history, and while it is compacted. */
import { expect, onTestFinished, test } from 'vitest'
import { EventLog } from '../../execution/keys/event-log.ts'
import { KeyTable } from '../../execution/keys/key-table.ts'
import { Records } from '../../execution/keys/records.ts'
import { World } from '../node/world.ts'

/** Counts the calls of all methods of these classes. Spies would keep the arguments of each call. */
function countCalls(...classes) {
  const counter = { calls: 0 }
  for (const { prototype } of classes) {
    for (const [name, { value }] of Object.entries(Object.getOwnPropertyDescriptors(prototype))) {
      if (name === 'constructor' || typeof value !== 'function') continue
      prototype[name] = function (...args) {
        counter.calls++
        return value.apply(this, args)
      }
      onTestFinished(() => void (prototype[name] = value))
    }
  }
  return counter
}

test('a lock takes hardly more work in an old cluster', async () => {
  const historyRevisions = 2_000
  const world = new World()
  world.usual = { ...world.usual, limits: { historyRevisions } }
  const [node] = await world.form('a')
  onTestFinished(() => node.close().then(() => world.stop()))
  const counter = countCalls(KeyTable, Records, EventLog)
  const work = []
  for (let round = 0; round < 10; round++) {
    const contend = async () => {
      const session = await node.session({ ttlMs: 60_000 })
      for (let count = 0; count < 50; count++) await (await node.sync.lock('lock', { session })).unlock()
      await session.close()
    }
    counter.calls = 0
    await Promise.all([contend(), contend(), contend()])
    await world.pass(1_000)
    work.push(counter.calls)
  }
  await expect(node.store.get('key', { revision: historyRevisions })).rejects.toMatchObject({ code: 'Compacted' })
  // Compaction adds a constant share, and a search takes a few more steps.
  expect(Math.max(...work)).toBeLessThan(2 * work[0])
})
