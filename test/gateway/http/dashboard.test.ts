import { once } from 'node:events'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { get } from 'node:http'
import type { IncomingMessage } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { silentLogger, systemScheduler } from '../../../base/index.ts'
import { clientHello, connectSession, wsTransport } from '../../../net/node.ts'
import { connect } from '../../../src/client/index.ts'
import type { Client } from '../../../src/client/index.ts'
import { remoteAddressOf } from '../../../src/platform/gateway/http/dashboard/remote-address.ts'
import type { GatewayOptions } from '../../../src/platform/gateway/http/index.ts'
import { service } from '../../../src/platform/service/index.ts'
import { GatewayWorld, ask, inDefault, later } from './world.ts'

const directory = mkdtempSync(join(tmpdir(), 'dashboard-'))
const folder = join(directory, 'public')
const world = new GatewayWorld()
const clients: Client[] = []
const upgrade = {
  connection: 'upgrade',
  upgrade: 'websocket',
  'sec-websocket-version': '13',
  'sec-websocket-key': 'AAAAAAAAAAAAAAAAAAAAAA==',
}

async function dashboard(more: Partial<GatewayOptions> = {}, isReadOnly = false): Promise<{ address: string }> {
  const gateway = await world.gateway({ dashboard: { listen: '127.0.0.1:0', folder, isReadOnly }, ...more })
  return { address: gateway.dashboardAddress ?? '' }
}

async function page({ address }: { address: string }, query = ''): Promise<Client> {
  const client = await connect({ endpoints: [`ws://${address}/v1/link${query}`] })
  clients.push(client)
  return client
}

let at: { address: string }
let changes = 0

beforeAll(async () => {
  mkdirSync(folder)
  writeFileSync(join(folder, 'index.html'), '<title>page</title>')
  writeFileSync(join(directory, 'outside.js'), 'secret')
  await world.open()
  const app = await world.app('counter')
  await app
    .handle(service('counter', { get: { reads: true }, add: {} }), {
      get: () => ({ changes }),
      add: () => ({ changes: ++changes }),
    })
    .start()
  await world.want(inDefault('site'), 'port', { domain: 'shop.example' })
  const { address } = await world.program((_, response) => response.end('<script></script>'))
  await world.report(inDefault('site'), 1, 'm1', { address })
  at = await dashboard({ host: 'm1', allowOrigin: ['https://app.example'] })
})

afterAll(async () => {
  await Promise.all(clients.map((one) => one.close()))
  await world.close()
  rmSync(directory, { recursive: true })
})

describe('a dashboard with a secret', () => {
  const showing = (secret: string) => ({ 'nitro-dashboard-secret': secret })
  const exchange = (port, secret) => ask(port, '/v1/secret', { method: 'POST', headers: showing(secret) })

  async function guarded() {
    const gateway = await world.gateway({ dashboard: { listen: '127.0.0.1:0', folder, linkSecret: 'of-link' } })
    return { address: gateway.dashboardAddress ?? '', callsAddress: gateway.address }
  }

  test('serves only its files to others, and has no port for calls', async () => {
    const port = await guarded()
    const before = changes
    const reads = ['/settings.json', '/v1/logs', '/v1/stats', '/v1/endpoints', '/v1/traffic', '/call/counter/get']
    for (const headers of [{}, showing(''), showing('of-link')]) {
      for (const path of reads) expect((await ask(port, path, { headers })).status, path).toBe(401)
      expect((await ask(port, '/call/counter/add', { method: 'POST', headers })).status).toBe(401)
      for (const path of ['/v1/link', '/call/counter/get'])
        expect((await ask(port, path, { headers: { ...upgrade, ...headers } })).status, path).toBe(401)
    }
    expect([(await ask(port, '/')).status, changes, port.callsAddress]).toEqual([200, before, ''])
  })

  test("exchanges the link's secret once, for one that opens data, calls and links", async () => {
    const port = await guarded()
    expect((await exchange(port, 'wrong')).status).toBe(401)
    const { secret } = JSON.parse((await exchange(port, 'of-link')).text)
    for (const shown of ['of-link', '', secret]) expect((await exchange(port, shown)).status).toBe(401)
    for (const path of ['/settings.json', '/call/counter/get'])
      expect((await ask(port, path, { headers: showing(secret) })).status, path).toBe(200)
    const asked = get(`http://${port.address}/v1/link`, { headers: { ...upgrade, 'sec-websocket-protocol': secret } })
    const [{ headers }, socket] = await once(asked, 'upgrade')
    socket.destroy()
    expect(headers['sec-websocket-protocol']).toBe(secret)
  })

  test('does not pass the secret on to a service', async () => {
    const app = await world.app('mirror')
    await app.handle(service('mirror', { get: {} }), { get: (_, { headers }) => Object.fromEntries(headers) }).start()
    const port = await guarded()
    const { secret } = JSON.parse((await exchange(port, 'of-link')).text)
    const { text } = await ask(port, '/call/mirror/get', {
      method: 'POST',
      headers: { ...showing(secret), 'x-a': 'seen' },
    })
    expect([text.includes('seen'), text.includes(secret)], text).toEqual([true, false])
  })
})

