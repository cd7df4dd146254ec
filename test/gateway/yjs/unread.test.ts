/** Connections that open many documents, and read slowly or not at all. */
import { once } from 'node:events'
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { WebSocket } from 'ws'
import * as Y from 'yjs'
import { concatBytes } from '../../../base/index.ts'
import { Content } from '../../../src/platform/gateway/yjs/content.ts'
import { encodeKey } from '../../../src/platform/gateway/yjs/hocuspocus-messages.ts'
import { encodeMessage } from '../../../src/platform/gateway/yjs/messages.ts'
import { HocuspocusPage, socketTo } from './hocuspocus-page.ts'
import { YjsWorld } from './world.ts'

const world = new YjsWorld()
beforeEach(() => world.open())
afterEach(() => world.close())

const limits = { unsentBytesMax: 100_000, smallBytesMax: Infinity }
const imageBytes = 500_000
/** So many images are far more than the buffers of the operating system take. */
const sessions = 40
const noToken = Uint8Array.of(2, 0, 0)
const request = encodeMessage('ask', Uint8Array.of(0))

function image(): Uint8Array {
  const doc = new Y.Doc()
  doc.getMap().set('image', new Uint8Array(imageBytes))
  return Y.encodeStateAsUpdate(doc)
}

const appendImage = async (name: string) => (await world.node.store.updates(name)).append(image())

/** A connection that reads nothing, and has sent these messages for each of its sessions of one document. */
async function unreadConnection(...messages: Uint8Array[]) {
  const gateway = await world.gateway({ limits })
  const socket = new WebSocket(`ws://${gateway.address}`).on('error', () => undefined)
  world.endings.unshift(() => socket.terminate())
  await once(socket, 'open')
  socket.pause()
  const send = (key: string, message: Uint8Array) => socket.send(concatBytes([encodeKey(key), message]))
  for (let i = 0; i < sessions; i++) for (const message of messages) send(`a\0${i}`, message)
  // An editor that comes later has the document only after these sessions have had their turn.
  const later = await world.page(gateway, 'a')
  return { socket, send, later }
}

test('requests for a document are answered only as fast as the connection reads', async () => {
  await appendImage('a')
  const answers = vi.spyOn(Content.prototype, 'missing')
  onTestFinished(() => answers.mockRestore())
  const { socket, later } = await unreadConnection(noToken, request)
  later.type('x')
  await world.until(async () => (await world.logged('a')) === 'x')
  expect(answers.mock.calls.length).toBeLessThan(sessions)

  let images = 0
  socket.on('message', ({ length }: Buffer) => (images += Number(length > imageBytes))).resume()
  await world.until(() => images === sessions || socket.readyState !== socket.OPEN)
  expect(images).toBe(sessions)
})

test('an edit behind a request that waits is stored when its connection ends', async () => {
  await appendImage('a')
  const { socket, send } = await unreadConnection(noToken, request)
  const doc = new Y.Doc()
  doc.getText('body').insert(0, 'x')
  send(`a\0${sessions - 1}`, encodeMessage('update', Y.encodeStateAsUpdate(doc)))
  // The gateway closes a connection after a message of an unknown type.
  send('a', Uint8Array.of(99))
  await world.until(async () => (await world.logged('a')) === 'x')
  socket.resume()
  expect((await once(socket, 'close'))[0]).toBe(1007)
})

test('a connection that reads no updates is cut off, however often it has opened their document', async () => {
  const { socket, later } = await unreadConnection(noToken)
  await appendImage('a')
  await world.until(() => later.doc.getMap().has('image'))
  let images = 0
  socket.on('message', ({ length }: Buffer) => (images += Number(length > imageBytes))).resume()
  await world.until(() => images === sessions || socket.readyState === socket.CLOSED)
  expect(images).toBeLessThan(sessions)
})

test('a client gets many large documents on one connection', async () => {
  const names = Array.from({ length: 8 }, (_, i) => `book/${i}`)
  for (const name of names) await appendImage(name)
  const socket = socketTo(world, await world.gateway({ limits }))
  const pages = names.map((name) => new HocuspocusPage(world, socket, name))
  await world.until(() => pages.every((page) => page.isSaved && page.provider.document.getMap().has('image')))
  expect(pages.flatMap(({ closeCodes }) => closeCodes)).toEqual([])
})
