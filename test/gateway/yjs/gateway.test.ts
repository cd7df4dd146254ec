/** Editors connected to Yjs gateways, with authentication disabled. */
import { once } from 'node:events'
import { afterEach, beforeEach, expect, test } from 'vitest'
import * as Y from 'yjs'
import { NitroError } from '../../../base/index.ts'
import { clientOfEditors } from '../../../src/cli/gateway/yjs.ts'
import { requireYjs } from '../../../src/cli/require-yjs.ts'
import { SharedClient } from '../../../src/client/shared/shared-client.ts'
import { documentLimits } from '../../../execution/index.ts'
import { encodeCursors, encodeMessage } from '../../../src/platform/gateway/yjs/messages.ts'
import { TestAuthority, pkcs8 } from '../../identity/test-authority.ts'
import { later } from '../http/world.ts'
import { YjsWorld } from './world.ts'
import type { Page } from './world.ts'

const world = new YjsWorld()
beforeEach(() => world.open())
afterEach(() => world.close())

const pair = async (name = 'a'): Promise<[Page, Page]> => [
  await world.page(await world.gateway(), name),
  await world.page(await world.gateway(), name),
]

test('editors on two gateways share the document that the path names, and it is folded when its writer leaves', async () => {
  const [ann, ben] = await pair('notes/grün 7?any=thing')
  for (const letter of 'hello') ann.type(letter)
  ann.provider.disconnect()
  await world.until(() => ben.text === 'hello')
  const log = await world.node.store.updates('notes/grün 7')
  await world.until(async () => (await log.read()).updates.length === 0)
  expect(await world.logged('notes/grün 7')).toBe('hello')
})

test('nobody gets an edit before the log has it', async () => {
  const allowed = later()
  const { cluster, gate } = world.gatedCluster()
  gate.closed = allowed.promise
  const gateway = await world.gateway({ cluster })
  const [ann, ben] = [await world.page(gateway, 'a'), await world.page(gateway, 'a')]
  ann.type('x')
  await world.until(() => gate.commands > 0)
  const late = await world.page(gateway, 'a')
  const early = [ben.text, late.text]
  allowed.resolve()
  expect(early).toEqual(['', ''])
  await world.until(() => ben.text + late.text === 'xx')
})

test('offline edits merge, also with an edit that overtakes them, and to open a document writes nothing', async () => {
  const [ann, ben] = await pair()
  ann.provider.disconnect()
  ann.type('offline')
  ann.body.delete(0, 3)
  ann.provider.on('status', ({ status }) => status === 'connected' && ann.type('!'))
  ann.provider.connect()
  await world.until(() => ben.text === 'line!')
  ben.provider.disconnect()
  ben.provider.connect()
  await world.until(() => ben.provider.synced)
  ben.type('?')
  await world.until(() => ann.text === 'line!?')
  expect((await (await world.node.store.updates('a')).read()).updates.length).toBe(2)
})

test.each([1024, documentLimits.tailUpdates])('an edit after %i updates brings a fold', async (count) => {
  const log = await world.node.store.updates('a')
  await Promise.all(Array.from({ length: count }, () => log.append(Uint8Array.of(0, 0))))
  const [ann, ben] = await pair()
  ann.type('x')
  await world.until(async () => ben.text === 'x' && (await log.read()).updates.length <= 1)
  expect(await world.logged('a')).toBe('x')
})

test('a document grows to its limit; beyond that the editor is told, and goes on when it has deleted enough', async () => {
  await world.limitDocuments(documentLimits.baseBytes)
  const [ann, ben] = await pair()
  ann.type('x'.repeat(1_000_000))
  ann.type('x'.repeat(documentLimits.baseBytes - Y.encodeStateAsUpdate(ann.doc).length))
  await world.until(() => ben.body.length === ann.body.length)
  ann.type('y')
  await world.until(() => ann.denials.length > 0)
  expect(ann.denials).toEqual([
    expect.stringContaining(
      'LimitExceeded: the edit is not saved: the document would have 1048577 bytes; the limit is 1048576',
    ),
  ])
  ann.body.delete(1, ann.body.length - 2)
  await world.until(() => (world.tick(), ben.body.length === 2))
  expect(ben.text).toBe('xy')
})