describe("the dashboard's port", () => {
  test('serves the files of its folder under the policy, and no others', async () => {
    const { status, headers, text } = await ask(at, '/')
    expect([status, text]).toEqual([200, '<title>page</title>'])
    expect(headers['content-security-policy']).toMatch(/^default-src 'none'; script-src 'self';.*trusted-types 'none'$/)
    expect((await ask(at, '/', { headers: { 'if-none-match': headers.etag ?? '' } })).status).toBe(304)
    for (const path of ['/../outside.js', '/%2e%2e%2foutside.js', '/app.js', '/counter/get'])
      expect((await ask(at, path)).status, path).toBe(404)
    expect((await ask(at, '/', { body: '' })).status).toBe(405)
  })

  test('answers at once to HEAD for a log that is followed, and to a WebSocket at a file', async () => {
    expect((await ask(at, '/v1/logs?namespace=default&name=a&follow', { method: 'HEAD' })).status).toBe(200)
    expect((await ask(at, '/', { headers: upgrade })).json.message).toContain('WebSockets at /v1/link')
  })

  test('tells the page its settings', async () => {
    expect((await ask(at, '/settings.json')).json).toEqual({
      version: '1.2.3',
      readOnly: false,
      namespace: 'default',
    })
  })

  test('calls apps below /call/, and gives no website its origin', async () => {
    const called = await ask(at, '/call/counter/add', { body: '' })
    expect(called.json).toEqual({ changes })
    expect(called.headers['content-security-policy']).toContain("default-src 'none'")
    expect((await ask(at, '/call/site/')).json.message).toContain('is a website')
    expect((await ask(at, '/', { headers: { host: 'shop.example' } })).status).toBe(403)
  })

  test('refuses foreign pages, also those that may call services, but lets a link open the page', async () => {
    const origin = { origin: 'https://app.example' }
    expect((await ask(at, '/v1/link', { headers: { ...upgrade, ...origin } })).json.message).toContain(
      'own pages alone',
    )
    expect((await ask(at, '/call/counter/get', { headers: origin })).status).toBe(403)
    const linked = { 'sec-fetch-site': 'cross-site', 'sec-fetch-mode': 'navigate', 'sec-fetch-dest': 'document' }
    expect((await ask(at, '/', { headers: linked })).status).toBe(200)
    expect((await ask(at, '/call/counter/get', { headers: linked })).status).toBe(403)
  })

  test('is not opened beyond loopback by a gateway without an identity', async () => {
    const refused = world.gateway({ dashboard: { listen: '0.0.0.0:0', folder }, isBehindProxy: true })
    await expect(refused).rejects.toMatchObject({ code: 'InsecureAddress' })
  })

  test('is not that of calls', async () => {
    const refused = world.gateway({ listen: at.address, dashboard: { listen: at.address, folder } })
    await expect(refused).rejects.toThrow("calls and the dashboard can't both have port")
  })

  test('takes a page for one of this machine only if both its socket and any proxy say so', () => {
    const visitor = (remoteAddress: string, said: string | undefined, isBehindProxy: boolean): string => {
      const request = { socket: { remoteAddress }, headers: { 'x-forwarded-for': said } } as unknown as IncomingMessage
      const { from, isPublic } = remoteAddressOf(request, isBehindProxy)
      return `${from} ${isPublic ? 'elsewhere' : 'here'}`
    }
    expect(visitor('::1', undefined, true)).toBe('::1 here')
    expect(visitor('fe80::1%eth0', undefined, false)).toBe('fe80::1 elsewhere')
    expect(visitor('192.0.2.1', '127.0.0.1', true)).toBe('127.0.0.1 elsewhere')
    expect(visitor('127.0.0.1', '192.0.2.1', false)).toBe('127.0.0.1 elsewhere')
    expect(visitor('127.0.0.1', '1 HTTP/1.1', true)).toBe('0.0.0.0 elsewhere')
  })

  test('is waited for while it is in use, and calls are served meanwhile', async () => {
    const { server, address } = await world.program(() => undefined)
    const listens = later()
    const logger = { ...silentLogger, info: () => listens.resolve() }
    const gateway = await world.gateway({ logger, dashboard: { listen: address, ifInUse: 'wait', folder } })
    expect([gateway.dashboardAddress, (await ask(gateway, '/livez')).status]).toEqual([undefined, 200])
    server.close()
    await listens.promise
    expect((await ask({ address }, '/')).text).toContain('page')
  })
})

