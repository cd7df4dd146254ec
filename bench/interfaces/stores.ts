/** The calls of the ready stores, as their middleware makes them. */
import type { Options } from 'express-rate-limit'
import { called, loadSession, newSession } from '../redis/calls.ts'
import type { Stores } from '../redis/stores.ts'
import { expectCount, numbered, timeRepeated } from './timing.ts'
import type { TimedCall } from './timing.ts'

const hourMs = 3_600_000

export const storeCalls: readonly TimedCall<Stores>[] = [
  {
    title: 'read a session of N bytes',
    usualSize: 1_000,
    async time(stores, size, name) {
      const sessions = stores.sessions('express')
      await called((done) => sessions.set(name, newSession('x'.repeat(size)), done))
      return timeRepeated(async () => {
        const live = await loadSession(sessions, name)
        await called((done) => sessions.touch(name, live, done))
      })
    },
  },
  {
    title: 'change a session of N bytes',
    usualSize: 1_000,
    async time(stores, size, name) {
      const sessions = stores.sessions('express')
      await called((done) => sessions.set(name, newSession('x'.repeat(size)), done))
      let turn = 0
      return timeRepeated(async () => {
        const live = Object.assign(await loadSession(sessions, name), { turn: turn++ })
        await called((done) => sessions.set(name, live, done))
      })
    },
  },
  {
    title: 'read a cache entry of N bytes',
    usualSize: 10_000,
    async time({ cache }, size, name) {
      await cache.set(name, 'x'.repeat(size), hourMs)
      return timeRepeated(async () => expectCount((await cache.get(name))?.length, size))
    },
  },
  {
    title: 'write a cache entry of N bytes',
    usualSize: 10_000,
    time({ cache }, size, name) {
      const value = 'x'.repeat(size)
      return timeRepeated(() => cache.set(name, value, hourMs))
    },
  },
  {
    title: 'write N cache entries at once',
    usualSize: 100,
    time({ cache }, size, name) {
      const keys = numbered(name, size)
      return timeRepeated(() => Promise.all(keys.map((key) => cache.set(key, key, hourMs))))
    },
  },
  {
    title: 'count N visitors at once',
    usualSize: 100,
    async time(stores, size, name) {
      const [counters, visitors] = [stores.expressLimiter({}), numbered(name, size)]
      await counters.init?.({ windowMs: 60_000 } as Options)
      return timeRepeated(() => Promise.all(visitors.map(async (visitor) => counters.increment(visitor))))
    },
  },
]
