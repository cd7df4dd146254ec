/** The etcd gateway's JSON API over WebSockets, as etcd's own proxy offers it. */
import { once } from 'node:events'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { WebSocket } from 'ws'
import { openWorld } from './world.ts'
import type { World } from './world.ts'

let world: World
beforeAll(async () => {
  world = await openWorld()
})
afterAll(() => world.close())

const base64 = (text: string): string => Buffer.from(text).toString('base64')

/** A WebSocket whose messages are taken one by one. */
class SocketClient {
  readonly ws: WebSocket
  private readonly heard: unknown[] = []

  constructor(path: string, protocols: string[] = [], origin?: string) {
    this.ws = new WebSocket(`ws://${world.address}${path}`, protocols, origin === undefined ? {} : { origin })
    this.ws.on('message', (data: Buffer) => this.heard.push(JSON.parse(data.toString())))
  }

  async say(message: unknown): Promise<void> {
    if (this.ws.readyState === WebSocket.CONNECTING) await once(this.ws, 'open')
    this.ws.send(typeof message === 'string' ? message : JSON.stringify(message))
  }

  async next(): Promise<unknown> {
    while (this.heard.length === 0) await once(this.ws, 'message')
    return this.heard.shift()
  }
}

test('a watch is a message for each object, both ways', async () => {
  const talk = new SocketClient('/v3/watch')
  await talk.say({ create_request: { key: base64('a') } })
  expect(await talk.next()).toMatchObject({ result: { created: true } })
  await world.post('/v3/kv/put', { key: base64('a'), value: base64('1') })
  expect(await talk.next()).toMatchObject({ result: { events: [{ kv: { value: base64('1') } }] } })
  await talk.say({ cancel_request: { watch_id: 0 } })
  expect(await talk.next()).toMatchObject({ result: { canceled: true } })
  talk.ws.close()
  await once(talk.ws, 'close')
})

test('a call with one request is answered at once, then the WebSocket ends', async () => {
  const talk = new SocketClient('/v3/kv/range')
  const closed = once(talk.ws, 'close')
  await talk.say({ key: base64('a') })
  expect(await talk.next()).toMatchObject({ header: { member_id: '1' } })
  await closed
})

test('what is no request is told so', async () => {
  const talk = new SocketClient('/v3/watch')
  const closed = once(talk.ws, 'close')
  await talk.say('{"create_request":')
  expect(await talk.next()).toMatchObject({ code: 3, error: 'a message is no JSON object' })
  await closed
})

test('the token may come as a protocol, for browsers can give no headers', async () => {
  const talk = new SocketClient('/v3/kv/range', ['Bearer', 'some.token'])
  await talk.say({ key: base64('a') })
  expect(talk.ws.protocol).toBe('Bearer')
  expect(await talk.next()).toHaveProperty('header')
})

test('other paths have none, and web pages get none', async () => {
  for (const [talk, status] of [
    [new SocketClient('/v3/nothing'), 404],
    [new SocketClient('/v3/watch', [], 'http://evil.example'), 403],
  ] as const) {
    const [error] = (await once(talk.ws, 'error')) as [Error]
    expect(error.message).toContain(String(status))
  }
})
