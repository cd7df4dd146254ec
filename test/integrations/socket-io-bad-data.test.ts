/** Bad data of pages and of other publishers, and lasting trouble, end no process, hang no call and leave nothing behind. */
import { describe, expect, test } from 'vitest'
import { SocketIoFrames } from '../../src/integrations/socket-io/frames.ts'
import { clientAt, started, withUser } from '../channels/world.ts'
import { addPage, chat, serve } from './socket-io-world.ts'

const nested = (levels: number, inner = '1') => JSON.parse('['.repeat(levels) + inner + ']'.repeat(levels))
const circular = {}
circular.self = circular
const broadcast = (...data) => ({ type: 3, nsp: '/', data: { packet: { data } } })

function passed(message) {
  let whole
  const receiver = new SocketIoFrames('b')
  for (const frame of new SocketIoFrames('a').split(message)) receiver.join(frame, (one) => (whole = one))
  return whole
}

describe.for([
  ['circular', circular],
  ['very deep', nested(20_000)],
  ['a BigInt', 1n],
])('a value that is %s', ([, value]) => {
  test('in the data of one page leaves that data out of fetchSockets, and nothing else', async () => {
    const { world, n1, n2 } = await chat()
    addPage(n2.io.of('/'), 'bad')
    Object.assign(n2.io.of('/').sockets.get('bad'), { data: { value }, handshake: { url: '/', auth: { value } } })
    n2.io.of('/').sockets.get('n2').data.name = 'Ada'
    const found = await world.answer(n1.io.in(['n2', 'bad']).fetchSockets(), 100)
    expect(found.map(({ data, handshake }) => [data, handshake.url])).toEqual([
      [{ name: 'Ada' }, undefined],
      [{}, '/'],
    ])
    await world.run(2_000)
    expect([n1.gaps, n2.logger.error.mock.calls.length]).toEqual([[], 1])
  })

  test('in a broadcast throws nothing, and is one gap a second in its namespace', async () => {
    const { world, n1, n2 } = await chat()
    n1.io.of('/team')
    n2.io.emit('bad', value)
    await world.run(5)
    n2.io.timeout(1).emit('bad', value, () => undefined)
    n2.io.emit('next')
    await world.run(2_000)
    expect([n1.got, n1.gaps]).toEqual([['next'], ['/']])
  })

  test('in an answer is a gap for the caller alone, whose call ends with the other answers', async () => {
    const { world, n1, n2, n3 } = await chat()
    n2.io.of('/').removeAllListeners('who')
    n2.io.on('who', (answer) => answer(value))
    expect((await world.answer(n1.io.serverSideEmitWithAck('who'), 5_100)).sort()).toEqual(['c', 'n3'])
    expect([n1.gaps[0], n3.gaps]).toEqual(['/', []])
  })
})

test('a short message of a page does not grow on its way', () => {
  const value = nested(400, `{"${'k'.repeat(1_000)}": [${Array(1_000).fill('1e999').join()}]}`)
  expect(new SocketIoFrames('a').split(broadcast(value))[0].length).toBeLessThan(50_000)
  expect(passed(broadcast(value)).data.packet.data).toEqual([value])
  expect(() => passed(broadcast(Array(100).fill(Buffer.alloc(1 << 20))))).toThrow('over 64 MiB')
})

test('the key __proto__ stays a key', () => {
  const text = '{"__proto__": {"__proto__": "\\u0000", "far": 1e999}}'
  const [value] = passed(broadcast(JSON.parse(text))).data.packet.data
  expect(Object.entries(value)).toEqual(Object.entries(JSON.parse(text)))
  expect([Object.getPrototypeOf(value), {}.far]).toEqual([Object.prototype, undefined])
})

test('a handler of serverSideEmit that throws is logged, and is no gap', async () => {
  const { world, n1, n2 } = await chat()
  n2.io.on('fail', () => JSON.parse('{'))
  n1.io.serverSideEmit('fail')
  n1.io.emit('next')
  await world.run(100)
  expect([n2.got, n2.gaps, n2.logger.error.mock.calls.length]).toEqual([['next'], [], 1])
})

