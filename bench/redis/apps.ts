/** One small shop with rolling sessions, and optionally a rate limit and a cache, written for Express and for Fastify. */
import { once } from 'node:events'
import type { Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import fastifyCookie from '@fastify/cookie'
import fastifyRateLimit from '@fastify/rate-limit'
import fastifySession from '@fastify/session'
import express from 'express'
import { rateLimit } from 'express-rate-limit'
import session from 'express-session'
import fastify from 'fastify'
import type { Shop } from './messages.ts'
import type { Sessions, Stores } from './stores.ts'
import { anyOf } from './visitors.ts'

interface Shopper {
  user?: string
  profile?: string
  cart?: number
}

const host = '127.0.0.1'
const windowMs = 60_000
const profile = 'x'.repeat(128)
const partKeys = Array.from({ length: 200 }, (_, at) => `part-${at}`)
const part = 'x'.repeat(250)
const partsPerPage = 5
const partTtlMs = 3_600_000
const sessionOptions = {
  secret: 'a secret that only this benchmark uses',
  cookie: { maxAge: 1_800_000, secure: false },
  rolling: true,
  saveUninitialized: false,
}

/** What each route does to the session. All answer with the session's user. */
const routes: Readonly<Record<string, (shopper: Shopper, address: string) => void>> = {
  '/login': (shopper, address) => void Object.assign(shopper, { user: address, profile, cart: 0 }),
  '/page': () => undefined,
  '/cart': (shopper) => void (shopper.cart = (shopper.cart ?? 0) + 1),
}

/** Resolves with the port. */
export async function serve(stores: Stores, shop: Shop): Promise<number> {
  if (shop.hasCache) await Promise.all(partKeys.map((key) => stores.cache.set(key, part, partTtlMs)))
  const server = await (shop.framework === 'express' ? serveExpress : serveFastify)(stores, shop)
  // Connections have to outlast the turns of the other systems.
  Object.assign(server, { keepAliveTimeout: 0, headersTimeout: 0, requestTimeout: 0 })
  return (server.address() as AddressInfo).port
}

/** A request that changes the cart also writes a part. */
async function useCache({ cache }: Stores, path: string): Promise<void> {
  for (let read = 0; read < partsPerPage; read++)
    if ((await cache.get(anyOf(partKeys))) !== part) throw new Error('the cache has lost a part of the page')
  if (path === '/cart') await cache.set(anyOf(partKeys), part, partTtlMs)
}

async function serveExpress(stores: Stores, { limiter, hasCache, sessions }: Shop): Promise<Server> {
  const app = express().set('trust proxy', 1)
  if (limiter) app.use(rateLimit({ windowMs, limit: limiter.limit, store: stores.expressLimiter(limiter.options) }))
  app.use(session({ ...sessionOptions, resave: false, store: stores.sessions('express', sessions) as session.Store }))
  for (const [path, handle] of Object.entries(routes)) {
    app.get(path, async (request, response) => {
      if (hasCache) await useCache(stores, path)
      const shopper = request.session as Shopper
      handle(shopper, request.ip ?? '')
      response.json({ user: shopper.user })
    })
  }
  const server = app.listen(0, host)
  await once(server, 'listening')
  return server
}

async function serveFastify(stores: Stores, { limiter, hasCache, sessions }: Shop): Promise<Server> {
  const app = fastify({ trustProxy: host })
  if (limiter)
    await app.register(fastifyRateLimit, {
      timeWindow: windowMs,
      max: limiter.limit,
      ...stores.fastifyLimiter(limiter.options),
    })
  await app.register(fastifyCookie)
  await app.register(fastifySession, {
    ...sessionOptions,
    store: stores.sessions('fastify', sessions) as Sessions & fastifySession.SessionStore,
  })
  for (const [path, handle] of Object.entries(routes)) {
    app.get(path, async (request) => {
      if (hasCache) await useCache(stores, path)
      const shopper = request.session as Shopper
      handle(shopper, request.ip)
      return { user: shopper.user }
    })
  }
  await app.listen({ host, port: 0 })
  return app.server
}
