/** Editors that use the provider of Hocuspocus. */
import { WebSocketStatus } from '@hocuspocus/provider'
import { afterEach, beforeEach, expect, test } from 'vitest'
import * as Y from 'yjs'
import { encodeKey, savedMessage } from '../../../src/platform/gateway/yjs/hocuspocus-messages.ts'
import type { YjsGateway } from '../../../src/platform/gateway/yjs/index.ts'
import { later } from '../http/world.ts'
import { HocuspocusPage, socketTo } from './hocuspocus-page.ts'
import { YjsWorld } from './world.ts'

const world = new YjsWorld()
beforeEach(() => world.open())
afterEach(() => world.close())

async function savedPage(gateway: YjsGateway, name = 'a', options = {}): Promise<HocuspocusPage> {
  const page = new HocuspocusPage(world, socketTo(world, gateway, '/any/path'), name, options)
  await world.until(() => page.isSaved)
  return page
}

test('it shares edits and cursors with y-websocket, whatever its path is', async () => {
  const [ann, ben] = [await savedPage(await world.gateway()), await world.page(await world.gateway(), 'a')]
  const long = 'x'.repeat(20_000)
  ann.type('a')
  ann.provider.setAwarenessField('name', 'ann')
  await world.until(() => ben.text === 'a')
  ben.type(long)
  ben.provider.awareness.setLocalState({ name: 'ben' })
  await world.until(() => ann.text === `a${long}` && ann.provider.awareness?.getStates().has(ben.doc.clientID) === true)
  await world.until(() => ben.provider.awareness.getStates().get(ann.provider.document.clientID)?.['name'] === 'ann')
  expect([ann.provider.authorizedScope, ann.closeCodes]).toEqual(['read-write', []])
})

test('an edit is acknowledged only when the log has it', async () => {
  const { cluster, gate } = world.gatedCluster()
  const gateway = await world.gateway({ cluster })
  const ann = await savedPage(gateway)
  const allowed = later()
  gate.closed = allowed.promise
  for (const letter of 'hello') ann.type(letter)
  await world.until(() => gate.commands > 0)
  await savedPage(gateway, 'b')
  const unsaved = ann.provider.unsyncedChanges
  allowed.resolve()
  await world.until(() => ann.isSaved)
  expect([unsaved, await world.logged('a')]).toEqual([5, 'hello'])
})

test('the updates that were queued offline do not make a later edit look saved', async () => {
  const { cluster, gate } = world.gatedCluster()
  const gateway = await world.gateway({ cluster })
  const socket = socketTo(world, gateway)
  const ann = new HocuspocusPage(world, socket, 'a')
  await world.until(() => ann.isSaved)
  socket.disconnect()
  await world.until(() => ann.closeCodes.length > 0)
  for (const letter of 'offline!') ann.type(letter)
  ann.body.delete(7, 1)
  const [first, second] = [later(), later()]
  gate.closed = first.promise
  void socket.connect()
  await world.until(() => gate.commands > 0)
  ann.type('?')
  // Only the append of the last letter waits.
  const counts: number[] = []
  ann.provider.on('unsyncedChanges', ({ number }) => counts.push(number))
  gate.holds = (args) => args.includes('?'.charCodeAt(0), args.length - 2)
  gate.closed = second.promise
  first.resolve()
  await world.until(() => counts.length > 0)
  await savedPage(gateway, 'b')
  const whileWaiting = [...counts]
  second.resolve()
  await world.until(() => ann.isSaved)
  expect([whileWaiting, await world.logged('a')]).toEqual([[1], 'offline?'])
})

test('forceSync ends as saved', async () => {
  const ann = await savedPage(await world.gateway())
  ann.type('x')
  ann.provider.forceSync()
  await world.until(() => ann.isSaved)
  expect(await world.logged('a')).toBe('x')
})

test('an oversized edit is refused once and stays unsaved, until it is undone', async () => {
  await world.limitDocuments(1 << 20)
  const ann = await savedPage(await world.gateway({ limits: { smallBytesMax: Infinity } }))
  let requests = 0
  ann.provider.on('message', () => requests++)
  // An undo manager keeps the deleted content, so the editor goes on sending it.
  const history = new Y.UndoManager(ann.body, { captureTimeout: 0 })
  ann.type('x'.repeat(1 << 20))
  await world.until(() => ann.errors.length > 0)
  ann.type('y')
  await world.until(() => (world.tick(), requests > 1))
  expect(ann.isSaved).toBe(false)
  history.undo()
  history.undo()
  ann.type('z')
  await world.until(() => (world.tick(), ann.isSaved))
  expect([await world.logged('a'), ann.errors, ann.closeCodes]).toEqual([
    'z',
    [{ code: 'LimitExceeded', message: expect.stringContaining('undo the edit') }],
    [],
  ])
})

