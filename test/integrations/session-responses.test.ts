/** A response of Express waits until its session is stored. */
import { EventEmitter, once } from 'node:events'
import { Agent, createServer, request as httpRequest } from 'node:http'
import { createServer as createHttpsServer, request as httpsRequest } from 'node:https'
import { connect } from 'node:net'
import { Readable } from 'node:stream'
import { buffer, text } from 'node:stream/consumers'
import { createGzip, gunzipSync } from 'node:zlib'
import express from 'express'
import session from 'express-session'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { NitroError } from '../../src/index.ts'
import { sessionStore } from '../../src/integrations/index.ts'
import { SharedLeases } from '../../src/integrations/shared-leases.ts'
import { TestAuthority, pkcs8 } from '../identity/test-authority.ts'
import { captureWarnings } from '../support/warnings.ts'
import { begin } from './world.ts'

const large = 'x'.repeat(100_000)
const options = { secret: 's', resave: false, saveUninitialized: false, unset: 'destroy' }

/** Like the package `compression`, it sends the body before it passes the end on, takes over `drain`, and leaves a redirect as it is. */
function compress(request, response, next) {
  if (request.method === 'HEAD') return next()
  const [write, end, on] = ['write', 'end', 'on'].map((name) => response[name].bind(response))
  const gzip = createGzip()
  gzip.on('data', (chunk) => write(chunk) || gzip.pause()).on('end', () => end())
  on('drain', () => gzip.resume())
  const writeHead = response.writeHead.bind(response)
  response.writeHead = (...args) => {
    if (response.statusCode !== 302) response.setHeader('content-encoding', 'gzip').removeHeader('content-length')
    return writeHead(...args)
  }
  const begun = () => {
    if (!response.headersSent) response.writeHead(response.statusCode)
    return response.statusCode === 302 ? { write, end } : gzip
  }
  response.write = (chunk) => begun().write(chunk)
  response.end = (chunk) => begun().end(chunk)
  response.on = (type, listener) => (type === 'drain' ? gzip.on(type, listener) : on(type, listener))
  next()
}

/** Serves `handle`. Each write of the store is slower than two whole requests, so a response that is not held overtakes it. */
async function start(handle, { before = [], after = [], isPlain = false } = {}) {
  const { store } = await begin()
  const sessions = sessionStore(store, { base: session.Store })
  const middleware = session({ ...options, store: sessions })
  const errors: string[] = []
  const app = express()
    .use([...before, middleware, ...after])
    .get('/ping', (_request, response) => response.send(large))
    .get('/user', (request, response) => response.send(request.session.user ?? 'nobody'))
    .get('/login', (request, response) => response.send(Object.assign(request.session, { user: 'ann', views: 0 }).user))
    .all('/', handle)
    .use((error, _request, _response, next) => {
      errors.push(error.code)
      next(error)
    })
  const plain = (request, response) =>
    request.url === '/' ? middleware(request, response, () => handle(request, response)) : app(request, response)
  const server = createServer(isPlain ? plain : app).listen(0, '127.0.0.1')
  const agent = new Agent({ keepAlive: true, maxSockets: 1 })
  onTestFinished(() => server.close().closeAllConnections())
  await once(server, 'listening')
  const { port } = server.address()

  const writes = { pending: 0, ended: 0, fail: false }
  const send = async (path = '/', cookie = '', more = {}) => {
    const headers = { cookie, 'accept-encoding': 'gzip' }
    const sent = httpRequest({ host: '127.0.0.1', port, path, agent, headers, ...more })
    const [response] = await once(sent.end(more.body), 'response')
    const atHeaders = { ...writes }
    const bytes = await buffer(response)
    return {
      isStored: atHeaders.ended > 0,
      status: response.statusCode,
      body: String(response.headers['content-encoding'] && bytes.length > 0 ? gunzipSync(bytes) : bytes),
      cookie: response.headers['set-cookie']?.[0].split(';')[0],
      reusedSocket: sent.reusedSocket,
    }
  }
  const { cookie } = await send('/login')
  const { write } = SharedLeases.prototype
  const spy = vi.spyOn(SharedLeases.prototype, 'write').mockImplementation(async function (given) {
    writes.pending++
    try {
      for (let round = 0; round < 2; round++) await send('/ping', '', { agent: false })
      if (writes.fail) throw new NitroError('Timeout', 'no answer')
      return await write.call(this, given)
    } finally {
      writes.pending--
      writes.ended++
    }
  })
  onTestFinished(async () => {
    await vi.waitFor(() => expect(writes.pending).toBe(0))
    spy.mockRestore()
  })
  return { send, cookie, writes, errors, port, sessions }
}

