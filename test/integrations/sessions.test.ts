import { EventEmitter, once } from 'node:events'
import { promisify } from 'node:util'
import fastifyCookie from '@fastify/cookie'
import fastifySession from '@fastify/session'
import express from 'express'
import session from 'express-session'
import fastify from 'fastify'
import { describe, expect, test, vi } from 'vitest'
import { sessionStore } from '../../src/integrations/index.ts'
import { captureWarnings } from '../support/warnings.ts'
import { begin, passWallTime, serve } from './world.ts'

const hour = 3_600_000
const common = { secret: 's'.repeat(32), saveUninitialized: false, rolling: true }
const slow = new EventEmitter()
const call = (target, method, ...args) => promisify(target[method]).apply(target, args)

async function handle(request) {
  const { query } = request
  if ('slow' in query) await new Promise((resolve) => slow.emit('waiting', resolve))
  if ('regenerate' in query) await call(request.session, 'regenerate')
  if ('user' in query) request.session.user = query.user
  if ('age' in query) request.session.cookie.maxAge = Number(query.age)
  if ('save' in query) await call(request.session, 'save')
  if ('undo' in query) request.session.user = query.undo
  if ('destroy' in query) await call(request.session, 'destroy')
  return request.session?.user ?? 'nobody'
}

/** Begins a request that has read its session, and returns the function that lets it finish. */
async function hold(send, query, cookie) {
  const response = send(`/?slow&${query}`, cookie)
  const [resume] = await once(slow, 'waiting')
  return async () => {
    resume()
    expect((await response).status).toBe(200)
  }
}

function onExpress(store, cookie: object = { maxAge: hour }, options = {}, resave = false) {
  const sessions = sessionStore(store, { base: session.Store, ...options })
  const app = express().use(session({ ...common, resave, cookie, store: sessions }))
  return serve(app.use((request, response) => handle(request).then((text) => response.send(text))))
}

async function onFastify(store, cookie: object = { maxAge: hour }, options = {}, adapt = (sessions) => sessions) {
  const app = fastify().register(fastifyCookie)
  await app.register(fastifySession, {
    ...common,
    cookie: { secure: false, ...cookie },
    store: adapt(sessionStore(store, options)),
  })
  await app.route({ method: 'GET', url: '/', handler: handle }).ready()
  return serve(app.server)
}

/** Up to version 11.1, Fastify saves every session with `set`. */
const onOlderFastify = (store, cookie?: object, options?: object) =>
  onFastify(store, cookie, options, (sessions) => ({
    ...sessions,
    compareAndSet: (id, _, value, done) => sessions.set(id, value, done),
  }))

async function logIn(send) {
  const { cookie } = await send('/?user=ann')
  return { send, cookie, user: async () => (await send('/', cookie)).text }
}

describe.each([
  ['Express', onExpress],
  ['Fastify', onFastify],
])('%s', (_, start) => {
  test('a login and a logout hold on three replicas through a rolling restart', async () => {
    const { world, stores } = await begin(3)
    const replicas = await Promise.all(stores.map((store) => start(store)))
    const [stays, leaves] = [await logIn(replicas[0]), await logIn(replicas[1])]
    await replicas[2]('/?destroy', leaves.cookie)
    for (const [at, name] of world.names.entries()) {
      world.crash(name)
      world.restart(name)
      await world.until(() => world.converged(), 20_000)
      expect((await replicas[at]('/', stays.cookie)).text).toBe('ann')
      expect((await replicas[at]('/', leaves.cookie)).text).toBe('nobody')
    }
  })

  // tj/connect-redis#328, jdesboeufs/connect-mongo#471
  test.each([
    ['user=bob', 'destroy'],
    ['touch', 'destroy'],
    ['user=bob', 'regenerate'],
    ['touch', 'regenerate'],
  ])('a slow request (%s) does not undo %s', async (query, end) => {
    const { store } = await begin()
    const { send, cookie, user } = await logIn(await start(store))
    const finish = await hold(await start(store), query, cookie)
    await send(`/?${end}`, cookie)
    passWallTime(120_000)
    await finish()
    expect(await user()).toBe('nobody')
  })

  test('a request that outlasts all traces of a logout does not undo it', async () => {
    const { store, pass, keyCount } = await begin()
    const { send, cookie, user } = await logIn(await start(store))
    const finish = await hold(send, 'user=bob', cookie)
    await send('/?destroy', cookie)
    await pass(305_000)
    expect(await keyCount()).toBe(0)
    await finish()
    expect(await user()).toBe('nobody')
  })

  test('a regenerated session works under its new cookie', async () => {
    const { send, cookie } = await logIn(await start((await begin()).store))
    const next = await send('/?regenerate&user=bob', cookie)
    expect((await send('/', next.cookie)).text).toBe('bob')
  })

  // tj/connect-redis#144 and #239
  test.each([
    [{ maxAge: 5_000 }, {}],
    [{}, { ttlMs: 5_000 }],
  ])('a session slides, and then leaves no key (%j, %j)', async (cookie, options) => {
    const { store, pass, keyCount } = await begin()
    const { user } = await logIn(await start(store, cookie, options))
    for (let i = 0; i < 4; i++) {
      await pass(3_000)
      expect(await user()).toBe('ann')
    }
    await pass(7_000)
    expect(await keyCount()).toBe(0)
  })

  test.each([200, hour, 1e13, undefined])('a login with maxAge %s ends by the wall clock', async (maxAge) => {
    const { store, keyCount } = await begin()
    const { user } = await logIn(await start(store, { maxAge }))
    passWallTime((maxAge ?? 24 * hour) - 1)
    expect(await user()).toBe('ann')
    passWallTime(maxAge ?? 24 * hour)
    expect([await user(), await keyCount()]).toEqual(['nobody', 1])
  })

  test('many concurrent changes take at most one read and one write each', async () => {
    const { store, calls } = await begin()
    const { send, cookie } = await logIn(await start(store))
    calls.length = 0
    await Promise.all(Array.from({ length: 10 }, (_, at) => send(`/?user=${at}`, cookie)))
    expect(calls.length).toBeLessThanOrEqual(20)
  })
})

