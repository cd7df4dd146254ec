/** Edits that fit into a Yjs document only because they also delete. */
import { afterEach, beforeEach, expect, test } from 'vitest'
import type * as Y from 'yjs'
import { loadDocument } from '../../../src/platform/gateway/yjs/load.ts'
import { YjsWorld } from './world.ts'

const world = new YjsWorld()
beforeEach(() => world.open())
afterEach(() => world.close())

const mebibyte = 1 << 20

const sizesIn = (doc: Y.Doc) => ['a', 'b'].map((key) => doc.getMap<Uint8Array>().get(key)?.length)
const read = async () => (await world.node.store.updates('a')).read()
const stored = async () => sizesIn(loadDocument(await read()).doc)

/** Editors of two values of these sizes at two gateways, and the sizes that the second editor sees from then on. */
async function editorsOf(a: number, b: number) {
  const open = async () => world.page(await world.gateway({ limits: { smallBytesMax: Infinity } }), 'a')
  const [ann, ben] = [await open(), await open()]
  const set = (key: string, bytes: number) => ann.doc.getMap().set(key, new Uint8Array(bytes))
  ann.doc.transact(() => [set('a', a), set('b', b)])
  await world.until(() => ben.doc.getMap().has('b'))
  const seen: unknown[] = []
  ben.doc.getMap().observe(() => seen.push(sizesIn(ben.doc)))
  return { set, seen, denials: ann.denials }
}

test('an editor of another gateway sees the replacement whole, and the document is folded', async () => {
  await world.limitDocuments(mebibyte)
  const { set, seen, denials } = await editorsOf(500_000, 500_000)
  set('a', 400_000)
  await world.until(() => seen.length > 0 || denials.length > 0)
  expect([seen, denials]).toEqual([[[400_000, 500_000]], []])
  await world.until(async () => (await read()).updates.length === 0)
})

test('a document far above a lowered limit takes a short edit that shrinks it, and nothing of a long one', async () => {
  const { set, seen, denials } = await editorsOf(100_000, 2_400_000)
  await world.limitDocuments(mebibyte)
  set('a', 10)
  await world.until(() => seen.length > 0 || denials.length > 0)
  expect([seen, denials]).toEqual([[[10, 2_400_000]], []])
  set('b', 400_000)
  await world.until(() => denials.length > 0)
  expect(await stored()).toEqual([10, 2_400_000])
})
