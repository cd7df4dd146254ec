/** Which requests of browsers reach a website, and which of its instances they reach. */
import { once } from 'node:events'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { WebSocket, WebSocketServer } from 'ws'
import type { Gateway } from '../../../src/platform/gateway/http/index.ts'
import type { DesiredState } from '../../../src/platform/runner/codec.ts'
import { GatewayWorld, ask, inDefault } from './world.ts'

const world = new GatewayWorld()
let gateway: Gateway
let proxied: Gateway

const settled = () => Promise.all([gateway, proxied].map((one) => world.settled(one)))
const from = (site: string, mode: string, destination: string, origin?: string) => ({
  'sec-fetch-site': site,
  'sec-fetch-mode': mode,
  'sec-fetch-dest': destination,
  ...(origin && { origin }),
})

/** Two instances that answer with their number. One hangs up on a request for `/break/NUMBER`. */
async function site(name: string, wanted: Partial<DesiredState>): Promise<void> {
  await world.want(inDefault(name), 'port', wanted)
  for (const instance of [1, 2]) {
    const { server, address } = await world.program(({ url, socket }, response) => {
      if (url === `/break/${instance}`) socket.destroy()
      else response.writeHead(200, { 'Set-Cookie': 'own=1', 'Referrer-Policy': 'no-referrer' }).end(String(instance))
    })
    new WebSocketServer({ server }).on('connection', (socket) => socket.close())
    await world.report(inDefault(name), instance, 'here', { address })
  }
  await settled()
}

beforeAll(async () => {
  await world.open()
  gateway = await world.gateway({ host: 'here' })
  proxied = await world.gateway({ host: 'here', isBehindProxy: true })
  await site('closed', { domain: 'closed.example' })
  await site('open', { domain: 'open.example', crossSite: true, sticky: true })
  await site('chat', { sticky: true })
})
afterAll(() => world.close())

describe('requests of pages', () => {
  test.each([
    ['its own form without a referrer', 'POST', from('same-origin', 'navigate', 'document', 'null')],
    ['a link through its service worker', 'GET', from('cross-site', 'navigate', 'empty')],
    ['a redirect after a foreign form', 'GET', from('cross-site', 'navigate', 'document', 'null')],
  ])('%s reaches every website, but not by a name that the gateway does not know', async (_, method, headers) => {
    const status = async (host: string) =>
      (await ask(gateway, '/closed/', { method, headers: { ...headers, host } })).status
    expect(await Promise.all(['closed.example', 'localhost', 'other.example'].map(status))).toEqual([200, 200, 403])
  })

  test.each([
    ['a login callback', 'POST', from('cross-site', 'navigate', 'document', 'https://login.example')],
    ['a form of a sibling that hides its origin', 'POST', from('same-site', 'navigate', 'document', 'null')],
    ['a form that nothing is known of', 'POST', { origin: 'null' }],
    ['a preflight', 'OPTIONS', from('cross-site', 'cors', 'empty', 'https://blog.example')],
    ['an image', 'GET', from('cross-site', 'no-cors', 'image')],
    ['a frame', 'GET', from('cross-site', 'navigate', 'iframe')],
  ])('%s reaches only the domain of a website with --cross-site', async (_, method, headers) => {
    const at = (host: string) => ask(gateway, '/open/', { method, headers: { ...headers, host } })
    const refusal = { status: 403, text: expect.stringContaining('--cross-site') }
    expect(await Promise.all(['open.example', 'closed.example', 'localhost'].map(at))).toMatchObject([
      { status: 200 },
      refusal,
      refusal,
    ])
  })

  test('so does a WebSocket of another site', async () => {
    const open = (host: string) =>
      once(new WebSocket(`ws://${gateway.address}/`, { origin: 'https://blog.example', headers: { host } }), 'close')
    await open('open.example')
    await expect(open('closed.example')).rejects.toThrow('403')
  })

  test('the referrer policy is changed only for a browser that would not vouch for the forms of the page', async () => {
    const policy = async (headers: object) =>
      (await ask(gateway, '/closed/', { headers: { ...headers } })).headers['referrer-policy']
    const callers = [{ accept: 'text/html' }, { accept: 'text/html', 'sec-fetch-site': 'none' }, {}]
    expect(await Promise.all(callers.map(policy))).toEqual(['same-origin', 'no-referrer', 'no-referrer'])
  })
})

describe('a sticky website', () => {
  const opening = from('none', 'navigate', 'document')
  async function visit(path: string, headers = {}, through = gateway) {
    const answer = await ask(through, path, { headers })
    const [own, line] = answer.headers['set-cookie'] ?? []
    return { instance: answer.text, own, line, cookie: line?.split(';')[0] }
  }

  test('spreads new visitors of one address, and keeps each at its instance through every gateway', async () => {
    const visitors = [await visit('/chat/a/b', opening), await visit('/chat/a/b', opening)]
    expect(visitors.map(({ instance }) => instance).sort()).toEqual(['1', '2'])
    for (const { instance, cookie, line } of visitors) {
      expect(line).toMatch(/^nitrostate\.default\.chat=\w+; Path=\/; HttpOnly; SameSite=Lax$/)
      for (const through of [gateway, gateway, proxied, proxied])
        expect(await visit('/chat/', { cookie: `a=b; ${cookie}` }, through)).toEqual({ instance, own: 'own=1' })
    }
  })

  test('keeps callers without cookies at an instance by their address, and spreads addresses', async () => {
    const instances = async (suffix: string) => {
      const seen: string[] = []
      for (let host = 1; host <= 9; host++)
        seen.push((await visit('/chat/', { 'x-forwarded-for': `192.0.2.${host}${suffix}` }, proxied)).instance)
      return seen
    }
    const first = await instances('')
    expect([new Set(first).size, await instances(':4711, 198.51.100.1')]).toEqual([2, first])
  })

  test('moves a visitor for good only when the instance has gone', async () => {
    await site('moving', { sticky: true })
    const { instance, cookie } = await visit('/moving/')
    const other = instance === '1' ? '2' : '1'
    expect(await visit(`/moving/break/${instance}`, { cookie })).toMatchObject({ instance: other, cookie: undefined })
    await world.report(inDefault('moving'), Number(instance), 'here', { state: 'ending' })
    await settled()
    expect(await visit('/moving/', { cookie })).toMatchObject({ instance: other, cookie: expect.any(String) })
  })

  test('sets its cookie on a WebSocket, too', async () => {
    const [answer] = await once(new WebSocket(`ws://${gateway.address}/chat/`), 'upgrade')
    expect(answer.headers['set-cookie']).toEqual([(await visit('/chat/')).line])
  })

  test('lets other sites send its cookie only with --cross-site', async () => {
    const https = { 'x-forwarded-proto': 'https' }
    expect((await visit('/chat/', https, proxied)).line).toMatch(/SameSite=Lax; Secure$/)
    expect((await visit('/', { ...https, host: 'open.example' }, proxied)).line).toMatch(/SameSite=None; Secure$/)
  })
})