// valery-barysok/session-file-store#55, jcs224/hono_sessions#30
describe.each([
  ['Express with resave', (store) => onExpress(store, undefined, {}, true)],
  ['Fastify', onFastify],
  ['Fastify without compareAndSet', onOlderFastify],
  ['Fastify with renewLazily', (store) => onFastify(store, undefined, { renewLazily: true })],
])('%s', (kind, start) => {
  test.each(['read', 'save'])(
    'a slow request (%s) keeps the content and the age that another has set',
    async (query) => {
      const { send, cookie, user } = await logIn(await start((await begin()).store))
      passWallTime(120_000)
      const finish = await hold(send, query, cookie)
      await send(`/?user=bob&age=${100 * hour}`, cookie)
      await finish()
      passWallTime(50 * hour)
      expect(await user()).toBe('bob')
    },
  )

  test('a request that renews its session twice keeps the change of another', async () => {
    const { send, cookie, user } = await logIn(await start((await begin()).store))
    const finish = await hold(send, 'age=500000&save', cookie)
    await send('/?user=bob', cookie)
    await finish()
    expect(await user()).toBe('bob')
  })

  test('a slow request does not shorten a session that another has renewed', async () => {
    const { send, cookie, user } = await logIn(await start((await begin()).store))
    passWallTime(120_000)
    const finish = await hold(send, 'read', cookie)
    passWallTime(hour / 2)
    await user()
    await finish()
    passWallTime(hour - 1)
    expect(await user()).toBe('ann')
  })

  test.each(['read', 'user=bob'])('a slow request (%s) does not undo clear', async (query) => {
    const { store, keyCount } = await begin()
    const { send, cookie } = await logIn(await start(store))
    passWallTime(120_000)
    const finish = await hold(send, query, cookie)
    await call(sessionStore(store), 'clear')
    await finish()
    expect(await keyCount()).toBe(0)
  })

  test('an unchanged session is written only to renew it, and a change that is taken back is written', async () => {
    const { store, calls } = await begin()
    const { send, cookie, user } = await logIn(await start(store))
    passWallTime(1_000)
    await user()
    expect(calls.filter((name) => name !== 'get')).toHaveLength(/Express|renewLazily/.test(kind) ? 1 : 2)
    await send('/?user=bob&save&undo=ann', cookie)
    for (let i = 0; i < 3; i++) {
      passWallTime(hour * 0.6)
      expect(await user()).toBe('ann')
    }
    const [stored] = Object.values(await call(sessionStore(store), 'all'))
    expect(Object.keys(stored).filter((name) => !name.includes('fastify'))).toEqual(['cookie', 'user'])
  })
})

test.each([onFastify, onOlderFastify])('a session of Fastify lasts as long as its latest cookie', async (start) => {
  const { user } = await logIn(await start((await begin()).store))
  passWallTime(50_000)
  await user()
  passWallTime(hour - 1)
  expect(await user()).toBe('ann')
})

