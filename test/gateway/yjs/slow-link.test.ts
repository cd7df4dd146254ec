/** Providers reconnect after 30 s without a whole message, in either direction. */
import { once } from 'node:events'
import * as fc from 'fast-check'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import * as Y from 'yjs'
import { docOf } from '../../../src/platform/gateway/yjs/load.ts'
import { encodeMessage } from '../../../src/platform/gateway/yjs/messages.ts'
import { splitUpdate } from '../../../src/platform/gateway/yjs/split.ts'
import { histories } from './histories.ts'
import { HocuspocusPage, socketTo } from './hocuspocus-page.ts'
import { YjsWorld } from './world.ts'

function updateOf(edit: (doc: Y.Doc) => void): Uint8Array {
  const doc = new Y.Doc()
  edit(doc)
  return Y.encodeStateAsUpdate(doc)
}

const contentOf = (doc: Y.Doc) => [
  Y.encodeSnapshot(Y.snapshot(doc)),
  [doc.getText('text').toDelta(), doc.getText('emoji').toJSON(), doc.getXmlFragment('xml').toJSON()],
  [doc.getArray('array').toJSON(), doc.getMap('map').toJSON(), doc.store.pendingStructs, doc.store.pendingDs],
]

test('the parts of an update take effect together, also after a transfer that broke off', async () => {
  const property = fc.property(histories, fc.boolean(), fc.nat(4), ({ whole, earlier }, isNew, arrived) => {
    const doc = docOf(isNew ? [] : [earlier])
    const missing = Y.encodeStateAsUpdate(docOf([whole]), Y.encodeStateVector(doc))
    const before = Y.encodeSnapshot(Y.snapshot(doc))
    const parts = [...splitUpdate(missing, 700).slice(0, -1).slice(0, arrived), ...splitUpdate(missing, 300)]
    for (const part of parts) {
      expect(Y.encodeSnapshot(Y.snapshot(doc))).toEqual(before)
      Y.applyUpdate(doc, part)
    }
    expect(contentOf(doc)).toEqual(contentOf(docOf([whole])))
  })
  await fc.assert(property, { numRuns: 20, seed: 1 })
})

const image = (key: number) => (doc: Y.Doc) => doc.getMap('map').set(`${key}`, new Uint8Array(400))
const images = Array.from({ length: 20 }, (_, key) => image(key))

test.each([
  ['one run of text', updateOf((doc) => doc.getText('emoji').insert(0, '😀'.repeat(2_001)))],
  ['one run of elements', updateOf((doc) => doc.getArray('array').push(Array(20).fill('x'.repeat(400))))],
  ['the images of one writer', updateOf((doc) => images.forEach((set) => set(doc)))],
  ['an image of each writer', Y.mergeUpdates(images.map(updateOf))],
])('%s can be sent in short parts', (_, update) => {
  const parts = splitUpdate(update, 1_000)
  expect(Math.max(...parts.map(({ length }) => length))).toBeLessThan(1_100)
  expect(contentOf(docOf(parts))).toEqual(contentOf(docOf([update])))
})

test('deletions are split too, and take effect with the last part', () => {
  const source = new Y.Doc()
  const text = source.getText('text')
  text.insert(0, 'old')
  const doc = docOf([Y.encodeStateAsUpdate(source)])
  text.insert(3, 'ab'.repeat(1_000))
  for (let at = text.length - 1; at >= 0; at -= 2) text.delete(at, 1)
  const update = Y.encodeStateAsUpdate(source, Y.encodeStateVector(doc))
  for (const part of splitUpdate(update, 1_000)) {
    expect(doc.getText('text').toJSON()).toBe('old')
    expect(Y.decodeUpdate(part).ds.clients.get(source.clientID)?.length ?? 0).toBeLessThan(600)
    Y.applyUpdate(doc, part)
  }
  expect(contentOf(doc)).toEqual(contentOf(source))
})

describe('a gateway', () => {
  const world = new YjsWorld()
  beforeEach(() => world.open())
  afterEach(() => world.close())
  const text = 'x'.repeat(400_000)
  const update = updateOf((doc) => doc.getText('body').insert(0, text))

  test('sends a long document in parts with pings between them, and providers are in sync after the last', async () => {
    await (await world.node.store.updates('a')).append(update)
    const gateway = await world.gateway({ limits: { partBytes: 110_000 } })
    expect((await world.page(gateway, 'a')).body.length).toBe(text.length)
    const lengths: number[] = []
    const page = new HocuspocusPage(world, socketTo(world, gateway), 'a', {
      onSynced: () => lengths.push(page.body.length),
    })
    await world.until(() => page.isSaved)
    expect(lengths).toEqual([text.length])

    const socket = await world.socket(`ws://${gateway.address}/a`)
    const seen: string[] = []
    socket.on('ping', () => seen.push('ping'))
    socket.on('message', ([kind, step]: Buffer) => kind === 0 && seen.push(step === 1 ? 'answer' : 'part'))
    socket.send(encodeMessage('ask', Uint8Array.of(0)))
    await world.until(() => seen.includes('answer'))
    expect(seen.join(' ')).toBe(`${'part ping '.repeat(4)}answer`)
  })

  test('sends a message every 15 s while an upload takes two minutes', async () => {
    const socket = await world.socket(`ws://${(await world.gateway()).address}/a`, { autoPong: false })
    const message = encodeMessage('answer', update)
    for (let at = 0; at < message.length; at += 50_000) {
      socket.send(message.subarray(at, at + 50_000), { fin: false })
      // The pong proves that the gateway has read these bytes.
      socket.ping()
      await once(socket, 'pong')
      for (let i = 0; i < 3; i++) world.tick()
      await once(socket, 'message')
    }
    socket.send(new Uint8Array())
    await world.until(async () => (await world.logged('a')) === text)
    expect(socket.readyState).toBe(socket.OPEN)
  })
})
