/** Real Socket.IO servers and clients. Each server has its own connection to one node; `test/channels` covers the way between nodes. */
import { EventEmitter, once } from 'node:events'
import { createServer } from 'node:http'
import { deserialize, serialize } from 'node:v8'
import { Server } from 'socket.io'
import { ClusterAdapterWithHeartbeat as base } from 'socket.io-adapter'
import { io as connectSocket } from 'socket.io-client'
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { NitroError, silentLogger } from '../../base/index.ts'
import { connect, openNode } from '../../src/index.ts'
import { socketIoAdapter } from '../../src/integrations/index.ts'
import { SocketIoFrames } from '../../src/integrations/socket-io/frames.ts'

let node, hosts
const patience = { timeout: 20_000, interval: 5 }

beforeAll(async () => {
  node = await openNode({ listen: '127.0.0.1:0' })
  await node.ready()
  hosts = [node, await connect({ endpoints: [node.address] }), await connect({ endpoints: [node.address] })]
})
afterAll(async () => {
  for (const host of hosts.toReversed()) await host.close()
})

async function serve(host, options = {}, serverOptions = {}) {
  const http = createServer().listen(0, '127.0.0.1')
  await once(http, 'listening')
  const io = new Server(http, { adapter: socketIoAdapter(host, { base, ...options }), ...serverOptions })
  const accepted = once(io, 'connection')
  const client = connectSocket(`http://127.0.0.1:${http.address().port}`, {
    transports: ['websocket'],
    parser: serverOptions.parser,
  })
  const got = []
  client.on('say', (...args) => got.push(...args))
  onTestFinished(async () => {
    client.close()
    await io.close()
  })
  const [socket] = await accepted
  return { io, socket, client, got }
}

async function serveAll(serverOptions = {}) {
  const servers = await Promise.all(hosts.map((host) => serve(host, {}, serverOptions)))
  for (const { io } of servers) await expect.poll(() => io.of('/').adapter.serverCount(), patience).toBe(3)
  return servers
}

test('broadcasts reach rooms on all servers, once and in order, and stay in their namespace', async () => {
  const [a, b, c] = await serveAll()
  a.io.in(b.socket.id).socketsJoin('room')
  a.io.of('/other').emit('say', 'other')
  a.io.to('room').emit('say', 'room')
  a.io.except('room').emit('say', 'rest')
  a.io.local.emit('say', 'local')
  const numbers = Array.from({ length: 500 }, (_, at) => at)
  for (const number of numbers) a.io.emit('say', number)
  for (const { got } of [a, b, c]) await expect.poll(() => got.at(-1), patience).toBe(499)
  expect(a.got).toEqual(['rest', 'local', ...numbers])
  expect([b.got, c.got]).toEqual([
    ['room', ...numbers],
    ['rest', ...numbers],
  ])
  c.io.in('room').disconnectSockets()
  await once(b.client, 'disconnect')
})

test('a call sees the rooms that the call before it has changed, on its own server too', async () => {
  const servers = await serveAll()
  for (const { client } of servers) client.on('ask', (answer) => answer())
  const { io } = servers[0]
  io.socketsJoin('asked')
  expect(await io.to('asked').timeout(20_000).emitWithAck('ask')).toHaveLength(3)
  io.socketsLeave('asked')
  expect(await io.in('asked').fetchSockets()).toEqual([])
  io.local.socketsJoin('here')
  expect(await io.in('here').fetchSockets()).toHaveLength(1)
  io.disconnectSockets()
  expect(await io.fetchSockets()).toEqual([])
})

test('a broadcast reaches the own clients before the calls that follow it', async () => {
  const [a, b] = await serveAll()
  const score = { points: 1 }
  a.io.emit('say', score)
  score.points++
  a.socket.emit('say', 'direct')
  a.io.to('later').emit('say', 'before joining')
  void a.socket.join('later')
  a.io.emit('say', 'bye')
  a.socket.disconnect()
  await once(a.client, 'disconnect')
  expect(a.got).toEqual([{ points: 1 }, 'direct', 'bye'])
  await expect.poll(() => b.got, patience).toEqual([{ points: 1 }, 'bye'])
})

