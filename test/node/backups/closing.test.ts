/** What a single node with a continuous backup ships when it closes, under virtual time. */
import { expect, test } from 'vitest'
import { silentLogger } from '../../../base/index.ts'
import { ArchiveWorld } from './archive-world.ts'

test('a node ships every write that it acknowledges while it closes, without a new full backup', async () => {
  await using world = new ArchiveWorld()
  const node = await world.start('a', { continuousMs: 60_000 })
  world.beforeShipping = () => world.pass(300)
  let revision = 0
  const write = async () => {
    for (;;) {
      revision = (await node.store.put('k', 'v')).revision
      await world.pass(3)
    }
  }
  const writing = write().catch((error) => error)
  await world.pass(20)
  await node.close()
  expect(await writing).toMatchObject({ code: 'Closed' })
  expect(revision).toBeGreaterThan(0)
  expect((await world.merge()).revision).toBeGreaterThanOrEqual(revision)
  expect(await world.list()).toHaveLength(1)
})

test('a node whose chain has ended in an outage makes a full backup when it closes', async () => {
  await using world = new ArchiveWorld(100)
  const node = await world.start('a', {}, { tickMs: 200 })
  world.beforeShipping = () => Promise.reject(new Error('down'))
  const { revision } = await node.store.put('k', 'v')
  await world.until(() => node.status().backup.failure !== undefined)
  world.beforeShipping = async () => undefined
  await node.close()
  expect((await world.merge()).revision).toBeGreaterThanOrEqual(revision)
})

test('a node that cannot reach the archive says how much is missing', async () => {
  await using world = new ArchiveWorld()
  const errors = []
  const logger = { ...silentLogger, error: (fields, message) => errors.push({ ...fields, message }) }
  const node = await world.start('a', {}, { logger })
  world.beforeShipping = () => Promise.reject(new Error('down'))
  for (let count = 0; count < 10; count++) await node.store.put('k', 'v')
  await node.close()
  expect(errors.at(-1).message).toContain('the archive lacks the last writes')
  expect(errors.at(-1).missingRevisions).toSatisfy((count) => count >= 10 && count < 15)
})

test('a further close without a transfer ends the wait for an archive that does not answer', async () => {
  await using world = new ArchiveWorld()
  const node = await world.start('a', {})
  world.beforeShipping = () => new Promise(() => {})
  await node.store.put('k', 'v')
  let isClosed = false
  void node.close().then(() => (isClosed = true))
  await world.pass(7_000)
  expect(isClosed).toBe(false)
  void node.close({ transfer: false })
  await world.pass(2_500)
  expect(isClosed).toBe(true)
})
