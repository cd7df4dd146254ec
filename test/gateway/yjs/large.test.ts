/** Yjs documents that are large, near their limit, or keep their deleted content. */
import type { Worker } from 'node:worker_threads'
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import * as Y from 'yjs'
import { startThread } from '../../../src/cli/gateway/yjs.ts'
import { Content } from '../../../src/platform/gateway/yjs/content.ts'
import { YjsWorld } from './world.ts'

const world = new YjsWorld()
beforeEach(() => world.open())
afterEach(() => world.close())

const mebibyte = 1 << 20
const inThisThread = { smallBytesMax: Infinity }

/** A gateway for which documents above 100 bytes are large, and the threads that it has started. */
async function gatewayWithThreads() {
  const threads: Worker[] = []
  const gateway = await world.gateway({
    limits: { smallBytesMax: 100 },
    startThread: () => threads[threads.push(startThread()) - 1],
  })
  return { gateway, threads }
}

test('a document that grows moves to a thread, is folded in another, and both end with their work', async () => {
  const { gateway, threads } = await gatewayWithThreads()
  const [ann, ben] = [await world.page(gateway, 'a'), await world.page(gateway, 'a')]
  ann.type('small')
  await world.until(() => ben.text === 'small')
  expect(threads).toEqual([])
  const reviewedHere = vi.spyOn(Content.prototype, 'review')
  onTestFinished(() => reviewedHere.mockRestore())

  ann.type('x'.repeat(200))
  await world.until(() => ben.text === ann.text)
  const late = await world.page(gateway, 'a')
  expect([late.text, reviewedHere.mock.calls.length]).toEqual([ann.text, 0])

  for (const { provider } of [ann, ben, late]) provider.disconnect()
  const log = await world.node.store.updates('a')
  await world.until(async () => (await log.read()).updates.length === 0)
  await world.until(() => threads.every(({ threadId }) => threadId === -1))
  expect([threads.length, await world.logged('a')]).toEqual([2, ann.text])
})

test('when a thread dies, the editors of its document reconnect and lose nothing, and others stay', async () => {
  const { gateway, threads } = await gatewayWithThreads()
  const [ann, other] = [await world.page(gateway, 'a'), await world.page(gateway, 'b')]
  ann.type('x'.repeat(200))
  await world.until(async () => (await world.logged('a')) === ann.text)
  await threads[0].terminate()
  expect(await ann.closed).toBe(1013)
  ann.type('!')
  ann.provider.connect()
  await world.until(async () => (await world.logged('a')) === ann.text)
  expect(other.provider.wsconnected).toBe(true)
})

test('a value of several MiB reaches an editor of another gateway, and its author types on', async () => {
  const gateways = [await world.gateway({ limits: inThisThread }), await world.gateway({ limits: inThisThread })]
  const [ann, ben] = [await world.page(gateways[0], 'a'), await world.page(gateways[1], 'a')]
  ann.doc.getMap().set('image', new Uint8Array(5 * mebibyte))
  ann.type('after')
  await world.until(() => ben.text === 'after' || ann.denials.length > 0)
  expect([ann.denials, ben.doc.getMap<Uint8Array>().get('image')?.length]).toEqual([[], 5 * mebibyte])
})

test('a refused edit is saved once other content is deleted, or the limit is raised', async () => {
  await world.limitDocuments(mebibyte)
  const ann = await world.page(await world.gateway({ limits: inThisThread }), 'a')
  ann.type('a'.repeat(700_000))
  await world.until(async () => (await world.logged('a')) === ann.text)
  ann.type('b'.repeat(700_000))
  await world.until(() => ann.denials.length === 1)
  ann.body.delete(0, 700_000)
  await world.until(async () => (world.tick(), (await world.logged('a')) === ann.text))
  ann.type('c'.repeat(700_000))
  await world.until(() => ann.denials.length === 2)
  await world.limitDocuments(2 * mebibyte)
  ann.type('!')
  await world.until(async () => (world.tick(), (await world.logged('a')) === ann.text))
  expect(ann.denials.length).toBe(2)
})

test.each([
  ['a small', inThisThread],
  ['a large', { smallBytesMax: 1 }],
])('without garbage collection, %s document still has its old versions after a fold', async (_, limits) => {
  const gateway = await world.gateway({ gc: false, limits })
  const ann = await world.page(gateway, 'a', undefined, new Y.Doc({ gc: false }))
  ann.type('first draft')
  const version = Y.snapshot(ann.doc)
  ann.body.delete(0, 6)
  ann.provider.disconnect()
  const log = await world.node.store.updates('a')
  await world.until(async () => (await log.read()).base !== undefined)
  const { doc, text } = await world.page(gateway, 'a', undefined, new Y.Doc({ gc: false }))
  expect([text, Y.createDocFromSnapshot(doc, version).getText('body').toJSON()]).toEqual(['draft', 'first draft'])
})

test('without garbage collection, an oversized edit can still be taken back', async () => {
  await world.limitDocuments(mebibyte)
  const gateway = await world.gateway({ gc: false, limits: inThisThread })
  const ann = await world.page(gateway, 'a', undefined, new Y.Doc({ gc: false }))
  ann.type('x'.repeat(mebibyte))
  await world.until(() => ann.denials.length > 0)
  ann.body.delete(0, mebibyte)
  ann.type('y')
  await world.until(async () => (world.tick(), (await world.logged('a')) === 'y'))
  expect(ann.denials.length).toBe(1)
})