test('values arrive as they would from the same server, binary ones too', async () => {
  const [a, b] = await serveAll()
  const view = new Uint16Array(Uint8Array.of(9, 9, 1, 2, 9, 9).buffer, 2, 1)
  const nested = { bytes: [Buffer.from('ab'), Uint8Array.of(3).buffer, view], at: new Date(0), no: undefined }
  a.io.emit('say', nested, '\u00000', '\0\0', { toJSON: () => 'own' }, 'end')
  for (const { got } of [a, b]) await expect.poll(() => got.at(-1), patience).toBe('end')
  expect(b.got).toEqual(a.got)
  expect(b.got[0].bytes).toEqual([Buffer.from('ab'), Buffer.of(3), Buffer.of(1, 2)])
})

/** Like socket.io-msgpack-parser, it keeps values that JSON would change. */
const exactParser = {
  Encoder: class {
    encode = (packet) => [serialize(packet)]
  },
  Decoder: class extends EventEmitter {
    add = (bytes) => this.emit('decoded', deserialize(Buffer.from(bytes)))
    destroy() {}
  },
}

test('with a binary parser, pages of all servers get the same values, and their answers come back the same', async () => {
  const servers = await serveAll({ parser: exactParser })
  const nested = { at: new Date(5), no: undefined, list: [undefined, -Infinity], bytes: Uint16Array.of(1, 300) }
  const values = [new Date(7), Number.NaN, undefined, nested, Uint8Array.of(3).buffer, '\0a', 'end']
  servers[0].io.emit('say', ...values)
  for (const { got } of servers) await expect.poll(() => got, patience).toStrictEqual(values)
  for (const { client } of servers) client.on('echo', (value, answer) => answer(value))
  expect(await servers[0].io.timeout(20_000).emitWithAck('echo', nested)).toStrictEqual([nested, nested, nested])
})

test('with connectionStateRecovery, no page gets a further argument', async () => {
  const servers = await serveAll({ connectionStateRecovery: {} })
  for (const value of [1, 'end']) servers[0].io.emit('say', value)
  for (const { got } of servers) await expect.poll(() => got, patience).toEqual([1, 'end'])
})

test('a worker emits with a server that never listens, and its messages have left when that has closed', async () => {
  const [a, b] = await serveAll()
  const client = await connect({ endpoints: [node.address] })
  const io = new Server(createServer(), { adapter: socketIoAdapter(client, { base, emitOnly: true }) })
  io.to(a.socket.id).emit('say', 'only a')
  io.emit('say', 'all')
  await io.close()
  await client.close()
  await expect.poll(() => [a.got, b.got], patience).toEqual([['only a', 'all'], ['all']])
})

test('two servers that share one adapter find each other', async () => {
  const adapter = socketIoAdapter(node, { base })
  const [a] = [await serve(node, {}, { adapter }), await serve(node, {}, { adapter })]
  await expect.poll(async () => (await a.io.fetchSockets()).length, patience).toBe(2)
})

test('a broadcast and serverSideEmit collect their acknowledgements', async () => {
  const servers = await serveAll()
  for (const [at, { client, io }] of servers.entries()) {
    client.on('ask', (answer) => answer(Buffer.of(at)))
    io.on('ask', (bytes, answer) => answer(bytes.toString() + at))
  }
  const { io } = servers[1]
  expect((await io.timeout(20_000).emitWithAck('ask')).map(([byte]) => byte).sort()).toEqual([0, 1, 2])
  expect((await io.serverSideEmitWithAck('ask', Buffer.from('s'))).sort()).toEqual(['s0', 's2'])
})

test('fetchSockets gets an answer that is longer than a message, and does not wait for a server that has closed', async () => {
  const [a, b, c] = await serveAll()
  b.socket.data.long = 'x'.repeat(2_500_000)
  await c.io.close()
  const sockets = await a.io.timeout(20_000).fetchSockets()
  expect(sockets.map(({ id, data }) => [id, data.long?.length])).toEqual([
    [a.socket.id, undefined],
    [b.socket.id, 2_500_000],
  ])
  await expect.poll(() => node.channelRelay.channels.size, patience).toBe(4)
})