const loggingIn = (respond) => (request, response) => {
  request.session.user = 'bob'
  respond(response, request)
}

const responses = [
  ['a redirect', (response) => response.redirect('/user'), 302, 'Found. Redirecting to /user'],
  ['send', (response) => response.send(large), 200, large],
  ['json', (response) => response.json(1), 200, '1'],
  ['end without a body', (response) => response.end(), 200, ''],
  ['writeHead', (response) => response.writeHead(303, { location: '/user' }).end('a'), 303, 'a'],
  ['a stream', (response) => Readable.from(Array(20).fill(large)).pipe(response), 200, large.repeat(20)],
  ['a save that nobody awaits', (response, request) => [request.session.save(), response.send('a')], 200, 'a'],
]

const logouts = [
  ['unset', (request) => (request.session = null)],
  ['destroy', (request) => request.session.destroy()],
  ['regenerate', (request) => request.session.regenerate(() => {})],
]

describe.each([
  ['without compression', {}],
  ['with compression before the session', { before: [compress] }],
  ['with compression after the session', { after: [compress] }],
])('%s', (_, setup) => {
  // expressjs/session#309 and #360, simov/grant#121
  test.each(responses)(
    '%s waits for the session, and gives a 500 if that fails',
    async (name, respond, status, body) => {
      const { send, cookie, writes, errors } = await start(loggingIn(respond), setup)
      const response = await send()
      expect(response).toMatchObject({ isStored: true, status, body })
      expect(await send('/user', response.cookie)).toMatchObject({ body: 'bob', reusedSocket: true })

      writes.fail = true
      for (const one of ['', cookie]) expect(await send('/', one)).toMatchObject({ status: 500, cookie: undefined })
      if (!name.includes('nobody')) await vi.waitFor(() => expect(errors).toEqual(['Timeout', 'Timeout']))
    },
  )

  test('HEAD waits for the session', async () => {
    const { send } = await start(
      loggingIn((response) => response.send(large)),
      setup,
    )
    expect(await send('/', '', { method: 'HEAD' })).toMatchObject({ isStored: true, status: 200 })
  })

  // expressjs/session#526
  test.each(logouts)('a redirect waits for a logout by %s, and gives a 500 if that fails', async (_name, logOut) => {
    captureWarnings()
    const { send, cookie, writes } = await start((request, response) => {
      logOut(request)
      response.redirect('/user')
    }, setup)
    writes.fail = true
    expect(await send('/', cookie)).toMatchObject({ status: 500 })
    Object.assign(writes, { fail: false, ended: 0 })
    expect(await send('/', cookie)).toMatchObject({ isStored: true, status: 302 })
    expect((await send('/user', cookie)).body).toBe('nobody')
  })

  test('a conflict reaches the error handler, and harms neither the response nor the connection', async () => {
    const { send, cookie, errors, sessions } = await start(async (request, response) => {
      await sessions.set(request.sessionID, { ...request.session, views: 1 })
      request.session.user = 'bob'
      response.send(large.repeat(50))
    }, setup)
    expect((await send('/', cookie, { method: 'POST', body: large })).body).toHaveLength(large.length * 50)
    await vi.waitFor(() => expect(errors).toEqual(['Conflict']))
    expect(await send('/user', cookie)).toMatchObject({ body: 'ann', reusedSocket: true })
  })
})

test('a server without Express waits for the session too', async () => {
  const { send } = await start(
    loggingIn((response) => response.end('a')),
    { isPlain: true },
  )
  expect(await send()).toMatchObject({ isStored: true, body: 'a' })
})

