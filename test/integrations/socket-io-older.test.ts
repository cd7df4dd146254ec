/** Servers of this release beside those of the previous one, which run the protocol of `socket.io-adapter` itself. `npm run e2e -- chat` has the real release. */
import { Server } from 'socket.io'
import { ClusterAdapterWithHeartbeat } from 'socket.io-adapter'
import { expect, onTestFinished, test } from 'vitest'
import { SocketIoFrames } from '../../src/integrations/socket-io/frames.ts'
import { addPage, chat, serve } from './socket-io-world.ts'

/** Its own timers run on the live clock, so they are too long to fire. */
function serveOlder(host) {
  const state = { isDead: false, heard: [] }
  class Older extends ClusterAdapterWithHeartbeat {
    frames = new SocketIoFrames(this.uid)
    constructor(namespace) {
      super(namespace, { heartbeatInterval: 1e9, heartbeatTimeout: 1e9 })
      const take = (message) => state.heard.push(message) && this.onMessage(message, '')
      for (const name of [`all${namespace.name}`, `to/${this.uid}`])
        void host.channels.subscribe(
          `socket.io/${name}`,
          ({ value }) => state.isDead || this.frames.join(value, take),
          { onGap() {} },
        )
      onTestFinished(() => {
        state.isDead = true
        this.close()
      })
    }
    doPublish = (message) => this.send(`all${this.nsp.name}`, message)
    doPublishResponse = (requester, response) => this.send(`to/${requester}`, response)
    async send(name, message) {
      if (!state.isDead) void host.channels.publish(`socket.io/${name}`, this.frames.split(message)[0])
    }
  }
  const io = new Server({ adapter: Older })
  io.on('who', (answer) => answer('old'))
  return Object.assign(state, { io, got: addPage(io.of('/'), 'old'), team: addPage(io.of('/team'), 'old member') })
}

async function mixed() {
  const setting = await chat()
  addPage(setting.n1.io.of('/team'), 'member')
  const old = serveOlder(setting.hosts.n3)
  await setting.world.run(1_000)
  return { ...setting, old }
}

test('in a rollback, both releases hear, find and answer each other, once', async () => {
  const { world, n1, old, find } = await mixed()
  n1.io.emit('new')
  await world.run(100)
  old.io.emit('old')
  for (const { io } of [n1, old]) {
    expect(await find(io)).toEqual(['c', 'n1', 'n2', 'n3', 'old'])
    expect(await find(io.of('/team'))).toEqual(['member', 'old member'])
    expect(await world.answer(io.serverSideEmitWithAck('who'))).toHaveLength(4)
    expect(await world.answer(io.timeout(20_000).emitWithAck('ask'))).toHaveLength(5)
  }
  for (const { got } of [n1, old]) expect(got).toEqual(['new', 'old', 'ask', 'ask'])
  expect(n1.gaps).toEqual([])
})

test('a server that starts, a worker and a new namespace find the older pages in their first call', async () => {
  const { world, n2, old, connect, find } = await mixed()
  const worker = serve(await connect('w'), 'w', { emitOnly: true })
  for (const { io } of [worker, n2]) expect(await find(io.of('/team'))).toEqual(['member', 'old member'])
  expect(await find(serve(await connect('d'), 'd').io.of('/team'))).toEqual(['member', 'old member'])
  worker.io.emit('done')
  await world.run(100)
  expect([old.got, await old.io.of('/').adapter.serverCount()]).toEqual([['done'], 6])
})

test('older servers get heartbeats in each of their namespaces, and only while one is there', async () => {
  const { world, hosts, n1, old } = await mixed()
  old.heard.length = 0
  await world.run(8_000)
  expect(old.heard.filter(({ nsp }) => nsp === '/team')).toHaveLength(2)
  for (const { adapter } of old.io._nsps.values()) void adapter.close()
  old.isDead = true
  await world.run(2_000)
  let count = 0
  for (const name of ['all/', 'all/team'])
    await world.answer(hosts.n2.channels.subscribe(`socket.io/${name}`, () => count++))
  await world.run(20_000)
  expect([count, n1.gaps]).toEqual([0, []])
})

test('calls outlast an older server that has crashed, and its return is a gap, too', async () => {
  const { world, n1, old, find, forgetGaps } = await mixed()
  old.isDead = true
  const found = Promise.all([n1.io.fetchSockets(), n1.io.of('/team').fetchSockets()])
  expect((await world.answer(found, 4_500)).map(({ length }) => length)).toEqual([4, 1])
  await world.run(1)
  expect(n1.gaps).toContain('/team')
  forgetGaps()
  old.isDead = false
  old.io.emit('back')
  await world.run(2_000)
  expect([await find(n1.io.of('/team')), n1.gaps[0]]).toEqual([['member', 'old member'], '/'])
})

test('neither release waits for a server that has closed and then emits', async () => {
  const { world, n1, n2, old } = await mixed()
  await world.answer(n1.close())
  n1.io.emit('left')
  await world.run(100)
  expect(await world.answer(old.io.fetchSockets(), 100)).toHaveLength(4)
  void old.io.of('/').adapter.close()
  old.io.emit('left')
  await Promise.resolve()
  old.isDead = true
  await world.run(100)
  expect(await world.answer(n2.io.fetchSockets(), 100)).toHaveLength(3)
})

test('an older server does not wait for the answer to a request that was lost in a gap', async () => {
  const { world, hosts, old } = await mixed()
  let isDeaf = false
  const { publish, subscribe } = hosts.n2.channels
  const lossy = (name, handler, options) => subscribe(name, (message) => isDeaf || handler(message), options)
  serve({ store: hosts.n2.store, channels: { publish, subscribe: lossy } }, 'd')
  await world.run(1_000)
  isDeaf = true
  const found = old.io.fetchSockets()
  await world.run(100)
  isDeaf = false
  hosts.n2.channelRelay.gap()
  expect(await world.answer(found, 100)).toHaveLength(5)
  await world.run(100)
  expect(await old.io.of('/').adapter.serverCount()).toBe(6)
})
