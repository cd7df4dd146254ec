/** Every callback runs in the context of `AsyncLocalStorage` in which it was registered, whichever request causes the call. */
import { AsyncLocalStorage } from 'node:async_hooks'
import { setImmediate } from 'node:timers/promises'
import { Server } from 'socket.io'
import { ClusterAdapterWithHeartbeat as base } from 'socket.io-adapter'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { bindContext, silentLogger } from '../base/index.ts'
import { connect, openNode } from '../src/index.ts'
import { defineGossip, openMesh } from '../src/platform/mesh/public.ts'
import { createApp } from '../src/platform/service/index.ts'
import { socketIoAdapter } from '../src/integrations/index.ts'
import { guardedLogger, whenAborted } from '../src/waiting/index.ts'
import { World } from './node/world.ts'

const tenant = new AsyncLocalStorage()
const edit = (note) => note.change((doc) => doc.counter('n').add(1))
const fail = () => Promise.reject(new Error('expected'))
const ofOther = (run) => tenant.run('other', run)

function closed(resource, method = 'close') {
  onTestFinished(() => resource[method]())
  return resource
}

const appOn = (cluster, options) => closed(createApp({ cluster, logger: silentLogger, ...options }))
const ignoreEnd = (promise) => void promise.catch(() => undefined)

/** Starts the app as another tenant, so that only the registration has the expected context. */
async function started(app, cause) {
  await ofOther(() => app.start())
  return cause
}

/** Calls `heard` in the body of a loop, from its second round on. */
async function loop(items, heard, cause) {
  const iterator = closed(items[Symbol.asyncIterator](), 'return')
  await iterator.next()
  ignoreEnd(iterator.next().then(heard))
  return cause
}

