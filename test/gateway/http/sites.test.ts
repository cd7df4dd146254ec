/** Websites through a gateway: directly, and through the relay of a runner. */
import { once } from 'node:events'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { connect } from 'node:net'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { WebSocket, WebSocketServer } from 'ws'
import { parseAddress } from '../../../net/index.ts'
import type { Gateway } from '../../../src/platform/gateway/http/index.ts'
import { relayedHeader, reportKey } from '../../../src/platform/runner/codec.ts'
import type { DesiredState } from '../../../src/platform/runner/codec.ts'
import { GatewayWorld, ask, inDefault, later } from './world.ts'

const world = new GatewayWorld()
let gateway: Gateway

/** Echoes the request. */
function echo(request: IncomingMessage, response: ServerResponse): void {
  const { method, url, headers } = request
  void request.toArray().then((chunks) => {
    const own = ['content-type', 'application/json', 'set-cookie', 'a=1', 'set-cookie', 'b=2']
    response.writeHead(201, [...own, 'connection', 'x-hop', 'x-hop', '1'])
    response.end(JSON.stringify({ method, url, headers, body: Buffer.concat(chunks).toString() }))
  })
}

async function site(name: string, host: string, listener = echo, wanted: Partial<DesiredState> = {}) {
  const program = await world.program(listener)
  await world.want(inDefault(name), 'port', wanted)
  await world.report(inDefault(name), 1, host, { address: program.address })
  await world.settled(gateway)
  return program
}

beforeAll(async () => {
  await world.open()
  // The host `here` has no runner, so whatever reaches it has come directly.
  await world.runner('there')
  gateway = await world.gateway({ host: 'here', names: ['api.example'] })
})
afterAll(() => world.close())

describe.each(['here', 'there'])('a website on the host "%s"', (host) => {
  test('gets a request as it was sent, without its prefix and the headers of one connection', async () => {
    await site(`${host}-echo`, host)
    const headers = {
      connection: 'x-secret, content-length',
      'x-secret': '1',
      'x-kept': '2',
      authorization: 'Basic YTpi',
      'x-forwarded-for': '192.0.2.1',
      x_forwarded_host: 'evil',
      forwarded: 'for=evil',
      'nitrostate-user': 'root',
    }
    const told = await ask(gateway, `/${host}-echo/a%2Fb/?c=1`, {
      method: 'DELETE',
      body: 'x',
      headers: { ...headers, 'content-length': '1' },
    })
    expect(told.json).toEqual({
      method: 'DELETE',
      url: '/a%2Fb/?c=1',
      body: 'x',
      headers: {
        host: gateway.address,
        'x-kept': '2',
        authorization: 'Basic YTpi',
        'content-length': '1',
        connection: 'keep-alive',
        'x-forwarded-for': '127.0.0.1',
        'x-forwarded-host': gateway.address,
        'x-forwarded-proto': 'http',
        'x-forwarded-prefix': `/${host}-echo`,
      },
    })
    expect([told.status, told.headers['set-cookie'], told.headers['x-hop']]).toEqual([201, ['a=1', 'b=2'], undefined])
  })

  test('takes and gives bodies beyond the size of a message, over one connection after another', async () => {
    const { server } = await site(`${host}-large`, host, (request, response) => void request.pipe(response))
    let connections = 0
    server.on('connection', () => connections++)
    const body = '0123456789'.repeat(500_000)
    expect(
      (await ask(gateway, `/${host}-large`, { body, headers: { 'transfer-encoding': 'chunked' } })).text === body,
    ).toBe(true)
    for (let at = 0; at < 5; at++) expect((await ask(gateway, `/${host}-large`, { body: 'a' })).text).toBe('a')
    expect(connections).toBeLessThan(6)
  })

  test('talks over a WebSocket, and hears when the caller has left', async () => {
    const { server } = await site(`${host}-chat`, host)
    const left = later()
    new WebSocketServer({ server, path: '/room' }).on('connection', (socket) => {
      socket.on('message', (message: Buffer) => socket.send(`${message.toString()}!`)).on('close', left.resolve)
    })
    const socket = new WebSocket(`ws://${gateway.address}/${host}-chat/room`)
    await once(socket, 'open')
    socket.send('hi')
    expect(String((await once(socket, 'message'))[0])).toBe('hi!')
    socket.terminate()
    await left.promise
    await expect(once(new WebSocket(`ws://${gateway.address}/${host}-chat/other`), 'open')).rejects.toThrow('400')
  })

  test('that goes away is asked once more for a GET, never for a POST, and a broken answer stays broken', async () => {
    const got: string[] = []
    await site(`${host}-dies`, host, ({ method = '', url, socket }, response) => {
      got.push(method)
      if (url === '/half') response.write('half', () => socket.destroy())
      else socket.destroy()
    })
    expect(await ask(gateway, `/${host}-dies`, { body: '' })).toMatchObject({
      status: 502,
      json: { executed: 'maybe' },
    })
    expect((await ask(gateway, `/${host}-dies`)).status).toBe(502)
    expect(got).toEqual(['POST', 'GET', 'GET'])
    await expect(ask(gateway, `/${host}-dies/half`)).rejects.toThrow('aborted')
  })

  test('whose answer cannot be read is asked once, and the caller is told why', async () => {
    let count = 0
    await site(`${host}-wordy`, host, (_request, response) => {
      count++
      response.setHeader('set-cookie', 'a'.repeat(20_000)).end()
    })
    expect(await ask(gateway, `/${host}-wordy`)).toMatchObject({
      status: 502,
      json: { message: expect.stringContaining('more than 16 KiB of headers') },
    })
    expect(count).toBe(1)
  })

  test('whose instance refuses has its POST go to another one, body and all', async () => {
    const { server } = await site(`${host}-two`, host)
    await new Promise((resolve) => server.close(resolve))
    await world.report(inDefault(`${host}-two`), 2, host, { address: (await world.program(echo)).address })
    await world.settled(gateway)
    for (const body of ['a', 'b']) expect((await ask(gateway, `/${host}-two`, { body })).json.body).toBe(body)
  })
})

