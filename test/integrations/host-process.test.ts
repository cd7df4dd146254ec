/** The stores neither end the process nor hold its event loop. Vitest fails on an unhandled rejection. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { promisify } from 'node:util'
import express from 'express'
import { rateLimit } from 'express-rate-limit'
import session from 'express-session'
import { expect, test, vi } from 'vitest'
import { systemClock, systemScheduler } from '../../base/index.ts'
import { NitroError } from '../../src/index.ts'
import { keyvStore, rateLimitStore, sessionStore } from '../../src/integrations/index.ts'
import { Pacer } from '../../src/waiting/index.ts'
import { captureWarnings } from '../support/warnings.ts'
import { begin, serve } from './world.ts'

const timeout = () => Promise.reject(new NitroError('Timeout', 'no answer'))
const cutOff = { txn() {}, get: timeout, delete: timeout, deleteRange: timeout }
const empty = { txn() {}, get: async () => undefined }
const raise = (thrown) => {
  throw thrown
}

test.each(['regenerate', 'save', 'destroy'])('an exception in the callback of %s gives a 500', async (method) => {
  const store = sessionStore((await begin()).store, { base: session.Store })
  const app = express().use(session({ store, secret: 's', resave: false, saveUninitialized: false }))
  app.use((request, response, next) =>
    request.session[method]((error) => (error ? next(error) : response.end(request.body.user))),
  )
  expect(await (await serve(app))()).toMatchObject({ status: 500, text: expect.stringContaining('TypeError') })
})

test.each([
  ['throws', () => raise(new Error('slip'))],
  ['rejects', async () => raise(new Error('slip'))],
  ['throws nothing', () => raise(undefined)],
  ['throws an unreadable error', () => raise(Object.defineProperty(new Error('slip'), 'stack', { get: raise }))],
])('a callback that always %s gets one error, and then gives a warning', async (_, body: () => unknown) => {
  const warnings = captureWarnings()
  const [afterSuccess, afterFailure] = [vi.fn(body), vi.fn(body)]
  sessionStore(empty).get('a', afterSuccess)
  sessionStore(cutOff).get('a', afterFailure)
  await nextTurn()
  expect(afterSuccess.mock.calls).toEqual([[null, null], [expect.any(Error)]])
  expect(afterFailure.mock.calls).toEqual([[expect.any(NitroError)]])
  expect(warnings()).toEqual(Array(2).fill(expect.stringContaining('a callback of the session store threw')))
})

test('a session that is no JSON fails in the callback, or else with a warning', async () => {
  const warnings = captureWarnings()
  const sessions = sessionStore(empty)
  const circular = { self: {} }
  circular.self = circular
  void sessions.set('a', circular, null)
  for (const one of [circular, { id: 1n }, undefined])
    await expect(promisify(sessions.set)('a', one)).rejects.toThrow(TypeError)
  expect(warnings()).toEqual([expect.stringContaining('had no callback')])
})

// express-rate-limit/rate-limit-redis#166
test.each(['skipFailedRequests', 'skipSuccessfulRequests'])(
  'with %s, a failed decrement only warns',
  async (option) => {
    const warnings = captureWarnings()
    const store = rateLimitStore(cutOff, { prefix: 'limits/' })
    rateLimit({ store, [option]: true })
    await store.decrement('a')
    expect(warnings()).toEqual([expect.stringContaining('decrement of rateLimitStore failed')])
  },
)

test.each(['decrement', 'resetKey', 'resetAll'])(
  'an application may await a failed %s, or ignore it',
  async (method) => {
    const warnings = captureWarnings()
    const store = rateLimitStore(cutOff, { prefix: 'limits/' })
    rateLimit({ store })
    store[method]('a')
    await expect(store[method]('a')).rejects.toMatchObject({ code: 'Timeout' })
    expect(warnings()).toEqual([expect.stringContaining(`${method} of rateLimitStore failed`)])
  },
)

const names = Array.from({ length: 500 }, (_, at) => `k${at}`)

test.each([
  ['all', (store) => promisify(sessionStore(store).all)()],
  ['length', (store) => promisify(sessionStore(store).length)()],
  ['getMany', (store) => keyvStore(store, { maxBytes: Infinity }).getMany(names)],
  ['setMany', (store) => keyvStore(store, { maxBytes: Infinity }).setMany(names.map((key) => ({ key, value: '' })))],
  [
    'a burst of large values',
    (store) => Promise.all(names.map((key) => keyvStore(store, { maxBytes: Infinity }).set(key, 'x'.repeat(5_000)))),
  ],
])('%s lets the event loop turn', async (_, run) => {
  let spentMs = 0
  // All pacers of a scheduler use the clock of the first one, which an earlier test of this process may have made.
  const { clock } = new Pacer({ clock: systemClock, scheduler: systemScheduler }).budget
  using _clock = vi.spyOn(clock, 'monotonicMs').mockImplementation(() => spentMs)
  const spend = async () => void spentMs++
  const entry = { value: [0], keyText: () => '', json: () => ({ name: `${spentMs++}`, value: {} }) }
  await nextTurn().then(() => nextTurn())
  const work = run({ txn() {}, get: spend, put: spend, range: async () => ({ entries: names.map(() => entry) }) })
  await nextTurn()
  expect(spentMs).toBeLessThanOrEqual(300)
  await work
  expect(spentMs).toBe(500)
})
