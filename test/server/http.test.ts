import { once } from 'node:events'
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import { connect, type IncomingHttpHeaders } from 'node:http2'
import { createServer as createSocketServer, type AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { NitroError, systemClock, systemScheduler } from '../../base/index.ts'
import { Http2Server } from '../../net/http2/index.ts'
import type { LoginKey, NodeAuth, NodeStatus } from '../../src/api/index.ts'
import { prometheusMetrics } from '../../src/monitoring/index.ts'
import { httpRoutes } from '../../src/server/daemon.ts'
import { http2Routes } from '../../src/server/http.ts'
import { nodeStatus } from './fixtures.ts'

const metrics = prometheusMetrics()
let status: NodeStatus | undefined
let server: Server
let base: string
const allowOrigins = new Set(['https://app.example'])
let keysAreKnown = true
const auth = (): NodeAuth => {
  if (keysAreKnown) return { loginKeys: () => [] as readonly LoginKey[] } as NodeAuth
  throw new NitroError('Unavailable', 'not yet')
}
const scheduler = systemScheduler

beforeAll(async () => {
  const etcd = (request: IncomingMessage, response: ServerResponse): void =>
    void response.end(`etcd ${request.method} ${request.url}`)
  server = createServer(
    httpRoutes({
      status: () => status,
      version: '1.2.3',
      etcdVersion: '3.5.0',
      etcd,
      allowOrigins,
      auth,
      scheduler,
      metrics,
    }),
  )
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  base = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
})

afterAll(() => {
  server.close()
  metrics.close()
})

async function ask(path: string, init?: RequestInit): Promise<{ status: number; body: string; headers: Headers }> {
  const response = await fetch(base + path, init)
  return { status: response.status, body: await response.text(), headers: response.headers }
}

test('a ready node is healthy, live and ready', async () => {
  status = nodeStatus()
  expect(await ask('/health')).toMatchObject({ status: 200, body: '{"health":"true","reason":""}\n' })
  expect(await ask('/livez')).toMatchObject({ status: 200, body: 'ok\n' })
  expect(await ask('/readyz')).toMatchObject({ status: 200, body: 'ok\n' })
  expect(await ask('/readyz?verbose')).toMatchObject({
    status: 200,
    body: '[+] member ok\n[+] leader ok\n[+] serving ok\nready\n',
  })
})

test('a node without a leader is live but not ready, and says why', async () => {
  status = nodeStatus({ role: 'candidate', leader: '', ready: false })
  expect(await ask('/livez')).toMatchObject({ status: 200 })
  expect(await ask('/readyz')).toMatchObject({ status: 503, body: 'no leader is known\n' })
  expect(await ask('/health')).toMatchObject({
    status: 503,
    body: '{"health":"false","reason":"no leader is known"}\n',
  })
  expect((await ask('/readyz?verbose')).body).toBe(
    '[+] member ok\n[-] leader failed: no leader is known\n[-] serving failed: not caught up yet\nnot ready\n',
  )
})

test("etcd's probes of one member pass without a leader, but not without a sound state", async () => {
  const space = { bytes: 9, keys: 1, historyBytes: 0, quotaBytes: 0, quotaKeys: 0, shortages: [], reachedQuotas: [] }
  const paths = [
    '/health?serializable=true',
    '/readyz?exclude=linearizable_read',
    '/readyz/serializable_read',
    '/readyz/data_corruption',
    '/readyz/linearizable_read',
    '/readyz/non_learner',
  ]
  const codes = (facts) => {
    status = nodeStatus({ role: 'follower', leader: '', ready: false, space, ...facts })
    return Promise.all(paths.map(async (path) => (await ask(path)).status))
  }
  expect(await codes({})).toEqual([200, 200, 200, 200, 503, 200])
  expect(await codes({ space: undefined })).toEqual([503, 503, 503, 200, 503, 200])
  expect(await codes({ divergence: { index: 7 } })).toEqual([503, 503, 200, 503, 503, 200])
  expect(await codes({ role: 'learner', leader: 'n2', ready: true })).toEqual([200, 200, 200, 200, 200, 503])
})

test('a suspended node names its suspension, although it knows no leader either', async () => {
  status = nodeStatus({ role: 'follower', leader: '', ready: false, waiting: 'this member is suspended' })
  expect(await ask('/readyz')).toMatchObject({ status: 503, body: 'no leader is known: this member is suspended\n' })
})

test('a node that is still being opened is live but not ready', async () => {
  status = undefined
  expect(await ask('/livez')).toMatchObject({ status: 200 })
  expect(await ask('/readyz')).toMatchObject({ status: 503, body: 'not running\n' })
})

test('a reached quota fails only /health, so that no probe restarts the node or keeps deletes from it', async () => {
  const size = { bytes: 9, keys: 1, historyBytes: 0, quotaBytes: 9, quotaKeys: 0, shortages: [] }
  status = nodeStatus({ space: { ...size, reachedQuotas: ['quotaBytes'] } })
  expect(await ask('/health')).toMatchObject({ status: 503, body: '{"health":"false","reason":"ALARM NOSPACE"}\n' })
  for (const path of ['/health?exclude=NOSPACE&serializable=true', '/livez', '/readyz'])
    expect(await ask(path), path).toMatchObject({ status: 200 })
})

test('a stopped node is not live', async () => {
  status = nodeStatus({ role: 'stopped' })
  expect(await ask('/livez')).toMatchObject({ status: 503 })
})

test('metrics are served as Prometheus text', async () => {
  status = nodeStatus()
  const { status: code, body, headers } = await ask('/metrics')
  expect(code).toBe(200)
  expect(headers.get('content-type')).toContain('text/plain')
  expect(body).toContain('# TYPE nitrostate_server_has_leader gauge')
})

test('version names the code, the node and the cluster', async () => {
  status = nodeStatus()
  expect(JSON.parse((await ask('/version')).body)).toEqual({
    version: '1.2.3',
    name: 'n1',
    clusterId: 'c'.repeat(64),
    etcdserver: '3.5.0',
    etcdcluster: '3.5.0',
  })
})

test('the keys of logins are shown as soon as the node knows them', async () => {
  expect(await ask('/.well-known/jwks.json')).toMatchObject({ status: 200, body: '{"keys":[]}\n' })
  keysAreKnown = false
  expect(await ask('/.well-known/jwks.json')).toMatchObject({ status: 503 })
})

test('listed pages may read answers, and others get no permission to', async () => {
  const listed = await ask('/readyz', { headers: { origin: 'https://app.example' } })
  expect([listed.headers.get('access-control-allow-origin'), listed.headers.get('vary')]).toEqual([
    'https://app.example',
    'origin',
  ])
  for (const origin of ['https://app.example.evil.example', 'http://app.example', 'https://APP.example', 'null']) {
    const { headers } = await ask('/readyz', { headers: { origin } })
    expect([headers.get('access-control-allow-origin'), headers.get('vary')]).toEqual([null, 'origin'])
  }
  const question = { 'access-control-request-method': 'POST', 'access-control-request-headers': 'authorization' }
  const preflight = (origin: string) => ask('/v3/kv/put', { method: 'OPTIONS', headers: { ...question, origin } })
  const yes = await preflight('https://app.example')
  expect([yes.status, yes.body, yes.headers.get('access-control-allow-headers')]).toEqual([204, '', 'authorization'])
  expect(yes.headers.get('access-control-allow-methods')).toContain('POST')
  expect((await preflight('https://other.example')).headers.get('access-control-allow-methods')).toBeNull()
})

test('HEAD answers like GET without a body', async () => {
  status = nodeStatus()
  const { status: code, body, headers } = await ask('/health', { method: 'HEAD' })
  expect([code, body, headers.get('content-length')]).toEqual([200, '', '30'])
})

test('other paths and methods are refused as JSON', async () => {
  const missing = await ask('/nothing')
  expect(missing.status).toBe(404)
  expect(JSON.parse(missing.body)).toMatchObject({ error: { code: 'NotFound' } })
  expect((await ask('/constructor')).status).toBe(404)
  const wrong = await ask('/health', { method: 'POST', body: 'x'.repeat(100_000) })
  expect([wrong.status, wrong.headers.get('allow')]).toEqual([405, 'GET, HEAD'])
  expect(JSON.parse(wrong.body)).toMatchObject({ error: { code: 'MethodNotAllowed' } })
})

test('what begins with /v3/ is the business of the etcd API, whatever its method', async () => {
  expect((await ask('/v3/kv/put', { method: 'POST', body: '{}' })).body).toBe('etcd POST /v3/kv/put')
  expect((await ask('/v3/nothing')).body).toBe('etcd GET /v3/nothing')
})

test('HTTP/2 has the same routes', async () => {
  status = nodeStatus()
  const sources = {
    status: () => status,
    version: '1.2.3',
    etcdVersion: '3.5.0',
    etcd: () => {},
    allowOrigins,
    auth,
    scheduler,
    metrics,
  }
  const http2 = new Http2Server({ clock: systemClock, scheduler: systemScheduler, request: http2Routes(sources) })
  const port = createSocketServer((socket) => http2.connection(socket)).listen(0, '127.0.0.1')
  await once(port, 'listening')
  const session = connect(`http://127.0.0.1:${(port.address() as AddressInfo).port}`)
  const asked = [
    ['GET', '/readyz'],
    ['GET', '/nothing'],
    ['HEAD', '/readyz'],
  ]
  const answers = asked.map(async ([method, path]) => {
    const stream = session.request({ ':method': method, ':path': path })
    const [headers] = (await once(stream, 'response')) as [IncomingHttpHeaders]
    return [headers[':status'], await text(stream)]
  })
  expect(await Promise.all(answers)).toEqual([
    [200, 'ok\n'],
    [404, expect.stringContaining('no such path')],
    [200, ''],
  ])
  session.destroy()
  http2.close()
  port.close()
})
