/** Closing a document, a node or a client saves the last changes, or throws. */
import { afterEach, beforeEach, expect, onTestFinished, test } from 'vitest'
import { NitroError } from '../../base/index.ts'
import { MemoryDisk } from '../../src/documents/offline/memory.ts'
import { anonymous, openNode } from '../../src/node/index.ts'
import { World } from '../node/world.ts'
import { captureWarnings } from '../support/warnings.ts'
import { Fixture } from './fixture.ts'

const type = (note, text = 'edit') => note.change((doc) => doc.text('body').insert(0, text))
const unsaved = { code: 'Unavailable', executed: 'maybe', message: expect.stringContaining('note was closed with') }

let world, warnings
beforeEach(() => {
  world = new World()
  warnings = captureWarnings()
})
afterEach(() => world.stop())

async function stored(node) {
  await node.ready()
  const { body } = (await node.store.doc('note')).value()
  await node.close()
  return body
}

test.for([
  ['its own store', (node) => node.store],
  ["a user's store", (node) => node.as({ ...anonymous }).store],
])('a node saves the last edit in %s before it closes', async ([, storeOf]) => {
  const [node] = await world.form('a')
  const note = await storeOf(node).doc('note')
  await type(note, '1').anchored()
  type(note, '2')
  await node.close()
  expect(await stored(await world.open('a'))).toBe('21')
})

test('a node in a thread saves the last edit before it closes', async () => {
  world.stop()
  const node = await openNode({ thread: true })
  onTestFinished(() => node.close())
  const note = await node.store.doc('note')
  await type(note).anchored()
  const receipt = type(note)
  await node.close()
  expect(receipt.state).toBe('anchored')
}, 60_000)

test('a node without a majority stops within its timeoutMs, and then throws', async () => {
  const [a, ...others] = await world.form('a', 'b', 'c')
  const notes = [await a.store.doc('note'), await a.store.doc('other')]
  await Promise.all(others.map((node) => node.close({ transfer: false })))
  for (const note of notes) type(note)
  const beganMs = world.time.monotonicMs()
  await expect(a.close({ transfer: false })).rejects.toMatchObject(unsaved)
  expect(world.time.monotonicMs() - beganMs).toBeLessThan(12_000)
  expect(a.status().role).toBe('stopped')
  await a.close()
})

test('a client without a cluster closes everything, and then throws', async () => {
  const [node] = await world.form('a')
  const client = await world.connect('a')
  const note = await client.store.doc('note')
  await node.close()
  type(note)
  await expect(client.close()).rejects.toMatchObject(unsaved)
  expect(warnings()).toEqual([expect.stringContaining('changes of a document are at risk')])
  await expect(client.store.get('key')).rejects.toMatchObject({ code: 'Closed' })
})

test('a client that closes during a restart of its server waits for it', async () => {
  const [node] = await world.form('a')
  const client = await world.connect('a')
  const note = await client.store.doc('note')
  await node.close()
  await world.until(() => client.endpoint === '')
  type(note)
  const [, again] = await Promise.all([client.close(), world.pass(1_000).then(() => world.open('a'))])
  expect(await stored(again)).toBe('edit')
})

test('a document that is still being opened neither delays a close nor outlasts it', async () => {
  const [node] = await world.form('a')
  const outcomes = await Promise.allSettled([node.store.doc('note'), node.close()])
  expect(outcomes).toMatchObject([{ reason: { code: 'Closed' } }, { status: 'fulfilled' }])
})

test.for([
  ['nothing has received it', () => {}, 'PermissionDenied'],
  ['a listener has received it', (note) => note.on('refused', () => {}), undefined],
  ['anchored has thrown it', (_, receipt) => void receipt.anchored().catch(() => {}), undefined],
])('close throws a refusal only if no other call has told of it: %s', async ([, observe, code]) => {
  const fixture = new Fixture()
  const note = await fixture.open(fixture.process(null).documents)
  fixture.log.refusals.push(new NitroError('PermissionDenied', 'read only'))
  observe(note, type(note))
  expect(await fixture.time.until(note.close().catch((error) => error.code))).toBe(code)
})

test.for([
  [false, undefined],
  [true, 'Unavailable'],
])('an offline device throws only if its storage has failed too: %s', async ([isFull, code]) => {
  const fixture = new Fixture()
  const disk = new MemoryDisk()
  const { documents } = fixture.process(disk)
  const note = await fixture.open(documents)
  fixture.log.network = 'down'
  if (isFull)
    disk.lists.add = () => {
      throw new NitroError('DiskFull', 'the disk is full')
    }
  type(note)
  expect(await fixture.time.until(documents.close().catch((error) => error.code))).toBe(code)
})

test('a device that reconnects while it closes leaves no timer that keeps its process alive', async () => {
  const fixture = new Fixture()
  const { time, log } = fixture
  const { documents } = fixture.process()
  const note = await fixture.open(documents)
  log.network = 'down'
  const receipt = type(note)
  const closed = documents.close()
  fixture.reconnect()
  await time.until(Promise.all([closed, receipt.anchored()]))
  await time.pass(60_000)
  expect(time.pending).toBe(0)
})
