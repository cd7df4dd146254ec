/** Requests of one visitor that overlap, on two replicas. */
import { promisify } from 'node:util'
import fastifyCookie from '@fastify/cookie'
import fastifySession from '@fastify/session'
import express from 'express'
import session from 'express-session'
import fastify from 'fastify'
import { describe, expect, test, vi } from 'vitest'
import { sessionStore } from '../../src/integrations/index.ts'
import { begin, passWallTime, serve } from './world.ts'

const hour = 3_600_000
const common = { secret: 's'.repeat(32), saveUninitialized: false, cookie: { maxAge: hour, secure: false } }
const call = (target, method) => promisify(target[method]).call(target)

function onExpress(store, handle, report) {
  const app = express().use(session({ ...common, resave: false, store: sessionStore(store, { base: session.Store }) }))
  app.use((request, response, next) => handle(request).then((text) => response.send(text), next))
  return serve(
    app.use((error, _request, _response, next) => {
      report(error)
      next(error)
    }),
  )
}

async function onFastify(store, handle, report, adapt = (sessions) => sessions) {
  const stream = { write: (line) => report(JSON.parse(line).err) }
  const app = fastify({ logger: { level: 'error', stream } }).register(fastifyCookie)
  await app.register(fastifySession, { ...common, store: adapt(sessionStore(store)) })
  await app.route({ method: 'GET', url: '/:step', handler: handle }).ready()
  return serve(app.server)
}

/** Up to version 11.1, Fastify saves every session with `set`. */
const onOlderFastify = (store, handle, report) =>
  onFastify(store, handle, report, (sessions) => ({
    ...sessions,
    compareAndSet: (id, _, value, done) => sessions.set(id, value, done),
  }))

/** Logs a visitor in with these fields. Each of its requests then runs a function on the session. */
async function visitor(start, fields: object) {
  const { store, calls } = await begin()
  const steps: ((session) => unknown)[] = []
  const handle = async (request) => JSON.stringify((await steps[request.url.slice(1)](request.session)) ?? null)
  const errors: string[] = []
  const report = ({ code }) => errors.push(code)
  const replicas = [await start(store, handle, report), await start(store, handle, report)]
  const send = (step, cookie?) => replicas[steps.length % 2](`/${steps.push(step) - 1}`, cookie)
  const { cookie } = await send((one) => void Object.assign(one, fields))
  const run = (step) => send((one) => Promise.resolve(step(one)).then(() => {}), cookie)
  /** `other` runs from start to end after `slow` has read the session. */
  const overlap = (slow, other) => run((one) => run(other).then(() => slow(one)))
  const stored = async () => {
    const [{ cookie: _cookie, __fastifySessionMetadata, ...rest } = {}] = Object.values(await sessionStore(store).all())
    return rest
  }
  return { run, overlap, stored, errors, calls, store }
}

const assign = (fields) => (one) => Object.assign(one, fields)