test('a namespace that was just made does not take itself for the only server', async () => {
  const [a, b] = await serveAll()
  b.io.of('/new').on('ask', (answer) => answer('b'))
  const other = connectSocket(`${b.client.io.uri}/new`, { transports: ['websocket'] })
  onTestFinished(() => void other.close())
  await once(other, 'connect')
  const made = a.io.of('/new')
  const [sockets, answers] = await Promise.all([made.fetchSockets(), made.serverSideEmitWithAck('ask')])
  expect([sockets.map(({ id }) => id), answers]).toEqual([[other.id], ['b']])
})

test('a broadcast that cannot be encoded is logged, and the next one arrives', async () => {
  const error = vi.fn()
  const { io, got } = await serve(node, { logger: { ...silentLogger, error } })
  const circular = {}
  circular.self = circular
  for (const value of [1n, circular, 'next']) io.emit('say', value)
  await expect.poll(() => got, patience).toEqual(['next'])
  expect(error.mock.calls.filter(([, message]) => message.includes('broadcast'))).toHaveLength(2)
})

function joined(frames, frame) {
  let message
  frames.join(frame, (whole) => (message = whole))
  return message
}

test('a long Buffer is not turned into an array of numbers on its way', () => {
  const long = Object.assign(Buffer.alloc(1_000, 7), { toJSON: vi.fn() })
  const [frame] = new SocketIoFrames('a').split({ data: [long, { long, at: new Date(0) }] })
  const bytes = Buffer.alloc(1_000, 7)
  expect(joined(new SocketIoFrames('b'), frame)).toEqual({ data: [bytes, { long: bytes, at: new Date(0).toJSON() }] })
  expect(long.toJSON).not.toHaveBeenCalled()
})

test('a message that has lost a part is dropped, and the next one arrives', () => {
  const [sender, receiver] = [new SocketIoFrames('a'), new SocketIoFrames('b')]
  const [first, second, third] = ['x', 'y', 'z'].map((letter) => sender.split(letter.repeat(1_500_000)))
  const ends = [first[0], second[1], ...third].map((frame) => joined(receiver, frame)?.slice(-1))
  expect(ends).toEqual([undefined, undefined, undefined, 'z'])
})

test('while channels fail, own clients are served, each failure is logged once, and the adapter recovers', async () => {
  let isDown = true
  const failing =
    (method) =>
    (...args) =>
      isDown ? Promise.reject(new NitroError('Timeout', 'no node')) : node.channels[method](...args)
  const logger = { ...silentLogger, error: vi.fn() }
  const a = await serve({ channels: { publish: failing('publish'), subscribe: failing('subscribe') } }, { logger })
  const b = await serve(node)
  for (const text of ['one', 'two']) a.io.emit('say', text)
  await expect.poll(() => a.got, patience).toEqual(['one', 'two'])
  expect(logger.error).toHaveBeenCalledTimes(2)
  isDown = false
  a.io.emit('say', 'three')
  await expect.poll(() => b.got, patience).toEqual(['three'])
  await expect.poll(() => b.io.of('/').adapter.serverCount(), patience).toBe(2)
  b.io.emit('say', 'four')
  await expect.poll(() => a.got.at(-1), patience).toBe('four')
})

test('onGap gets the namespace, and another prefix is another group of servers', async () => {
  const onGap = vi.fn()
  const [a, b] = [await serve(node, { onGap }), await serve(node, { prefix: 'other' })]
  node.channelRelay.gap()
  await expect.poll(() => onGap.mock.calls, patience).toEqual([['/']])
  expect([await a.io.of('/').adapter.serverCount(), await b.io.of('/').adapter.serverCount()]).toEqual([1, 1])
})

test('a wrong host or base is refused at once', () => {
  expect(() => socketIoAdapter(node.store, { base })).toThrow('takes a node or a client')
  for (const options of [undefined, {}, { base: Server }])
    expect(() => socketIoAdapter(node, options)).toThrow('ClusterAdapterWithHeartbeat')
  expect(() => socketIoAdapter(node, { base, heartbeatTimeout: 0 })).toThrow('must be positive')
})
