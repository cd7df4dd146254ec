/** The Express application. Any replica can answer any request, because all that it remembers is in the store. */
import { promisify } from 'node:util'
import express from 'express'
import type { Express, NextFunction, Request, Response, Router } from 'express'
import { rateLimit } from 'express-rate-limit'
import session from 'express-session'
import { Keyv } from 'keyv'
import { isNitroError } from 'nitrostate'
import type { Node, Store } from 'nitrostate'
import { keyvStore, rateLimitStore, sessionStore } from 'nitrostate/stores'
import type { Logger } from 'pino'
import { authenticate, signUp } from './accounts.ts'
import type { User } from './accounts.ts'
import { liveStock } from './live.ts'
import type { Mails } from './mails.ts'
import { cataloguePage, loginPage, messagePage, ordersPage, reportsPage, searchPage, searchResults } from './pages.ts'
import { reportsOf } from './report.ts'
import { settings } from './settings.ts'
import { addFirstProducts, ordersOf, productsOf } from './stock.ts'
import type { Line, Product, checkout } from './stock.ts'

declare module 'express-session' {
  interface SessionData {
    user: User
    basket: readonly Line[]
  }
}

/** A client has these too, such as that of a virtual cluster in a test. */
type ShopNode = Pick<Node<readonly [typeof checkout]>, 'store' | 'programs'>

export async function createApp(node: ShopNode, mails: Mails, log: Logger): Promise<Express> {
  const { store } = node
  await addFirstProducts(store)
  // This cache follows every change, so nothing has to invalidate it.
  const catalogue = await productsOf(store).mirror()

  const app = express().set('trust proxy', settings.proxies)
  // These come first, so that they neither count against the rate limit nor extend a session.
  for (const file of ['page.css', 'page.js']) {
    app.get(`/${file}`, (_request, response) => response.sendFile(file, { root: import.meta.dirname }))
  }
  app.get('/stock', liveStock(catalogue))
  app.use(
    rateLimit({
      store: rateLimitStore(store),
      limit: 100,
      windowMs: 60_000,
      message: messagePage('Too many requests', 'Please come back in a minute.'),
    }),
    session({
      store: sessionStore(store, { base: session.Store }),
      secret: settings.cookieSecret,
      rolling: true,
      resave: false,
      saveUninitialized: false,
      cookie: { maxAge: settings.sessionMs, sameSite: 'lax', secure: 'auto' },
    }),
    express.urlencoded(),
    accountRoutes(store, mails),
    shopRoutes(node, catalogue),
    searchRoutes(store, catalogue, log),
  )
  app.use((error: Error & { status?: number }, _request: Request, response: Response, _next: NextFunction) => {
    const { status = 500 } = error
    if (status >= 500) log.error(error)
    const advice = status >= 500 ? 'Please try again.' : error.message
    if (!response.headersSent) response.status(status).send(messagePage('That did not work', advice))
  })
  return app
}

function accountRoutes(store: Store, mails: Mails): Router {
  const routes = express.Router()
  const [email, password] = [/^[^\s@]{1,64}@[^\s@]{1,255}$/, /^.{8,200}$/]

  routes.get('/login', (_request, response) => response.send(loginPage()))
  routes.post('/signup', async (request, response) => {
    const name = field(request, 'name', /^.{1,80}$/)
    const user = await signUp(store, mails, field(request, 'email', email), name, field(request, 'password', password))
    if (user === undefined) response.status(409).send(loginPage('This e-mail address already has an account.'))
    else await logIn(request, response, user)
  })
  routes.post('/login', async (request, response) => {
    const user = await authenticate(store, field(request, 'email', email), field(request, 'password', password))
    if (user === undefined) response.status(403).send(loginPage('The e-mail address or the password is wrong.'))
    else await logIn(request, response, user)
  })
  routes.post('/logout', async (request, response) => {
    await promisify(request.session.destroy).call(request.session)
    response.clearCookie('connect.sid').redirect(303, '/')
  })
  return routes
}

function shopRoutes({ store, programs }: ShopNode, catalogue: ReadonlyMap<string, Product>): Router {
  const routes = express.Router()

  routes.get('/', (request, response) => response.send(cataloguePage(request.session, catalogue)))
  routes.get('/reports', async (request, response) => {
    response.send(reportsPage(request.session, await valuesOf(reportsOf(store).list())))
  })
  routes.post('/basket', (request, response) => {
    const { user, basket = [] } = request.session
    if (user === undefined) return response.redirect(303, '/login')
    const product = field(request, 'product', /^.+$/)
    const quantity = Number(field(request, 'quantity', /^\d{1,2}$/))
    const lines = [...basket.filter((line) => line.product !== product), { product, quantity }]
    request.session.basket = lines.filter((line) => line.quantity > 0 && catalogue.has(line.product))
    response.redirect(303, '/')
  })
  routes.get('/orders', async (request, response) => {
    const { user } = request.session
    if (user === undefined) return response.redirect(303, '/login')
    response.send(ordersPage(request.session, catalogue, await valuesOf(ordersOf(store, user.id).list())))
  })
  routes.post('/orders', async (request, response) => {
    const { user, basket: lines = [] } = request.session
    if (user === undefined) return response.redirect(303, '/login')
    // The form brings the order's id, so sending it twice buys once.
    const id = field(request, 'id', /^[\da-f-]{36}$/)
    try {
      if (lines.length > 0) await programs.checkout.place({ user: user.id, id, lines })
      request.session.basket = []
      response.redirect(303, '/orders')
    } catch (error) {
      if (!isNitroError(error, 'ProgramError') || error.details['code'] !== 'SoldOut') throw error
      response.status(409).send(cataloguePage(request.session, catalogue, 'We do not have that many in stock.'))
    }
  })
  return routes
}

/** Visitors choose the keys of this cache, so it needs a bound. The page also works when the cache fails. */
function searchRoutes(store: Store, catalogue: ReadonlyMap<string, Product>, log: Logger): Router {
  const cache = new Keyv<string>(keyvStore(store, { maxBytes: settings.cacheBytes }), {
    namespace: 'search',
    ttl: 600_000,
  })
  cache.on('error', (error: unknown) => log.warn(error))

  return express.Router().get('/search', async (request, response) => {
    const { q } = request.query
    const query = typeof q === 'string' ? q.slice(0, 80) : ''
    let markup = await cache.get(`q=${query}`)
    if (markup === undefined) {
      markup = searchResults(query, catalogue).markup
      void cache.set(`q=${query}`, markup)
    }
    response.send(searchPage(request.session, { markup }))
  })
}

async function logIn(request: Request, response: Response, user: User): Promise<void> {
  await promisify(request.session.regenerate).call(request.session)
  request.session.user = user
  response.redirect(303, '/')
}

function field(request: Request, name: string, pattern: RegExp): string {
  const value: unknown = request.body?.[name]
  if (typeof value === 'string' && pattern.test(value)) return value
  throw Object.assign(new Error(`The field "${name}" is missing or invalid.`), { status: 400 })
}

async function valuesOf<T>(entries: AsyncIterable<{ readonly value: T }>): Promise<T[]> {
  const values: T[] = []
  for await (const { value } of entries) values.push(value)
  return values
}