test('outside a framework, get gives a plain object, and set writes it back unchanged', async () => {
  const sessions = sessionStore((await begin()).store)
  await call(sessions, 'set', 'a', { cookie: {}, user: 'ann' })
  const read = await call(sessions, 'get', 'a')
  expect(Object.getPrototypeOf(read)).toBe(Object.prototype)
  await call(sessions, 'set', 'a', { cookie: {}, user: 'bob' })
  await call(sessions, 'set', 'a', read)
  expect(await call(sessions, 'get', 'a')).toEqual({ cookie: {}, user: 'ann' })
})

// jdesboeufs/connect-mongo#390
test('an unchanged session takes one read while little time has passed', async () => {
  const { store, calls } = await begin()
  const { user } = await logIn(await onExpress(store))
  passWallTime(59_000)
  expect([await user(), calls]).toEqual(['ann', ['commit', 'get']])
})

// tj/connect-redis#285
test('a slow touch keeps the content and the age that another request has set', async () => {
  const { send, cookie, user } = await logIn(await onExpress((await begin()).store))
  const finish = await hold(send, 'touch', cookie)
  await send(`/?user=bob&age=${100 * hour}`, cookie)
  passWallTime(120_000)
  await finish()
  passWallTime(50 * hour)
  expect(await user()).toBe('bob')
})

test('a slow touch renews a session that another request wrote long ago', async () => {
  const { send, cookie, user } = await logIn(await onExpress((await begin()).store))
  const finish = await hold(send, 'touch', cookie)
  await send('/?user=bob', cookie)
  passWallTime(hour / 2)
  await finish()
  passWallTime(hour - 1)
  expect(await user()).toBe('bob')
})

test('a touch that shortens the age takes effect, and keeps newer content', async () => {
  const { send, cookie, user } = await logIn(await onExpress((await begin()).store))
  const finish = await hold(send, 'age=5000', cookie)
  await send('/?user=bob', cookie)
  await finish()
  expect(await user()).toBe('bob')
  passWallTime(5_000)
  expect(await user()).toBe('nobody')
})

// tj/connect-redis#259, jdesboeufs/connect-mongo#351
test('a touch stores the new expiry of the cookie', async () => {
  const { store } = await begin()
  const { user } = await logIn(await onExpress(store))
  passWallTime(hour / 2)
  await user()
  const [stored] = Object.values(await call(sessionStore(store), 'all'))
  expect(Date.parse(stored.cookie.expires)).toBe(vi.getMockedSystemTime().getTime() + hour)
})

test('neither a touch in flight nor a copy of a session undoes destroy', async () => {
  const sessions = sessionStore((await begin()).store)
  await call(sessions, 'set', 'a', { user: 'ann' })
  await Promise.all([call(sessions, 'touch', 'a', {}), call(sessions, 'destroy', 'a')])
  await call(sessions, 'set', 'a', { user: 'ann' })
  expect(await call(sessions, 'get', 'a')).toBeNull()
})

// tj/connect-redis#321
test('all, length and clear leave out ended sessions and other prefixes', async () => {
  const { store } = await begin()
  const [sessions, ...others] = ['s', 's2', 's/admin'].map((prefix) => sessionStore(store, { prefix }))
  for (const one of [sessions, ...others]) for (const id of 'abc') await call(one, 'set', id, { id })
  await call(sessions, 'destroy', 'b')
  await call(sessions, 'set', 'c', { cookie: { expires: new Date(0) } })
  expect(await call(sessions, 'all')).toEqual({ a: { id: 'a' } })
  await call(sessions, 'clear')
  expect(await Promise.all([sessions, ...others].map((one) => call(one, 'length')))).toEqual([0, 3, 3])
})

test('a failure goes to the callback, or else to a warning', async () => {
  const sessions = sessionStore((await begin()).store)
  const warnings = captureWarnings()
  const large = { text: 'x'.repeat(20_000_000) }
  void sessions.set('a', large)
  await expect(call(sessions, 'set', 'a', large)).rejects.toMatchObject({ code: 'ValueTooLarge' })
  expect(warnings()).toEqual([expect.stringContaining('had no callback')])
})

