import { once } from 'node:events'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { WebSocket, WebSocketServer } from 'ws'
import { systemScheduler } from '../../base/index.ts'
import { type Link, type Listener, webTransport, wsTransport } from '../../net/node.ts'
import { codeOf, Recorder } from '../compliance/transport.ts'
import { socketOf } from './page-socket.ts'
import { ManualTimers } from './schedulers.ts'

const page = 'https://app.example'
const scheduler = systemScheduler
const soon = { timeoutMs: 5_000 }

let listener: Listener
let accepted: Link[]
beforeEach(async () => {
  accepted = []
  const options = { scheduler, allowOrigins: new Set([page]), linksPages: true }
  listener = await wsTransport(options).listen('127.0.0.1:0', (link) => void accepted.push(link))
})
afterEach(() => listener.close())

test('a page waits for a busy node until the longer time limit', async () => {
  const timers = new ManualTimers()
  const transport = webTransport({ scheduler: timers, WebSocket: socketOf(page) })
  const dialed = transport.dial(listener.address, { timeoutMs: 1_234, acceptedTimeoutMs: 4_321 })
  expect([timers.fire(1_234), timers.fire(4_321)]).toEqual([0, 1])
  await expect(dialed).rejects.toThrow('no answer within 4321 ms')
})

test("the transports need no scheduler, since users cannot import the system's", async () => {
  const own = await wsTransport().listen('127.0.0.1:0', (link) => void accepted.push(link))
  const links = [
    await webTransport({ WebSocket: socketOf(page) }).dial(listener.address, soon),
    await wsTransport().dial(own.address, soon),
  ]
  expect(accepted).toHaveLength(2)
  for (const link of links) link.close()
  await own.close()
})

test('a listed page gets a link, and the other end knows whose it is', async () => {
  const link = await webTransport({ scheduler, WebSocket: socketOf(page) }).dial(listener.address, soon)
  expect([link.sendsPings, accepted[0]?.page]).toEqual([false, page])
  const plain = await wsTransport({ scheduler }).dial(listener.address, soon)
  expect(accepted[1]?.page).toBeUndefined()
  link.close()
  plain.close()
})

test('pages of other origins get 403 and the reason, and none is let in where only apps may link', async () => {
  const answerTo = async (address: string, origin: string): Promise<string> => {
    const [, response] = await once(new WebSocket(`ws://${address}/v1/link`, { origin }), 'unexpected-response')
    const chunks: Buffer[] = []
    for await (const chunk of response) chunks.push(chunk)
    return `${response.statusCode} ${Buffer.concat(chunks).toString()}`
  }
  for (const origin of ['https://evil.example', `http://${listener.address}`, 'null']) {
    expect(await answerTo(listener.address, origin)).toMatch(/^403 .*--allow-origin|^403 .*hides its origin/)
  }
  const apps = await wsTransport({ scheduler, allowOrigins: new Set([page]) }).listen('127.0.0.1:0', () => undefined)
  expect(await answerTo(apps.address, page)).toMatch(/^403 /)
  await apps.close()
  expect(accepted).toEqual([])
})

test('a refused page is told what to look at, since its browser says nothing', async () => {
  const dialing = webTransport({ scheduler, WebSocket: socketOf('https://evil.example') }).dial(listener.address, soon)
  await expect(dialing).rejects.toMatchObject({
    code: 'Unavailable',
    message: expect.stringContaining('--allow-origin'),
  })
})

test('a page that came over TLS asks others for TLS, but not its own machine', async () => {
  const urls: string[] = []
  // A function stands in for the class, since it can be called with `new`.
  const WebSocket = function none(url: string): never {
    urls.push(url)
    throw new Error('none here')
  } as never
  for (const isSecurePage of [true, false]) {
    const { dial } = webTransport({ scheduler, WebSocket, isSecurePage })
    for (const address of ['n1:7401', '127.0.0.1:7401', 'ws://n1/x'])
      expect(await codeOf(dial(address, soon))).toBe('Unavailable')
  }
  const plain = ['ws://127.0.0.1:7401/v1/link', 'ws://n1:80/x']
  expect(urls).toEqual(['wss://n1:7401/v1/link', ...plain, 'ws://n1:7401/v1/link', ...plain])
})

test('a page that reads nothing for long ends its link before its memory is full', async () => {
  const transport = webTransport({ scheduler, WebSocket: socketOf(page), maxBufferedBytes: 1_000 })
  const link = await transport.dial(listener.address, soon)
  const recorder = new Recorder()
  link.start(recorder.handlers)
  link.pause()
  for (let i = 0; i < 5; i++) accepted[0]?.send(new Uint8Array(300))
  await recorder.when(() => recorder.ends.length > 0)
  expect(recorder.ends[0]?.code).toBe('Overloaded')
})

test('Node reaches a path of a URL as well', async () => {
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0 })
  await once(server, 'listening')
  const asked = once(server, 'connection')
  const { port } = server.address() as { readonly port: number }
  const link = await wsTransport({ scheduler }).dial(`ws://127.0.0.1:${port}/some/path?member=n2`, soon)
  expect((await asked)[1].url).toBe('/some/path?member=n2')
  link.close()
  server.close()
})
