/** Service calls through the HTTP gateway, with authentication disabled. */
import { once } from 'node:events'
import { connect as connectHttp2 } from 'node:http2'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { WebSocket } from 'ws'
import { z } from 'zod'
import { silentLogger, systemClock, systemScheduler } from '../../../base/index.ts'
import type { Gateway } from '../../../src/platform/gateway/http/index.ts'
import { namespacesPrefix, wantedKey } from '../../../src/platform/runner/codec.ts'
import { many, service } from '../../../src/platform/service/index.ts'
import type { Context } from '../../../src/platform/service/index.ts'
import { GatewayWorld, ask, inDefault, later } from './world.ts'

const world = new GatewayWorld()
let gateway: Gateway

const greeter = service('hello-world', {
  call: { input: z.object({ name: z.string(), times: z.number().default(1) }), reads: true },
  'admin.who': {},
  count: { input: z.object({ to: z.number() }), output: many(z.number()), reads: true },
  hang: {},
})

beforeAll(async () => {
  await world.open()
  const app = await world.app('hello-world')
  await app
    .handle(greeter, {
      call: ({ name, times }) => ({ msg: `Hello ${name}${'!'.repeat(times)}` }),
      'admin.who': (_input, { user, headers }) => ({ user: user ?? null, from: headers.get('x-forwarded-for') }),
      async *count({ to }) {
        for (let one = 1; one <= to; one++) yield one
      },
      hang: (_input, { signal }) => once(signal, 'abort'),
    })
    .start()
  gateway = await world.gateway({ metricsListen: '127.0.0.1:0', names: ['api.example'], limits: { namespacesMax: 3 } })
})
afterAll(() => world.close())

const form = { 'content-type': 'application/x-www-form-urlencoded' }

test('forms and queries are typed by the schema of the service, however its name is written', async () => {
  expect((await ask(gateway, '/HelloWorld', { body: 'name=Jane&times=2', headers: form })).json).toEqual({
    msg: 'Hello Jane!!',
  })
  expect((await ask(gateway, '/hello-world/call?name=John')).json).toEqual({ msg: 'Hello John!' })
  expect(
    (await ask(gateway, '/', { body: '{"name":"Al"}', headers: { 'micro-endpoint': 'Helloworld.Call' } })).status,
  ).toBe(200)
  expect((await ask(gateway, '/hello-world/count?to=2')).text).toBe('1\n2\n')
  expect((await ask(gateway, '/hello-world/admin/who')).status).toBe(405)
})

test('a caller can claim neither a user nor an address', async () => {
  const headers = { 'nitrostate-user': 'root', 'x-forwarded-for': '192.0.2.1' }
  expect((await ask(gateway, '/hello-world/admin/who', { body: '', headers })).json).toEqual({
    user: null,
    from: '127.0.0.1',
  })
})

test('HTTP/2 reaches services and the paths of the gateway', async () => {
  const session = connectHttp2(`http://${gateway.address}`)
  const get = async (path: string): Promise<string> => (await session.request({ ':path': path }).toArray()).join('')
  expect([await get('/hello-world?name=Two'), await get('/livez')]).toEqual([
    '{"msg":"Hello Two!"}',
    '{"status":"ok"}\n',
  ])
  session.destroy()
})

test('a WebSocket of a page of the gateway is taken, and one of another page gets 403', async () => {
  const open = (origin: string): WebSocket => new WebSocket(`ws://${gateway.address}/hello-world/count`, { origin })
  const own = open(`http://${gateway.address}`)
  await once(own, 'open')
  own.send('{"to":1}')
  expect(String(await once(own, 'message'))).toMatch(/^1/)
  await expect(once(open('http://other.example'), 'open')).rejects.toThrow('403')
})

test('the gateway answers to the names that it was given, and says how to give it another', async () => {
  expect((await ask(gateway, '/livez', { headers: { host: 'API.example:8080' } })).status).toBe(200)
  const { status, json } = await ask(gateway, '/hello-world?name=x', { headers: { host: 'other.example' } })
  expect([status, json.message]).toEqual([403, expect.stringContaining('--server-name')])
})

