/** One replica of a site with a login, on the `FRAMEWORK` Express or Fastify. It takes the shop's settings, and never calls `save`. */
import { createServer } from 'node:http'
import type { RequestListener } from 'node:http'
import fastifyCookie from '@fastify/cookie'
import fastifySession from '@fastify/session'
import express from 'express'
import session from 'express-session'
import fastify from 'fastify'
import { openNode } from 'nitrostate'
import { monitoringHandler, prometheusMetrics } from 'nitrostate/monitoring'
import { sessionStore } from 'nitrostate/stores'

const { DISCOVER: discover, JOIN_SECRET: joinSecret, PEER_LISTEN: listen, DATA_DIR: dataDir } = process.env
const { COOKIE_SECRET: secret, FRAMEWORK, HOST, PORT } = process.env
const options = { secret, cookie: { maxAge: 1_800_000, secure: false }, rolling: true, saveUninitialized: false }

function onExpress(): RequestListener {
  const store = sessionStore(node.store, { base: session.Store })
  return express()
    .use(session({ ...options, store, resave: false, unset: 'destroy' }))
    .post('/login/:user', (request, response) => {
      request.session.user = request.params.user
      response.redirect(303, '/')
    })
    .post('/logout', (request, response) => {
      request.session = null
      response.redirect(303, '/')
    })
    .get('/', (request, response) => response.send(request.session.user ?? 'nobody'))
}

async function onFastify(): Promise<RequestListener> {
  const app = fastify().register(fastifyCookie)
  await app.register(fastifySession, { ...options, store: sessionStore(node.store) })
  app.post('/login/:user', (request, reply) => {
    request.session.user = request.params.user
    return reply.redirect('/', 303)
  })
  app.post('/logout', (request, reply) => request.session.destroy().then(() => reply.redirect('/', 303)))
  app.get('/', (request) => request.session.user ?? 'nobody')
  await app.ready()
  return (request, response) => app.routing(request, response)
}

const node = await openNode({ discover, joinSecret, listen, dataDir, metrics: prometheusMetrics() })
const monitoring = monitoringHandler(node)
const site = FRAMEWORK === 'Express' ? onExpress() : await onFastify()
await node.ready()
createServer((request, response) => monitoring(request, response, () => site(request, response))).listen(
  Number(PORT),
  HOST,
)