// expressjs/session#607
test('without a callback the methods return promises, and with one they return nothing', async () => {
  const sessions = sessionStore((await begin()).store, { base: session.Store })
  captureWarnings()
  const ids = ['a/b', 'c', 'd'.repeat(300)]
  for (const id of ids) await sessions.set(id, { user: 'ann' })
  await sessions.compareAndSet('c', 'c', { user: 'bob' })
  expect(await sessions.touch('c', {})).toBeUndefined()
  expect([await sessions.get('c'), await sessions.get('e')]).toEqual([{ user: 'bob' }, null])
  await sessions.destroy('c')
  await expect(sessions.compareAndSet('c', 'c', {})).rejects.toMatchObject({ code: 'ENOENT' })
  expect((await sessions.ids()).sort()).toEqual([ids[0], ids[2]])
  expect([await call(sessions, 'ids'), await sessions.length()]).toEqual([Object.keys(await sessions.all()), 2])
  await new Promise((resolve) => expect(sessions.clear(resolve)).toBeUndefined())
  expect(await sessions.ids()).toEqual([])
})

test('a mistake in the setup names its remedy', async () => {
  const { store, world } = await begin()
  expect(() => sessionStore(world.node('n1'))).toThrow('node.store')
  expect(() => sessionStore(store, { ttlMs: 0 })).toThrow('above 0')
  for (const base of [undefined, session]) expect(() => onExpress(store, {}, { base })).toThrow('base: session.Store')
})

test('a logout works when there is no room for its mark', async () => {
  const { store, world, answer } = await begin()
  const sessions = sessionStore(store)
  await call(sessions, 'set', 'a', { user: 'ada' })
  // As for a session from before the upgrade, the rewrite frees no automatic lease.
  await store.put('sessions/=a', '', { ignoreValue: true })
  await answer(world.node('n1').admin.configure({ quotaKeys: 1 }))
  await call(sessions, 'destroy', 'a')
  expect(await call(sessions, 'get', 'a')).toBeNull()
})

// tj/connect-redis#198
test.each([
  ['Express', onExpress],
  ['Fastify', onFastify],
])('a heartbeat outside any request keeps a session of %s alive, and revives none', async (_, start) => {
  const { store } = await begin()
  const { user } = await logIn(await start(store))
  const sessions = sessionStore(store)
  const [id] = Object.keys(await call(sessions, 'all'))
  const beatAfter = async (ms) => {
    passWallTime(ms)
    await call(sessions, 'touch', id, await call(sessions, 'get', id))
  }
  for (let i = 0; i < 3; i++) await beatAfter(hour * 0.6)
  expect(await user()).toBe('ann')
  await beatAfter(hour)
  expect(await user()).toBe('nobody')
})

test('a touch keeps an expiry that the framework has fixed, or that has no age', async () => {
  const sessions = sessionStore((await begin()).store)
  const expires = new Date(vi.getMockedSystemTime().getTime() + hour)
  const cookies = Object.entries({ a: { expires, originalMaxAge: hour }, b: { expires: expires.toJSON() } })
  for (const method of ['set', 'touch']) {
    for (const [id, cookie] of cookies) await call(sessions, method, id, { cookie })
    passWallTime(hour / 2)
  }
  expect(await call(sessions, 'length')).toBe(0)
})

// jdesboeufs/connect-mongo#482
test.each([
  '[object Object]',
  'null',
  '{"cookie":{},"user":"ann"}',
  '{"name":"a","value":null}',
  '{"name":"a","value":"text"}',
])('a session that was overwritten with %s counts as ended', async (text) => {
  captureWarnings()
  const { store } = await begin()
  const { user } = await logIn(await onExpress(store))
  const { entries } = await store.range({ prefix: 'sessions/' })
  await store.put(entries[0].key, text)
  expect([await user(), await call(sessionStore(store), 'length')]).toEqual(['nobody', 0])
})

// compasjs/compas#267
test.each(['session', '60000', Infinity])('a maxAge of %s fails the request, and not the process', async (maxAge) => {
  const { store, keyCount } = await begin()
  const send = await onFastify(store, { maxAge })
  expect((await send('/?user=ann')).text).toContain('cookie.maxAge must be')
  expect(await keyCount()).toBe(0)
})

test('a number is the same id of a session as its text', async () => {
  const sessions = sessionStore((await begin()).store, { base: session.Store })
  const read = () => Promise.all([5, '5'].map(async (id) => (await call(sessions, 'get', id))?.user))
  await call(sessions, 'set', 5, { cookie: { maxAge: hour }, user: 'ada' })
  expect(await read()).toEqual(['ada', 'ada'])
  await call(sessions, 'destroy', '5')
  expect(await read()).toEqual([undefined, undefined])
})