test('subdocuments share the connection of their parent, and are closed one by one', async () => {
  const gateway = await world.gateway({ limits: { documentsPerConnectionMax: 2 } })
  const socket = socketTo(world, gateway)
  const book = new HocuspocusPage(world, socket, 'book')
  const document = book.provider.document.getMap().set('one', new Y.Doc({ guid: 'one' }))
  const chapter = new HocuspocusPage(world, socket, 'book/one', { document, sessionAwareness: true })
  chapter.type('Once')
  await world.until(() => book.isSaved && chapter.isSaved)
  const third = new HocuspocusPage(world, socket, 'book/two')
  await world.until(() => third.refusals.length > 0)
  chapter.provider.destroy()
  const fourth = new HocuspocusPage(world, socket, 'book/one')
  await world.until(() => fourth.isSaved)
  expect([fourth.text, third.refusals, book.closeCodes]).toEqual(['Once', [expect.stringContaining('at most 2')], []])
})

test('each document has its own token, and a refusal leaves the others alone', async () => {
  await world.close()
  await world.open(true)
  const [writer, reader] = [await world.user('ann', 'readwrite'), await world.user('ben', 'read')]
  const socket = socketTo(world, await world.gateway())
  const open = (name: string, token?: string) =>
    new HocuspocusPage(world, socket, name, { token, sessionAwareness: true })
  const [ann, ben] = [open('a', writer), open('a', reader)]
  const refused = [open('a', 'invented'), open('a'), open('b', writer)]
  await world.until(() => ann.isSaved && ben.isSaved && refused.every(({ refusals }) => refusals.length > 0))
  expect(refused.flatMap(({ refusals }) => refusals.map((reason) => reason.split(':')[0]))).toEqual([
    'InvalidAuthToken',
    'UserEmpty',
    'PermissionDenied',
  ])
  expect([ann.provider.authorizedScope, ben.provider.authorizedScope]).toEqual(['read-write', 'readonly'])

  ann.type('a')
  await world.until(() => ben.text === 'a')
  ben.type('b')
  await world.until(() => ben.errors.length > 0)
  expect([ben.isSaved, refused.map(({ text }) => text).join('')]).toEqual([false, ''])

  // A better token, for a document that is open and for one that was refused.
  ben.provider.configuration.token = writer
  await ben.provider.sendToken()
  const retry = new HocuspocusPage(world, socket, refused[0].provider.effectiveName, { token: writer })
  await world.until(() => ben.isSaved && retry.text === 'ab')

  // A login that ends closes the connection, so that the provider fetches a new token.
  await world.node.auth.userChangePassword('ann', 'another')
  await world.until(() => ann.refusals.length > 0)
  expect(ann.closeCodes[0]).toBe(4401)
})

test('a socket that waits for its first document is not mistaken for one of y-websocket for good', async () => {
  const socket = socketTo(world, await world.gateway(), '/path')
  let messages = 0
  socket.on('message', () => messages++)
  await world.until(() => socket.status === WebSocketStatus.Connected)
  world.tick()
  world.tick()
  await world.until(() => messages > 0)
  const ann = new HocuspocusPage(world, socket, 'a')
  ann.type('x')
  await world.until(() => ann.isSaved)
  expect([await world.logged('a'), await world.logged('path'), ann.closeCodes]).toEqual(['x', '', []])
})

test('a long update that precedes the token is not read, and is saved on the next connection', async () => {
  const token = later<string>()
  const socket = socketTo(world, await world.gateway())
  const ann = new HocuspocusPage(world, socket, 'a', { token: () => token.promise })
  await world.until(() => socket.status === WebSocketStatus.Connected)
  ann.type('x'.repeat(500_000))
  token.resolve('')
  await world.until(() => ann.isSaved || ann.closeCodes.length > 0 || (world.tick(), false))
  await world.until(() => ann.isSaved)
  expect([ann.closeCodes, (await world.logged('a')).length]).toEqual([[1006], 500_000])
})

test("a provider that replaces another while their socket connects, as in React's strict mode, stays open", async () => {
  const gateway = await world.gateway()
  const ben = await savedPage(gateway)
  const socket = socketTo(world, gateway)
  const first = new HocuspocusPage(world, socket, 'a')
  first.type('1')
  first.provider.destroy()
  const ann = new HocuspocusPage(world, socket, 'a')
  let acknowledgements = 0
  ann.provider.on('message', ({ event }) => {
    if (Buffer.from(event.data).subarray(encodeKey('a').length).equals(savedMessage)) acknowledgements++
  })
  await world.until(() => ann.isSaved && ann.text === '1')
  ann.type('2')
  await world.until(() => ann.isSaved && ben.text === '12')
  ben.type('3')
  await world.until(() => ann.text === '123')
  // An acknowledgement of the first provider's edit could have made Ann's look saved.
  expect([acknowledgements, ann.closeCodes]).toEqual([2, []])
})

test('a provider inherits nothing from one that has closed before its first answer', async () => {
  const gateway = await world.gateway()
  const ben = await savedPage(gateway)
  ben.type('x')
  await world.until(() => ben.isSaved)
  const socket = socketTo(world, gateway)
  const first = new HocuspocusPage(world, socket, 'a', { onAuthenticated: () => first.provider.destroy() })
  Y.applyUpdate(first.provider.document, Y.encodeStateAsUpdate(ben.provider.document))
  await world.until(() => !first.provider.isAttached)
  const other = new HocuspocusPage(world, socket, 'b')
  await world.until(() => other.isSaved)
  const synced: string[] = []
  const ann = new HocuspocusPage(world, socket, 'a', { onSynced: () => synced.push(ann.text) })
  await world.until(() => ann.isSaved)
  expect(synced).toEqual(['x'])
})