/** Each row registers `heard` under a name of its own, and returns a function that causes the call. */
const callbacks = {
  async 'the handler of a channel'({ channels }, name, heard) {
    closed(await channels.subscribe(name, heard))
    return () => channels.publish(name, '')
  },
  async 'the handler of a channel that is behind'({ channels }, name, heard) {
    closed(await channels.subscribe(name, async (message) => message.text() === 'last' && heard()))
    return () => Promise.all(['first', 'last'].map((text) => channels.publish(name, text)))
  },
  async 'a listener for other servers of Socket.IO'(host, name, heard) {
    const serve = () => new Server({ adapter: socketIoAdapter(host, { base, prefix: name }) })
    const [a, b] = [serve(), ofOther(serve)]
    const [mine, theirs] = ofOther(() => [a.of('/late'), b.of('/late')])
    for (const { adapter } of [mine, theirs, a.of('/'), b.of('/')]) closed(adapter)
    mine.on('news', heard)
    await expect.poll(() => theirs.adapter.serverCount()).toBe(2)
    return () => theirs.serverSideEmit('news')
  },
  async 'the loop over a watch'({ store }, name, heard) {
    const { revision } = await store.put(name, '')
    return loop(store.watch({ key: name, fromRevision: revision }), heard, () => store.put(name, ''))
  },
  'the loop over follow': ({ store }, name, heard) =>
    loop(store.follow({ prefix: name }), heard, () => store.put(name, '')),
  'the loop over an election': ({ sync }, name, heard) =>
    loop(sync.observe(name), heard, async () => closed(await sync.leader(name), Symbol.asyncDispose)),
  async 'the listener of engine.watch'({ engine, store }, name, heard) {
    const { revision } = await store.put(name, '')
    const range = { start: Buffer.from(name), end: Buffer.from(`${name}\0`) }
    const request = { range, fromRevision: revision + 1, puts: true, creditBytes: 1 << 20, progressMs: 0 }
    closed(engine.watch(request, { opened() {}, progress() {}, ended() {}, delivered: heard }))
    return () => store.put(name, '')
  },
  async 'the subscriber of a mirror'({ store }, name, heard) {
    const collection = store.collection(`${name}/`)
    const mirror = closed(await ofOther(() => collection.mirror()))
    mirror.subscribe(() => mirror.get('a') && heard())
    return () => collection.put('a', 1)
  },
  'the function of an update that waits for another'({ store }, name, heard) {
    ignoreEnd(ofOther(() => Promise.all([1, 2, 3].map(() => store.update(name, () => 'other')))))
    ignoreEnd(store.update(name, (entry) => (entry && heard(), 'mine')))
  },
  async 'the function of withLock'({ sync }, name, heard) {
    const lock = await ofOther(() => sync.lock(name))
    ignoreEnd(sync.withLock(name, heard))
    return () => lock.unlock()
  },
  async 'the signal of a lock'({ sync }, name, heard) {
    const lock = await sync.lock(name)
    lock.signal.addEventListener('abort', heard)
    return () => lock.unlock()
  },
  async 'the signal of a session'(host, _, heard) {
    const session = await host.session()
    session.signal.addEventListener('abort', heard)
    return () => session.close()
  },
  'a scheduled job': ({ sync }, name, heard) => void closed(sync.once({ name, everyMs: 10 }, heard), 'stop'),
  'onError of a scheduled job': ({ sync }, name, onError) =>
    void closed(sync.once({ name, everyMs: 10, onError }, fail), 'stop'),
  'the work of assign': ({ sync }, group, heard) => void closed(sync.assign({ group, items: ['a'] }, heard), 'leave'),
  'onError of assign': ({ sync }, group, onError) =>
    void closed(sync.assign({ group, items: ['a'], onError }, fail), 'leave'),
  'the signal of an assigned item': ({ sync }, group, heard) =>
    new Promise((resolve) => {
      const member = sync.assign({ group, items: ['a'] }, ({ signal }) => {
        signal.addEventListener('abort', heard)
        resolve(() => member.leave())
      })
    }),
  async 'a listener for local changes of a document'({ store }, name, heard) {
    const note = closed(await store.doc(name))
    note.on('change', heard)
    return () => edit(note)
  },
  async 'a subscriber to remote changes of a document'({ store }, name, heard) {
    const [note, other] = (await ofOther(() => Promise.all([store.doc(name), store.doc(name)]))).map((one) =>
      closed(one),
    )
    note.subscribe(heard)
    return () => edit(other)
  },
  async 'a listener for the deletion of a document'({ store }, name, heard) {
    const note = closed(await store.doc(name))
    await edit(note).anchored()
    note.on('deleted', heard)
    return () => store.deleteDoc(name)
  },
  async 'the watcher of a presence'({ store }, name, heard) {
    const [mine, other] = [closed(await store.presence(name)), closed(await store.presence(name))]
    mine.watch(heard)
    return () => other.set(1)
  },
  async 'the callback of updates.follow'({ store }, name, heard) {
    const log = await store.updates(name)
    const { signal } = closed(new AbortController(), 'abort')
    await new Promise((resolve) =>
      ignoreEnd(log.follow(({ updates }) => (updates.length > 0 ? heard() : resolve()), { signal })),
    )
    return () => log.append(Uint8Array.of(0, 0))
  },
  'the handler of a topic'(host, name, heard) {
    const app = appOn(host).subscribe(name, heard)
    return started(app, () => app.broadcast(name, 1))
  },
  'the handler of a service'(host, name, heard) {
    const app = appOn(host, { name }).handle({ run: () => heard() })
    return started(app, () => app.call(name, 'run'))
  },
  'the generator of a service'(host, name, heard) {
    const app = appOn(host, { name }).handle({
      async *run() {
        yield 1
        heard()
      },
    })
    return started(app, async () => {
      for await (const answer of app.callMany(name, 'run')) void answer
    })
  },
  'the signal of a call'(host, name, heard) {
    const caller = new AbortController()
    const app = appOn(host, { name }).handle({
      run(_, { signal }) {
        signal.addEventListener('abort', heard)
        ofOther(() => caller.abort())
        return whenAborted(signal)
      },
    })
    return started(app, () => ignoreEnd(app.call(name, 'run', 1, { signal: caller.signal })))
  },
  'the logger of an app'(host, name, heard) {
    const app = appOn(host, { name, logger: { warn() {}, info() {}, debug() {}, error: heard } })
    ofOther(() => app.handle({ fail }))
    return started(app, () => ignoreEnd(app.call(name, 'fail')))
  },
  async 'the worker of a queue'(host, name, heard) {
    const queue = ofOther(() => appOn(host).queue(name))
    await ofOther(() => queue.work(() => {}).close())
    await queue.work(heard).ready()
    return () => queue.add(1)
  },
  async 'the consumer of a stream'(host, name, heard) {
    const stream = ofOther(() => appOn(host).stream(name))
    await ofOther(() => stream.append(0))
    stream.consume('all', ({ value }) => value === 1 && heard(), { from: 'earliest' })
    return () => stream.append(1)
  },
  async 'the loop over a configuration'(host, name, heard) {
    const app = appOn(host, { name })
    const config = await ofOther(() => app.config({ sources: [app.settings()] }))
    return loop(config, heard, () => app.settings().set('mode', 'blue'))
  },
}