test('a request waits for the next runner of a host', async () => {
  await (await world.runner('restarts')).close()
  await site('waits', 'restarts')
  const told = ask(gateway, '/waits', { body: 'kept' })
  await ask(gateway, '/livez')
  await world.runner('restarts')
  expect((await told).json.body).toBe('kept')
})

test('a website goes on when its report has gone with its runner, and is 503 when it is known to be down', async () => {
  await site('orphan', 'here')
  await world.node.store.delete(reportKey({ ...inDefault('orphan'), instance: 1, host: 'here' }))
  await world.settled(gateway)
  expect((await ask(gateway, '/orphan')).status).toBe(201)
  await world.report(inDefault('orphan'), 1, 'here', { state: 'unbuilt' })
  await world.settled(gateway)
  expect(await ask(gateway, '/orphan')).toMatchObject({
    status: 503,
    json: { message: expect.stringContaining('could not be installed') },
  })
})

test('a relay reaches the instances of its own host, and nothing else', async () => {
  await site('mine', 'there')
  const { address } = await site('others', 'here')
  const caller = await world.app('caller', { namespace: 'nitro' })
  const runner = await world.runner('there')
  const open = async (name: string): Promise<unknown> => {
    const options = {
      address: runner.address,
      contentType: 'application/octet-stream',
      headers: { [relayedHeader]: name },
    }
    for await (const first of caller.callMany<Uint8Array>('runner', 'relay', Buffer.of(), options)) return first.length
    return undefined
  }
  expect(await open('default/mine/1')).toBe(0)
  for (const name of ['default/mine/2', 'default/others/1', address]) {
    await expect(open(name)).rejects.toMatchObject({ reason: 'NotListening' })
  }
})

test('a domain gives the older of two websites all paths, but no name of the gateway', async () => {
  const named = (name: string) => (request: IncomingMessage, response: ServerResponse) =>
    void response.end(`${name} ${request.url}`)
  await site('shop-b', 'here', named('older'), { domain: 'Shop.example' })
  await site('shop-a', 'here', named('newer'), { domain: 'shop.example' })
  for (const domain of ['api.example', '127.0.0.1'])
    await site(`takes-${domain.length}`, 'here', named('thief'), { domain })
  const at = async (host: string): Promise<string> => (await ask(gateway, '/livez', { headers: { host } })).text
  expect([await at('shop.example:8080'), await at('api.example'), await at(gateway.address)]).toEqual([
    ...['older /livez', '{"status":"ok"}\n', '{"status":"ok"}\n'],
  ])
  await world.want(inDefault('shop-b'), 'port')
  await world.settled(gateway)
  expect(await at('shop.example')).toBe('newer /livez')
})

test('links from elsewhere open pages, and nothing else of a foreign page gets through', async () => {
  await site('pages', 'here')
  const link = { 'sec-fetch-site': 'cross-site', 'sec-fetch-mode': 'navigate', 'sec-fetch-dest': 'document' }
  const status = async (path: string, more = {}, method = 'GET') =>
    (await ask(gateway, path, { method, headers: { ...link, ...more } })).status
  expect(await status('/pages/')).toBe(201)
  expect(await ask(gateway, '/pages?a', { headers: link })).toMatchObject({
    status: 307,
    headers: { location: '/pages/?a' },
  })
  expect([
    await status('/pages/', {}, 'POST'),
    await status('/pages/', { 'sec-fetch-dest': 'iframe' }),
    await status('/pages/', { 'sec-fetch-mode': 'no-cors' }),
    await status('/pages/', { host: 'pointed.example' }),
  ]).toEqual([403, 403, 403, 403])
})

test('behind a proxy, what it says is passed on, and its pages are our own', async () => {
  await site('proxied', 'here')
  const behind = await world.gateway({ host: 'here', isBehindProxy: true })
  const headers = {
    'x-forwarded-for': '192.0.2.1',
    'x-forwarded-proto': 'https',
    origin: 'https://localhost',
    host: 'localhost',
  }
  expect((await ask(behind, '/proxied', { body: '', headers })).json.headers).toMatchObject({
    'x-forwarded-for': '192.0.2.1, 127.0.0.1',
    'x-forwarded-proto': 'https',
  })
  expect((await ask(gateway, '/proxied', { body: '', headers })).status).toBe(403)
})

test('nobody holds a gateway for long: no silent website, no lost host, no caller that does not read', async () => {
  const ended = later()
  await site('slow', 'here', ({ url }, response) => {
    if (url !== '/endless') return
    const more = (): void => void response.write(Buffer.alloc(1 << 20))
    response.on('drain', more).on('close', ended.resolve)
    more()
  })
  await site('lost', 'nowhere')
  const strict = await world.gateway({ host: 'here', limits: { patienceMs: 200, reachMs: 50 } })
  const idle = connect(parseAddress(strict.address)).on('error', () => undefined)
  idle.write('GET /slow/endless HTTP/1.1\r\nHost: localhost\r\n\r\n')
  expect((await ask(strict, '/slow')).status).toBe(504)
  expect(await ask(strict, '/lost', { body: '' })).toMatchObject({ status: 503, json: { executed: 'no' } })
  await ended.promise
  idle.destroy()
})
