/** One gateway's `--no-gc` holds for all gateways of its cluster. */
import { afterEach, expect, test } from 'vitest'
import * as Y from 'yjs'
import { NitroError } from '../../../base/index.ts'
import { noGcKey } from '../../../src/platform/gateway/yjs/gc-choice.ts'
import { loadDocument } from '../../../src/platform/gateway/yjs/load.ts'
import { YjsWorld } from './world.ts'
import type { Page } from './world.ts'

const world = new YjsWorld()
afterEach(() => world.close())

/** Deletes a word, leaves, and resolves with the version before the deletion as the folded log has it. */
async function oldVersionAfterFold(page: Page): Promise<string> {
  page.type('first draft')
  const version = Y.snapshot(page.doc)
  await world.until(async () => (await world.logged('a')) === 'first draft')
  page.body.delete(0, 6)
  page.provider.disconnect()
  const log = await world.node.store.updates('a')
  await world.until(async () => (await log.read()).base !== undefined)
  const { doc } = loadDocument(await log.read(), false)
  return Y.createDocFromSnapshot(doc, version).getText('body').toJSON()
}

test.each([
  ['a plain', false],
  ['an encrypted', true],
])(
  'in %s cluster, a gateway without the flag keeps deleted content once another has had it',
  async (_, isEncrypted) => {
    await world.open(isEncrypted)
    await (await world.gateway({ gc: false })).close(1)
    const token = isEncrypted ? await world.user('ann', 'readwrite') : undefined
    const ann = await world.page(await world.gateway(), 'a', token)
    expect(await oldVersionAfterFold(ann)).toBe('first draft')
  },
)

test('a fold follows a choice that was stored after the document was opened', async () => {
  await world.open()
  const ann = await world.page(await world.gateway(), 'a')
  await world.gateway({ gc: false })
  expect(await oldVersionAfterFold(ann)).toBe('first draft')
})

test('a running gateway reads its documents again when the choice changes, and drops content once the key is deleted', async () => {
  await world.open()
  await world.node.store.put(noGcKey, 'true')
  const gateway = await world.gateway()
  const ann = await world.page(gateway, 'a')
  await world.node.store.delete(noGcKey)
  world.tick()
  expect(await ann.closed).toBe(1013)
  expect(await oldVersionAfterFold(await world.page(gateway, 'a'))).toBe('draft')
})

test('a choice that could not be stored at the start is stored later', async () => {
  await world.open()
  const { store } = world.node
  let isFull = true
  const put = (key, value) => (isFull ? Promise.reject(new NitroError('NoSpace', 'full')) : store.put(key, value))
  await world.gateway({ gc: false, client: { store: { get: (key) => store.get(key), put } } })
  expect(await store.get(noGcKey)).toBeUndefined()
  isFull = false
  world.tick()
  await world.until(async () => (await store.get(noGcKey)) !== undefined)
})