test('a stream that never ends begins once the session is stored', async () => {
  const { port, writes } = await start(loggingIn((response) => response.flushHeaders()))
  await fetch(`http://127.0.0.1:${port}/`)
  expect(writes.ended).toBe(1)
})

test('a change after the headers is stored at the end, and its failure cuts off the response', async () => {
  const { send, cookie, writes } = await start((request, response) => {
    response.write('a', () => {
      request.session.views++
      response.end('b')
    })
  })
  expect([(await send('/', cookie)).body, writes.ended]).toEqual(['ab', 1])
  writes.fail = true
  await expect(send('/', cookie)).rejects.toMatchObject({ code: 'ECONNRESET' })
})

test("the application's own answer to a failed save is sent", async () => {
  const { send, cookie, writes } = await start((request, response) =>
    request.session.regenerate(() => {
      writes.fail = true
      Object.assign(request.session, { user: 'bob' }).save((error) => response.status(503).send(error.code))
    }),
  )
  expect(await send('/', cookie)).toMatchObject({ status: 503, body: 'Timeout' })
})

test.each([
  [false, ['200', '302', '200']],
  [true, ['200', '500']],
])('a pipelined response waits in its place (the write fails: %s)', async (fail, statuses) => {
  const { port, writes } = await start(loggingIn((response) => response.redirect('/user')))
  writes.fail = fail
  const socket = connect(port, '127.0.0.1')
  const requests = ['/ping', '/'].map((path) => `GET ${path} HTTP/1.1\r\nHost: a\r\n\r\n`)
  socket.write(`${requests.join('')}GET /user HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n`)
  expect((await text(socket)).match(/(?<=HTTP\/1.1 )\d+/g)).toEqual(statuses)
})

test.each([false, true])('a pipelined response whose write ends before its turn (it fails: %s)', async (fail) => {
  let first
  const { port, writes } = await start((request, response) => {
    if (first === undefined) first = response
    else loggingIn(() => response.redirect('/user'))(request, response)
  })
  writes.fail = fail
  const socket = connect(port, '127.0.0.1')
  socket.write('GET / HTTP/1.1\r\nHost: a\r\n\r\nGET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n')
  await vi.waitFor(() => expect(writes.ended).toBe(1))
  first.end()
  expect((await text(socket)).match(/(?<=HTTP\/1.1 )\d+/g)).toEqual(['200', fail ? '500' : '302'])
})

test.each([false, true])('a held response closes when its client has gone (the write fails: %s)', async (fail) => {
  const events = new EventEmitter()
  const { port, send, cookie, writes } = await start(
    loggingIn((response) => {
      response.on('close', () => events.emit('closed')).send(large)
      socket.destroy()
    }),
  )
  writes.fail = fail
  const socket = connect(port, '127.0.0.1')
  socket.write(`GET / HTTP/1.1\r\nHost: a\r\nCookie: ${cookie}\r\n\r\n`)
  await once(events, 'closed')
  expect((await send('/user', cookie)).body).toBe(fail ? 'ann' : 'bob')
})

test.each([
  ['a redirect', (response) => response.redirect('/user')],
  ['headers that are not written yet', (response) => response.writeHead(200)],
])('over TLS, the 500 in place of %s waits for a 100 Continue that is under way', async (_name, respond) => {
  const { store } = await begin()
  const spy = vi.spyOn(SharedLeases.prototype, 'write').mockRejectedValue(new NitroError('Closed', 'closed'))
  const app = express().use(session({ ...options, store: sessionStore(store, { base: session.Store }) }))
  const authority = await TestAuthority.found()
  const { certificate: cert, key } = await authority.issue({ name: 'site', hosts: ['127.0.0.1'] })
  const server = createHttpsServer({ cert, key: pkcs8(key) }, app.use(loggingIn(respond))).listen(0, '127.0.0.1')
  onTestFinished(() => {
    spy.mockRestore()
    server.close().closeAllConnections()
  })
  await once(server, 'listening')
  const target = { host: '127.0.0.1', port: server.address().port, ca: authority.certificate, agent: false }
  const sent = httpsRequest({ ...target, method: 'POST', headers: { expect: '100-continue' } })
  const [response] = await once(sent.end(), 'response')
  expect(response.resume().statusCode).toBe(500)
})