test('what is unknown is 404 with the nearest name, and a passed deadline 504', async () => {
  expect(await ask(gateway, '/hello-wrld', { body: '' })).toMatchObject({
    status: 404,
    json: { executed: 'no', message: expect.stringContaining('did you mean hello-world?') },
  })
  expect((await ask(gateway, '/hello-world/cal', { body: '' })).json.message).toContain('did you mean call?')
  const late = await ask(gateway, '/hello-world/hang', { body: '', headers: { 'connect-timeout-ms': '50' } })
  expect(late.status).toBe(504)
})

test('a service that is wanted is 503 with its reason until it runs, and 404 when it is removed', async () => {
  const place = inDefault('mailer')
  const told = async (): Promise<string> => {
    await world.settled(gateway)
    const { status, json } = await ask(gateway, '/mailer', { body: '' })
    return `${status} ${json.message ?? json}`
  }
  await world.want(place, 'app')
  expect(await told()).toBe('503 mailer is down, 0 of 2 ready: no host runs it')
  const last = { code: 1, signal: null, at: systemClock.wallMs() - 180_000 }
  await world.report(place, 1, 'm1', { state: 'crashing', last, lines: ['the password is secret'] })
  expect(await told()).toBe('503 mailer is down, 0 of 2 ready: exit code 1, 3 min ago')
  const app = await world.app('mailer')
  await app.handle({ call: () => 'sent' }).start()
  expect(await told()).toBe('200 sent')
  await app.close()
  await world.want(place, 'app', { running: false })
  expect(await told()).toBe('503 mailer is down, it was stopped')
  await world.node.store.delete(wantedKey(place))
  expect(await told()).toMatch(/^404 /)
})

test('the endpoints of a new release are found at its first call', async () => {
  const first = await world.app('shop')
  await first.handle({ old: () => 1 }).start()
  await world.want(inDefault('shop'), 'app')
  await world.settled(gateway)
  expect((await ask(gateway, '/shop/old', { body: '' })).json).toBe(1)
  await first.close()
  await (await world.app('shop')).handle({ fresh: () => 2 }).start()
  await world.settled(gateway)
  expect((await ask(gateway, '/shop/fresh', { body: '' })).json).toBe(2)
  expect((await ask(gateway, '/shop/old', { body: '' })).status).toBe(404)
})

test('an app that leaves the registry after the cluster was silent is still called, until it has had time to come back', async () => {
  const client = await world.client('nitro/gateway')
  const beats = new Set<() => void>()
  let [aheadMs, isSilent] = [0, true]
  const store = Object.create(client.store, {
    get: { value: (key: string) => (isSilent ? Promise.reject(new Error('silent')) : client.store.get(key)) },
    follow: { value: client.store.follow.bind(client.store) },
  })
  // The test fires the two-second timers itself.
  const after = (ms: number, run: () => void) => {
    if (ms !== 2_000) return systemScheduler.after(ms, run)
    beats.add(run)
    return { cancel: () => void beats.delete(run) }
  }
  const shaken = await world.gateway({
    client: Object.create(client, { store: { value: store } }),
    clock: { ...systemClock, monotonicMs: () => systemClock.monotonicMs() + aheadMs },
    scheduler: { ...systemScheduler, after },
  })
  const beat = async (): Promise<number> => {
    for (const run of [...beats]) run()
    for (let reads = 0; reads < 2; reads++) await client.store.get('any')
    return (await ask(shaken, '/steady', { body: '' })).status
  }
  await (await world.app('steady')).handle({ call: () => 1 }).start()
  await client.store.get('any')
  expect(await beat()).toBe(200)
  await world.node.store.deleteRange({ prefix: '\0ndefault/services/steady/' })
  isSilent = false
  expect(await beat()).toBe(200)
  aheadMs = 10_000
  expect(await beat()).toBe(404)
})