async function contextOf(register) {
  let heard
  const context = new Promise((resolve) => (heard = () => resolve(tenant.getStore())))
  const cause = await tenant.run('registered', () => register(heard))
  // Work that the registration has begun must not be what calls back.
  for (let turn = 0; turn < 5; turn++) await setImmediate()
  await ofOther(() => cause?.())
  return context
}

describe.for(['a node', 'a node in a thread', 'a client'])('on %s', (kind) => {
  let node, host
  beforeAll(async () => {
    await tenant.run('opener', async () => {
      node = await openNode({ listen: '127.0.0.1:0', thread: kind === 'a node in a thread' })
      await node.ready()
      host = kind === 'a client' ? await connect({ endpoints: [node.address] }) : node
    })
  }, 60_000)
  afterAll(() => host.close().then(() => node.close()))

  test.for(Object.keys(callbacks).map((what, at) => [what, `row-${at}`]))(
    '%s keeps its context',
    async ([what, name]) => {
      expect(await contextOf((heard) => callbacks[what](host, name, heard))).toBe('registered')
    },
  )
})

const meshAt = async (options) => closed(await openMesh({ name: 'shed', listen: '127.0.0.1:0', ...options }))

/** A client of a simulated node that can be restarted. */
async function simulated(options) {
  const world = closed(new World(), 'stop')
  let [node] = await ofOther(() => world.form('a'))
  const client = await connect({ endpoints: ['a:1'], ports: world.clientPorts, ...options })
  onTestFinished(() => client.close().then(() => node.close()))
  const stop = () => node.close()
  return { client, stop, restart: async () => (node = await stop().then(() => world.open('a'))) }
}

/** These need a node, a client or a mesh of their own. */
const others = {
  async 'onGap of a channel'(onGap) {
    const { client, restart } = await ofOther(simulated)
    await client.channels.subscribe('a', () => {}, { onGap })
    return restart
  },
  async 'onWarning of a client'(onWarning) {
    const { client, stop } = await simulated({ onWarning })
    const note = await client.store.doc('a')
    return async () => {
      await stop()
      edit(note)
      await note.close().catch(() => undefined)
    }
  },
  async 'onError of a job whose client closes'(onError) {
    const { client } = await ofOther(simulated)
    client.sync.once({ name: 'a', everyMs: 1000, onError }, () => {})
    return () => client.close()
  },
  'the child of a logger'(info) {
    const logger = guardedLogger({ ...silentLogger, info, child: undefined })
    return () => logger.child({}).info({}, 'a line')
  },
  async 'the subscriber of a mesh'(heard) {
    const mesh = await ofOther(meshAt)
    mesh.subscribe('a', heard)
    return () => mesh.publish('a', 1)
  },
  async 'the watcher of a mesh'(heard) {
    const mesh = await ofOther(meshAt)
    mesh.watch(heard)
    return () => meshAt({ join: [mesh.address] })
  },
  async 'the watcher of the presence in a mesh'(heard) {
    const mesh = await ofOther(meshAt)
    mesh.presence.watch(heard)
    return async () => (await meshAt({ join: [mesh.address] })).presence.set(1)
  },
  async 'the timer of a gossip protocol'(heard) {
    const protocol = defineGossip({ name: 'a', version: 1, start() {}, message() {} })
    const mesh = await meshAt({ protocols: [protocol] })
    return () => mesh.protocol(protocol).after(0, heard)
  },
}

test.for(Object.keys(others))('%s keeps its context', async (what) => {
  expect(await contextOf(others[what])).toBe('registered')
})

test('a context that one call of a callback enters does not stay for the next', () => {
  const callback = tenant.run('registered', bindContext, () => {
    const found = tenant.getStore()
    tenant.enterWith('entered')
    return found
  })
  expect([callback(), callback()]).toEqual(['registered', 'registered'])
})

test('a handler inherits neither the lock nor the deadline of the code that has subscribed it', async () => {
  const node = closed(await openNode())
  const app = appOn(node, { name: 'shop' })
  let settle
  const outcome = new Promise((resolve) => (settle = resolve))
  const handler = () => settle(Promise.all([node.sync.withLock('a', () => 'locked'), app.call('shop', 'ping')]))
  const caller = new AbortController()
  app.handle({
    ping: () => 'pong',
    subscribe: (_, { signal }) =>
      node.sync.withLock('a', async () => {
        await node.channels.subscribe('a', handler)
        caller.abort()
        await whenAborted(signal)
        await node.channels.publish('a', '')
      }),
  })
  await app.start()
  ignoreEnd(app.call('shop', 'subscribe', 1, { signal: caller.signal }))
  expect(await outcome).toEqual(['locked', 'pong'])
})
