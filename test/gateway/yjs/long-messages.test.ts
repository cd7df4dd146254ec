/** The real providers behind a link on which one message takes longer than they wait. */
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import * as Y from 'yjs'
import { silentLogger } from '../../../base/index.ts'
import { encodeMessage } from '../../../src/platform/gateway/yjs/messages.ts'
import { HocuspocusPage, socketTo } from './hocuspocus-page.ts'
import { Page, YjsWorld } from './world.ts'

const world = new YjsWorld()
beforeEach(() => world.open())
afterEach(() => world.close().finally(() => vi.restoreAllMocks()))

/** A gateway behind a link that passes 32 KiB of each connection, and holds the rest back until it is released. */
async function slowGateway(doc: Y.Doc) {
  await (await world.node.store.updates('a')).append(Y.encodeStateAsUpdate(doc))
  const warn = vi.fn()
  const gateway = await world.gateway({ logger: { ...silentLogger, warn }, limits: { partBytes: 20_000 } })
  const releases: (() => void)[] = []
  const server = createServer((near) => {
    const far = connect(Number(gateway.address.split(':')[1]), '127.0.0.1')
    for (const one of [near, far]) world.endings.unshift(() => one.destroy())
    for (const one of [near, far]) one.on('error', () => undefined)
    near.pipe(far)
    let left = 32 << 10
    far.on('data', (chunk: Buffer) => {
      near.write(chunk.subarray(0, left))
      const rest = chunk.subarray(left)
      left -= chunk.length
      if (left >= 0) return
      left = Infinity
      far.pause()
      releases.push(() => near.write(rest, () => far.resume()))
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  world.endings.unshift(() => server.close())
  return { ...gateway, address: `127.0.0.1:${server.address().port}`, releases, warn }
}

/** `pass` ages a provider's last message and runs its check. `wait` is the way out that the manual gives. */
const providers = {
  'y-websocket'(link, doc: Y.Doc) {
    const intervals = vi.spyOn(globalThis, 'setInterval')
    const { provider, denials } = new Page(link, 'a', undefined, doc)
    const [check] = intervals.mock.lastCall
    world.endings.unshift(() => [provider, doc].forEach((one) => one.destroy()))
    let isWaiting = false
    const pass = (ms: number): void => {
      provider.wsLastMessageReceived -= ms
      check()
      if (isWaiting && !provider.synced) provider.wsLastMessageReceived += ms
    }
    return { provider, told: denials, pass, wait: () => (isWaiting = true) }
  },
  Hocuspocus(link, document: Y.Doc) {
    const socket = socketTo(world, link)
    const { provider, errors } = new HocuspocusPage(world, socket, 'a', { document })
    const pass = (ms: number): void => {
      if (socket.lastMessageReceived > 0) socket.lastMessageReceived -= ms
      socket.checkConnection()
    }
    return { provider, told: errors, pass, wait: () => socket.setConfiguration({ messageReconnectTimeout: 600_000 }) }
  },
}

function pass45Seconds(editor): void {
  for (let i = 0; i < 9; i++) {
    world.tick()
    editor.pass(5_000)
  }
}

describe.each(Object.entries(providers))('with %s', (_, open) => {
  test('a value that takes too long is reported, and arrives once the provider waits', async () => {
    const [source, doc] = [new Y.Doc(), new Y.Doc()]
    source.getMap('map').set('image', new Uint8Array(600_000))
    const link = await slowGateway(source)
    const editor = open(link, doc)
    await world.until(() => link.releases.length === 1)
    expect(editor.told).toEqual([])
    pass45Seconds(editor)
    await world.until(() => link.releases.length === 2 && editor.told.length > 0)
    expect(JSON.stringify(editor.told)).toMatch(/Timeout.*586 KiB.*messageReconnectTimeout.*wsLastMessageReceived/)
    expect(link.warn.mock.calls).toMatchObject([[{ document: 'a', code: 'Timeout' }, expect.any(String)]])
    editor.wait()
    pass45Seconds(editor)
    link.releases[1]()
    await world.until(() => editor.provider.synced)
    expect([doc.getMap('map').get('image').length, link.releases.length]).toEqual([600_000, 2])
  })

  test('a returning editor is spared the deletions that it has', async () => {
    const [source, doc] = [new Y.Doc(), new Y.Doc()]
    source.transact(() => {
      for (let key = 0; key < 40_000; key++) source.getMap('map').set(`${key >> 1}`, null)
    })
    Y.applyUpdate(doc, Y.encodeStateAsUpdate(source))
    source.getMap('map').delete('7')
    const link = await slowGateway(source)
    const editor = open(link, doc)
    await world.until(() => link.releases.length === 1)
    pass45Seconds(editor)
    await world.until(() => editor.provider.synced)
    expect([doc.getMap('map').size, editor.told]).toEqual([19_999, []])
  })
})

test('pings within a long message let an editor show that it is alive', async () => {
  const source = new Y.Doc()
  source.getMap('map').set('image', new Uint8Array(600_000))
  await (await world.node.store.updates('a')).append(Y.encodeStateAsUpdate(source))
  const socket = await world.socket(`ws://${(await world.gateway()).address}/a`)
  const seen: string[] = []
  socket.on('ping', () => seen.push('ping'))
  socket.on('message', ({ length }: Buffer) => length > 600_000 && seen.push('image'))
  socket.send(encodeMessage('ask', Uint8Array.of(0)))
  await world.until(() => seen.includes('image'))
  expect(seen.slice(0, 3)).toEqual(['ping', 'ping', 'image'])
})