test('Nitro-Namespace reaches the namespaces that have services, as many as the gateway has room for', async () => {
  const call = (namespace: string) => ask(gateway, '/billing', { body: '', headers: { 'nitro-namespace': namespace } })
  const start = async (namespace: string) => {
    const app = await world.app('billing', { namespace })
    await app.handle({ call: () => namespace }).start()
    return app
  }
  await world.node.store.put(`${namespacesPrefix}listed`, '')
  const [, one] = [await start('listed'), await start('one'), await start('two'), await start('nitro')]
  const statuses = async (...names: string[]) => (await Promise.all(names.map(call))).map(({ status }) => status)
  expect(await statuses('none', 'nitro', 'default', 'a/b')).toEqual([404, 404, 404, 400])
  expect([(await call('Listed')).json, (await call('one')).json, (await call('two')).status]).toEqual([
    'listed',
    'one',
    429,
  ])
  await one.close()
  await world.settled(gateway)
  expect((await call('two')).json).toBe('two')
})

test('the home page and the OpenAPI document tell what there is', async () => {
  const { json: home } = await ask(gateway, '/')
  expect(home).toMatchObject({ version: '1.2.3', namespace: 'default' })
  expect(home.services).toContainEqual({ name: 'hello-world', kind: 'app', instances: 1 })
  const { paths } = (await ask(gateway, '/openapi.json')).json
  expect([paths['/hello-world/call'], paths['/hello-world/admin/who']].map(Object.keys)).toEqual([
    ['post', 'get'],
    ['post'],
  ])
  expect((await ask(gateway, '/readyz')).status).toBe(200)
})

test('metrics are at their own port alone, and wrong paths share one label', async () => {
  for (const path of ['/metrics', '/other']) expect((await ask(gateway, path)).status).toBe(404)
  await ask(gateway, '/hello-world?name=x')
  const { text } = await ask({ address: gateway.metricsAddress ?? '' }, '/metrics')
  expect(text).toMatch(/^nitrostate_gateway_requests_total\{namespace="",service="",status="404"\} \d+$/m)
  expect(text).toMatch(
    /^nitrostate_gateway_calls_total\{namespace="default",service="hello-world",outcome="ok"\} \d+$/m,
  )
  const sumOf = (pattern: RegExp): number => [...text.matchAll(pattern)].reduce((sum, [, one]) => sum + Number(one), 0)
  const requests = sumOf(/^nitrostate_gateway_requests_total\S* (\d+)$/gm)
  expect([sumOf(/_seconds_bucket\S*le="\+Inf"\S* (\d+)$/gm), sumOf(/_seconds_count\S* (\d+)$/gm)]).toEqual([
    requests,
    requests,
  ])
  expect(text).not.toMatch(/service="(other|metrics)"/)
})

test('a gateway that drains takes no new connection, and lets a call end', async () => {
  const [begun, answer] = [later(), later<string>()]
  const call = (_input: unknown, _context: Context): Promise<string> => {
    begun.resolve()
    return answer.promise
  }
  await (await world.app('slow')).handle({ call }).start()
  const leaving = await world.gateway()
  const called = ask(leaving, '/slow', { body: '', headers: { connection: 'keep-alive' } })
  await begun.promise
  const closed = leaving.close(20_000)
  await expect(ask(leaving, '/livez')).rejects.toThrow('ECONNREFUSED')
  answer.resolve('done')
  expect(await called).toMatchObject({ json: 'done', headers: { connection: 'close' } })
  await closed
})

test('a port that is in use is an error, or is replaced, or is waited for', async () => {
  const holder = await world.gateway()
  const listen = holder.address
  await expect(world.gateway({ listen })).rejects.toMatchObject({ code: 'AddressInUse' })
  expect((await world.gateway({ listen, ifInUse: 'other' })).address).not.toBe(listen)
  const logger = { ...silentLogger, warn: () => void holder.close(0) }
  const scheduler = {
    ...systemScheduler,
    after: (ms: number, run: () => void) => systemScheduler.after(ms === 1_000 ? 1 : ms, run),
  }
  expect((await world.gateway({ listen, ifInUse: 'wait', logger, scheduler })).address).toBe(listen)
})