test('what a listener throws in socketsJoin reaches the caller, as it does without an adapter', async () => {
  const { n1 } = await chat()
  n1.io.of('/').sockets.get('n1').join = () => JSON.parse('{')
  expect(() => n1.io.socketsJoin('room')).toThrow(SyntaxError)
})

test('garbage on the channels is a gap and one error, and the servers go on', async () => {
  const { world, hosts, n1, n2, find } = await chat()
  const frames = new SocketIoFrames('stranger')
  const odd = [
    'text',
    5,
    { type: 3, nsp: '/', data: { opts: {} } },
    { type: 7, nsp: '/', data: { opts: { rooms: 5 } } },
  ]
  const garbage = ['', 'text', Uint8Array.of(1, 120, 1, 0), ...odd.flatMap((one) => frames.split(one))]
  for (const name of ['all/', 'servers', `to/${n1.io.of('/').adapter.uid}`])
    for (const value of garbage) await world.answer(hosts.n3.channels.publish(`socket.io/${name}`, value))
  n2.io.emit('next')
  expect(await find(n1.io)).toHaveLength(4)
  expect([n1.got, n1.gaps[0], n1.logger.error.mock.calls.length]).toEqual([['next'], '/', 1])
})

test('a page that never acknowledges costs no memory after the time limit of the call', async () => {
  const { world, n1, n2 } = await chat()
  const page = Object.assign(n2.io.of('/').sockets.get('n2'), { notifyOutgoingListeners: undefined })
  n1.io.timeout(500).emit('ask', () => undefined)
  await world.run(100)
  expect(page.acks.size).toBe(1)
  await world.run(500)
  expect(page.acks.size).toBe(0)
})

test('namespaces that come and go leave nothing behind, even while their server is cut off', async () => {
  const { world, hosts, c, faults } = await chat()
  const subscriptions = () => ['n1', 'n2', 'n3'].reduce((sum, name) => sum + hosts[name].channelRelay.channels.size, 0)
  const open = (from: number) => Array.from({ length: 300 }, (_, at) => c.io.of(`/doc-${from + at}`).adapter)
  const names = () => new Set(['n1', 'n2', 'n3'].flatMap((name) => [...hosts[name].channelRelay.channels.names()]))
  const before = names()
  for (const adapter of open(0)) void adapter.close()
  const adapters = open(300)
  await world.run(1_000)
  expect(subscriptions()).toBeGreaterThan(300)
  faults.cut('c')
  await world.run(1_000)
  for (const adapter of adapters) void adapter.close()
  faults.mend('c')
  await world.run(15_000)
  expect(names()).toEqual(before)
})

describe('a server that is a client', () => {
  test('and dies with events that have not left is a gap on the others', async () => {
    const { world, c, n2, faults } = await chat()
    faults.cut('c')
    c.io.emit('lost')
    await world.run(100)
    faults.kill('c')
    await world.run(4_000)
    expect([n2.got, n2.gaps]).toEqual([[], ['/']])
  })

  test('and has no permission says why, and its calls end at once with its own pages', async () => {
    const world = await started(1)
    const { io, gaps, logger } = serve(await clientAt(world, 'n1', 'client', await withUser(world)), 'd')
    addPage(io.of('/'), 'd')
    await world.run(1_000)
    expect(await world.answer(io.fetchSockets(), 10)).toHaveLength(1)
    expect([gaps[0], logger.error.mock.calls[0][0].reason]).toEqual(['/', expect.stringContaining('permission')])
  })

  test('and a worker closes only when what came before an overload has left, and the rest is a gap', async () => {
    const world = await started(1)
    const client = await clientAt(world, 'n1')
    const [server, worker] = [serve(world.node('n1'), 'n1'), serve(client, 'w', { emitOnly: true })]
    const got = addPage(server.io.of('/'), 'page')
    await world.run(1_000)
    const bytes = Buffer.alloc(1_000_000)
    for (let count = 0; count < 70; count++) worker.io.emit('file', bytes)
    await world.answer(worker.close().then(() => client.close()))
    await world.run(100)
    expect([got.length, server.gaps]).toEqual([68, ['/']])
  })
})
