/** Editors that still have a document which was deleted. */
import { afterEach, expect, test } from 'vitest'
import * as Y from 'yjs'
import { docOf } from '../../../src/platform/gateway/yjs/load.ts'
import { HocuspocusPage, socketTo } from './hocuspocus-page.ts'
import { YjsWorld } from './world.ts'

const world = new YjsWorld()
afterEach(() => world.close())

function typed(text: string): Y.Doc {
  const doc = new Y.Doc()
  doc.clientID = 1e9 + text.charCodeAt(0)
  doc.getText('body').insert(0, text)
  return doc
}

const template = Y.encodeStateAsUpdate(typed('ol'))
const edited = docOf([template])
edited.clientID = 2e9
edited.getText('body').insert(2, 'd')
const old = Y.encodeStateAsUpdate(edited)
const untilLogged = (text: string) => world.until(async () => (await world.logged('a')) === text)

/** No gateway runs while the document is deleted. */
async function afterDeletion() {
  await world.open()
  const log = await world.node.store.updates('a')
  await log.append(old)
  await world.node.store.deleteDoc('a')
  return { log, gateway: await world.gateway() }
}

test('they are refused in both protocols, also if they load their copy after connecting', async () => {
  const { log, gateway } = await afterDeletion()
  const ann = await world.page(gateway, 'a', undefined, docOf([old]))
  expect([ann.provider.synced, ann.text]).toEqual([false, 'old'])
  expect(await ann.closed).toBe(4410)
  const ben = new HocuspocusPage(world, socketTo(world, gateway), 'a', { document: docOf([old]) })
  await world.until(() => ben.refusals.length > 0)
  expect(ben.refusals[0]).toMatch(/^DocumentGone/)
  const late = await world.page(gateway, 'a')
  Y.applyUpdate(late.doc, old)
  expect([await late.closed, (await log.read()).createRevision]).toEqual([4410, 0])
})

test('a new document takes the name, and does not mix with the old one', async () => {
  const { gateway } = await afterDeletion()
  const ann = await world.page(gateway, 'a', undefined, typed('new'))
  await untilLogged('new')
  const ben = await world.page(gateway, 'a', undefined, docOf([old]))
  expect(ben.text).toBe('old')
  ann.type('!')
  await untilLogged('new!')
})

test.each([
  ['typing', (doc) => doc.getText('body').insert(2, 'ive'), 'olive'],
  ['deleting', (doc) => doc.getText('body').delete(0, 1), 'l'],
  ['an edit elsewhere', (doc) => doc.getMap('m').set('k', 1), 'ol'],
])('a page with only the template stores nothing, until it makes a new document by %s', async (_, edit, text) => {
  const { log, gateway } = await afterDeletion()
  const ben = new HocuspocusPage(world, socketTo(world, gateway), 'a', { document: docOf([template]) })
  await world.until(() => ben.provider.synced && !ben.provider.hasUnsyncedChanges)
  const ann = await world.page(gateway, 'a', undefined, docOf([template]))
  expect([ann.provider.synced, (await log.read()).createRevision]).toEqual([true, 0])
  edit(ann.doc)
  await untilLogged(text)
  expect(await (await world.page(gateway, 'a', undefined, docOf([old]))).closed).toBe(4410)
})

test('what an editor has written itself is no template', async () => {
  const { log, gateway } = await afterDeletion()
  const ann = await world.page(gateway, 'a', undefined, typed('ol'))
  expect([await ann.closed, (await log.read()).createRevision]).toEqual([4410, 0])
})

test('they go on once a program has put the document back', async () => {
  const { log, gateway } = await afterDeletion()
  await log.append(old)
  const ann = await world.page(gateway, 'a', undefined, docOf([old]))
  expect(ann.provider.synced).toBe(true)
  ann.type('!')
  await untilLogged('old!')
})