test.each([
  ['text', '\x03'],
  ['nothing', Uint8Array.of()],
  ['an unknown type', Uint8Array.of(9)],
  ['a message that is cut off', Uint8Array.of(0, 2, 9, 1)],
  ['a state vector that is cut off', Uint8Array.of(0, 0, 1, 5)],
  ['an update that is cut off', encodeMessage('update', Uint8Array.of(1, 1, 7, 0, 4, 1, 1, 97, 5, 120))],
  ['a letter that follows itself', encodeMessage('update', Uint8Array.of(1, 1, 7, 0, 132, 7, 0, 1, 120, 0))],
  ['a cursor that is no JSON', encodeCursors([{ client: 1, clock: 1, json: '{' }])],
])('%s closes the connection with 1007, and writes nothing', async (_, message) => {
  const socket = await world.socket(`ws://${(await world.gateway()).address}/a`)
  socket.send(message)
  expect((await once(socket, 'close'))[0]).toBe(1007)
  expect((await (await world.node.store.updates('a')).read()).createRevision).toBe(0)
})

test('a damaged update of another guest is left out', async () => {
  const [ann, ben] = await pair()
  await (await world.node.store.updates('a')).append(Uint8Array.of(1, 2, 3))
  expect([await ann.closed, await ben.closed]).toEqual([1013, 1013])
  ann.type('x')
  for (const { provider } of [ann, ben]) provider.connect()
  await world.until(() => ben.text === 'x')
})

test('a deleted document, one of the other kind and a wrong name end the connection for good', async () => {
  const gateway = await world.gateway()
  await using ours = await world.node.store.doc('ours')
  await ours.change((doc) => doc.counter('n').add(1)).anchored()
  for (const name of ['ours', '', '%00a', '100%']) expect(await (await world.page(gateway, name)).closed).toBe(4400)
  const ann = await world.page(gateway, 'a')
  ann.type('x')
  await world.until(async () => (await world.node.store.deleteDoc('a')).deleted)
  expect([await ann.closed, ann.denials]).toEqual([4410, ['DocumentGone: the document was deleted']])
})

test('editors are sent away while the cluster is gone', async () => {
  const cluster = clientOfEditors(world.reached)
  const ann = await world.page(await world.gateway({ cluster }), 'a')
  cluster['channel'].calls.read = () => Promise.reject(new NitroError('Timeout', 'no answer'))
  world.tick()
  expect(await ann.closed).toBe(1013)
})

test('who answers no ping is cut off', async () => {
  const gateway = await world.gateway()
  const silent = await world.socket(`ws://${gateway.address}/a`, { autoPong: false })
  for (let i = 0; i < 13; i++) world.tick()
  expect((await once(silent, 'close'))[0]).toBe(1006)
})

test('logins, open documents and messages are bounded', async () => {
  const cluster = new SharedClient({ endpoints: () => world.reached.endpoints, loginsMax: 2 })
  const gateway = await world.gateway({ cluster, limits: { documentsBytesMax: 1, messageBytesMax: 100 } })
  const [ann, ben] = [await world.page(gateway, 'a', 'one'), await world.page(gateway, 'a', 'two')]
  ann.type('x')
  await world.until(() => ben.text === 'x')
  expect(await (await world.page(gateway, 'a', 'three')).closed).toBe(1013)
  expect(await (await world.page(gateway, 'b', 'one')).closed).toBe(1013)
  ann.type('x'.repeat(100))
  expect([await ann.closed, ann.denials]).toEqual([4413, [expect.stringContaining('at most 100 bytes')]])
})

test('only listed pages get in, by known names, and with TLS if there is a certificate', async () => {
  const authority = await TestAuthority.found()
  const { certificate, key } = await authority.issue({ name: 'edit.example', hosts: ['edit.example'] })
  const shown = { certificates: certificate, key: pkcs8(key), covers: (host: string) => host === 'edit.example' }
  const { address } = await world.gateway({ allowOrigin: ['https://app.example'], certificate: () => shown })
  await world.socket(`wss://${address}/a`, {
    ca: authority.certificate,
    servername: 'edit.example',
    origin: 'https://app.example',
    headers: { host: 'edit.example' },
  })
  await expect(world.socket(`ws://${address}/a`, { origin: 'https://other.example' })).rejects.toThrow('403')
  await expect(world.socket(`ws://${address}/a`, { headers: { host: 'other.example' } })).rejects.toThrow('403')
})

test('beyond loopback it needs an identity and encryption', async () => {
  const beyond = { listen: '0.0.0.0:0', signal: AbortSignal.abort() }
  await expect(world.gateway({ ...beyond, isBehindProxy: true })).rejects.toThrow('could change every document')
  await expect(world.gateway({ ...beyond, hasIdentity: true })).rejects.toThrow('--cert-file')
})

test('without a fitting yjs the command says what to install', async () => {
  await expect(requireYjs('it', () => Promise.reject(new Error('none')))).rejects.toThrow('npm install yjs@13')
  await expect(requireYjs('it', async () => ({}))).rejects.toThrow('13.6')
  const { ContentDoc: _, ...older } = Y
  await expect(requireYjs('it', async () => older)).rejects.toThrow('13.6.9')
  await requireYjs('it', async () => Y)
})