describe.each([
  ['Express', onExpress],
  ['Fastify', onFastify],
  ['Fastify without compareAndSet', onOlderFastify],
])('%s', (kind, start) => {
  // SerayaEryn/fastify-session#237, tj/connect-redis#333
  test('a slow request keeps what another has added and deleted', async () => {
    const { overlap, stored, errors } = await visitor(start, { user: 'ann', isAdmin: true, cart: ['tea'], note: 1 })
    await overlap(
      (one) => [one.cart.push('jam'), delete one.note, (one.page = 'report')],
      (one) => [delete one.isAdmin, (one.theme = 'dark')],
    )
    expect([await stored(), errors]).toEqual([{ user: 'ann', cart: ['tea', 'jam'], page: 'report', theme: 'dark' }, []])
  })

  test('of two changes of one field, the later wins', async () => {
    const { overlap, stored, errors } = await visitor(start, { cart: [] })
    await overlap(assign({ cart: ['tea'] }), assign({ cart: ['jam'] }))
    expect([await stored(), errors]).toEqual([{ cart: ['tea'] }, []])
  })

  test('after a change of user, a slow request only deletes, keeps its response and reports a conflict', async () => {
    const { overlap, stored, errors } = await visitor(start, { user: 'ann', code: 7 })
    const response = await overlap(
      (one) => [(one.hasSecondFactor = true), delete one.code, (one.cookie.maxAge = 100 * hour)],
      assign({ user: 'bob' }),
    )
    expect([response.status, response.text, await stored()]).toEqual([200, 'null', { user: 'bob' }])
    await vi.waitFor(() => expect(errors).toEqual(['Conflict']))
    passWallTime(hour + 60_000)
    expect(await stored()).toEqual({})
  })

  test.each([
    ['that it has read', { user: 'ann' }],
    ['who has logged in meanwhile', { theme: 'dark' }],
  ])('a slow login does not inherit the second factor of the user %s', async (_, fields) => {
    const { overlap, stored, errors } = await visitor(start, fields)
    const ann = { user: 'ann', hasSecondFactor: true }
    await overlap((one) => [(one.user = 'bob'), delete one.hasSecondFactor], assign(ann))
    expect(await stored()).toEqual({ ...fields, ...ann })
    await vi.waitFor(() => expect(errors).toEqual(['Conflict']))
  })

  test('a first login keeps what another request has added', async () => {
    const { overlap, stored, errors } = await visitor(start, { page: 'home' })
    await overlap(assign({ user: 'ann', page: 'login' }), assign({ cart: 'tea' }))
    expect([await stored(), errors]).toEqual([{ user: 'ann', page: 'login', cart: 'tea' }, []])
  })

  test('a logout that empties a field is no conflict', async () => {
    const { overlap, stored, errors } = await visitor(start, { user: 'ann', passport: { user: 1 }, views: 1 })
    await overlap((one) => [(one.user = null), delete one.passport.user], assign({ views: 2 }))
    expect([await stored(), errors]).toEqual([{ user: null, passport: {}, views: 2 }, []])
  })

  test('a second save of a request neither repeats its first change nor undoes that of another', async () => {
    const { run, stored } = await visitor(start, { user: 'ann', isAdmin: true })
    await run(async (one) => {
      await run((other) => delete other.isAdmin)
      await call(Object.assign(one, { flash: 'saved' }), 'save')
      await run((other) => delete other.flash)
      one.page = 'report'
    })
    expect(await stored()).toEqual({ user: 'ann', page: 'report' })
  })

  test('a change that is taken back while its saves wait is not kept', async () => {
    const { run, stored } = await visitor(start, { user: 'ann' })
    await run((one) => Promise.all(['bob', 'cy', 'ann'].map((user) => call(Object.assign(one, { user }), 'save'))))
    expect(await stored()).toEqual({ user: 'ann' })
  })

  // laravel/framework#30996
  test.each(kind.includes('without') ? ['destroy'] : ['destroy', 'regenerate'])(
    'the changes of a slow request do not outlast %s',
    async (method) => {
      const { overlap, stored } = await visitor(start, { user: 'ann' })
      await overlap(assign({ hasSecondFactor: true }), (one) => call(one, method))
      expect(await stored()).toEqual({})
    },
  )

  test('a slow change keeps the age that another request has set', async () => {
    const { overlap, stored } = await visitor(start, { user: 'ann' })
    await overlap(assign({ page: 1 }), (one) => (one.cookie.maxAge = 5_000))
    expect(await stored()).toEqual({ user: 'ann', page: 1 })
    passWallTime(5_000)
    expect(await stored()).toEqual({})
  })

  test.each([
    [hour, () => {}],
    [100 * hour, (one) => (one.cookie.maxAge = 100 * hour)],
  ])('a merged session lasts for %d ms from the slow request', async (ms, setAge) => {
    const { overlap, stored } = await visitor(start, { user: 'ann' })
    passWallTime(hour / 2)
    await overlap((one) => [setAge(one), (one.page = 1)], assign({ cart: 1 }))
    passWallTime(ms - 1)
    expect(await stored()).toEqual({ user: 'ann', page: 1, cart: 1 })
  })

  test('a change that meets no other takes one read and one write', async () => {
    const { run, calls } = await visitor(start, { user: 'ann' })
    calls.length = 0
    await run(assign({ page: 1 }))
    expect(calls).toEqual(['get', 'commit'])
  })
})

test('the callback of a save in Express gets the conflict, and can reload the session', async () => {
  const { overlap, stored } = await visitor(onExpress, { views: 1 })
  await overlap(
    async (one) => {
      await expect(call(Object.assign(one, { page: 1 }), 'save')).rejects.toMatchObject({ code: 'Conflict' })
      await call(one, 'reload')
      one.req.session.page = 2
    },
    assign({ views: 2 }),
  )
  expect(await stored()).toEqual({ views: 2, page: 2 })
})
