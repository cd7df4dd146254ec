/** Relies on behaviour of 0.4.0 that no declaration shows: `habits.js`. */
import { mock } from 'node:test'
import cookie from '@fastify/cookie'
import session from '@fastify/session'
import fastify from 'fastify'
import { NitroError, connect, openNode } from 'nitrostate'
import type { Store } from 'nitrostate'
import { sessionStore } from 'nitrostate/stores'
import { print } from '../0.2.0/engine/output.ts'

const listen = process.argv[4] ?? ''
const node = await openNode({ listen })
await node.ready()
const client = await connect({ endpoints: [listen] })
for (const { store } of [node, client]) await findMissingKey(store)
await stayLoggedIn(node.store)
await client.close()
await node.close()

async function findMissingKey(store: Store): Promise<void> {
  const error: unknown = await store
    .put('cells/=A1', '', { ignoreValue: true, ttlMs: 60_000 })
    .catch((thrown) => thrown)
  if (error instanceof NitroError) print(error.code, Buffer.from(error.details['key'] as Uint8Array).toString())
}

/** A page that renews its session half a minute before the cookie expires. */
async function stayLoggedIn(store: Store): Promise<void> {
  const app = fastify()
  await app.register(cookie)
  const cookieOptions = { secure: false, maxAge: 1_800_000 }
  await app.register(session, { store: sessionStore(store), secret: 's'.repeat(32), cookie: cookieOptions })
  app.get('/login', (request) => Object.assign(request.session, { user: 'ada' }).user)
  app.get('/', (request) => ('user' in request.session ? request.session.user : 'nobody'))

  mock.timers.enable({ apis: ['Date'], now: Date.now() })
  const cookies = { sessionId: (await app.inject('/login')).cookies[0]?.value ?? '' }
  mock.timers.tick(50_000)
  await app.inject({ url: '/', cookies })
  mock.timers.tick(cookieOptions.maxAge - 30_000)
  print('just before the cookie expires', (await app.inject({ url: '/', cookies })).body)
  mock.timers.reset()
}