describe('links', () => {
  test('carry large values both ways, to any member or to a named one', async () => {
    const { name } = await world.node.admin.status()
    const value = 'x'.repeat(900_000)
    await (await page(at)).store.put('large', value)
    const named = await page(at, `?member=${name}`)
    expect((await named.store.get('large'))?.text() === value).toBe(true)
  })

  test('go to members only', async () => {
    const { address } = await world.node.admin.status()
    for (const member of ['n9', '', address]) {
      const { status, json } = await ask(at, `/v1/link?member=${member}`, { headers: upgrade })
      expect([status, json.message]).toEqual([404, `there is no member "${member}"`])
    }
  })

  test('beyond the limit are told so, until one ends', async () => {
    const { address } = await dashboard({ limits: { linksMax: 2 } })
    const [first] = [await page({ address }), await page({ address })]
    const options = { scheduler: systemScheduler, timeoutMs: 5_000, verify: () => undefined }
    const link = await wsTransport(options).dial(address, options)
    const hello = clientHello('page', new Uint8Array(16))
    await expect(connectSession(link, hello, options)).rejects.toMatchObject({ code: 'Overloaded' })
    await first?.close()
    expect((await (await page({ address })).admin.status()).name).toBe('n1')
  })

  test('of an address that has taken them all give way to others, but not those of one that has a few', async () => {
    const full = await dashboard({ limits: { linksMax: 10 }, isBehindProxy: true })
    const options = { scheduler: systemScheduler, timeoutMs: 5_000, verify: () => undefined }
    const open = async (from: number): Promise<{ ended: Promise<void> }> => {
      const link = await wsTransport(options).dial(`${await world.proxy(full, `127.0.0.${from}`)}/v1/link`, options)
      const session = await connectSession(link, clientHello('page', new Uint8Array(16)), options)
      return { ended: new Promise((resolve) => session.start({ message: () => undefined, close: () => resolve() })) }
    }
    const [, ...newer] = [await open(2), await open(2), await open(2)]
    await Promise.all([3, 4, 5, 6, 7, 8, 9].map(open))
    await expect(open(2)).rejects.toMatchObject({ code: 'Overloaded' })
    await Promise.all([open(10), open(11), ...newer.map(({ ended }) => ended)])
    await expect(open(12)).rejects.toMatchObject({ code: 'Overloaded' })
  })

  test('change nothing through a dashboard that is read-only, whatever the page asks for', async () => {
    const readOnly = await dashboard({}, true)
    const { store, auth, admin, leases, sync, programs, trust } = await page(readOnly, '?from=127.0.0.1')
    await world.node.store.put('mode', 'blue')
    const refusal = { code: 'PermissionDenied', details: { readOnly: true } }
    await expect(store.put('mode', 'red')).rejects.toMatchObject(refusal)
    await expect(leases.grant({ ttlMs: 5_000 })).rejects.toMatchObject(refusal)
    await expect(auth.roleAdd('mine')).rejects.toMatchObject(refusal)
    await expect(admin.transferLeadership()).rejects.toMatchObject(refusal)
    await expect(store.delete('mode')).rejects.toMatchObject(refusal)
    await expect(sync.lock('mode')).rejects.toMatchObject(refusal)
    await expect(programs.call('any', 'add', null)).rejects.toMatchObject(refusal)
    await expect(trust.invite({ user: 'root' })).rejects.toMatchObject(refusal)
    expect((await store.get('mode'))?.text()).toBe('blue')
    expect(await admin.members()).toHaveLength(1)
    await expect(admin.snapshot()[Symbol.asyncIterator]().next()).rejects.toMatchObject(refusal)
    const before = changes
    expect((await ask(readOnly, '/call/counter/add', { body: '' })).status).toBe(403)
    expect((await ask(readOnly, '/call/counter/get', { body: '' })).json).toEqual({ changes: before })
  })
})
