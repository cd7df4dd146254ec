/** How values survive each path through a real app: calls, HTTP, broadcasts, streams, records and settings. */
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { z } from 'zod'
import { silentLogger } from '../../base/index.ts'
import { openNode, type Node } from '../../src/node/index.ts'
import { ServiceError, createApp, service, type App } from '../../src/platform/service/index.ts'

const cycle: Record<string, unknown> = {}
Object.assign(cycle, { left: cycle, right: cycle })
const details = {
  order: 2n ** 60n,
  until: new Date(0),
  seal: Buffer.of(1, 2, 3),
  absent: undefined,
  caught: new Error('private'),
  stock: new Map<string, unknown>([
    ['tea', 2],
    ['milk', Promise.resolve(1)],
  ]),
  cycle,
}
const arrived = {
  until: '1970-01-01T00:00:00.000Z',
  stock: { tea: 2, milk: "[not sent: a Promise can't be sent as a detail of an error; await it first]" },
  caught: "[not sent: an Error can't be sent as a detail of an error]",
  cycle: expect.stringContaining('contains itself'),
}

let node: Node
let app: App

beforeAll(async () => {
  node = await openNode({ sizes: { logSegmentBytes: 1 << 20 } })
  await node.ready()
  app = createApp({ name: 'shop', cluster: node, listen: '127.0.0.1:0', logger: silentLogger }).handle({
    show: ({ id }: { id: bigint }) => `${typeof id} ${id}`,
    pattern: () => ({ found: /a/ }),
    returnError: () => new Error('private'),
    refuse() {
      throw new ServiceError('Taken', 'it is taken', { details })
    },
    flood() {
      throw new ServiceError('Taken', 'it is taken', { details: { text: 'a'.repeat(300_000) } })
    },
  })
  app.handle(service('slow', { wait: { timeoutMs: Infinity } }), { wait: () => 1 })
  app.subscribe('orders', () => undefined)
  await app.start()
})

afterAll(async () => {
  await app.close()
  await node.close()
})

const post = (endpoint: string, body = '{}', headers = {}) =>
  fetch(`http://${app.address}/shop/${endpoint}`, {
    method: 'POST',
    body,
    headers: { 'content-type': 'application/json', ...headers },
  })

const db = { patterns: [/a/] }

test.each<[string, (value: unknown) => Promise<unknown>]>([
  ['a call', (value) => app.call('shop', 'show', value)],
  ['a broadcast', (value) => app.broadcast('orders', value)],
  ['a stream', (value) => app.stream('orders').append(value)],
  ['a record', (value) => app.records('orders').put('1', value)],
  ['a job', (value) => app.queue('orders').add(value)],
])('%s refuses a part that would be lost, with its path', async (_what, send) => {
  await expect(send({ db })).rejects.toMatchObject({
    code: 'NotCanonical',
    message: expect.stringContaining('(at db.patterns[0])'),
  })
  await expect(send({ preview: 'hi 😀'.slice(0, 4) })).rejects.toThrow('cut strings between characters')
})

test('a channel refuses a message that is cut inside an emoji', async () => {
  await node.channels.publish('previews', 'hi 😀')
  await expect(node.channels.publish('previews', 'hi 😀'.slice(0, 4))).rejects.toThrow('cut strings between characters')
})

test('a job keeps the name and message of an error', async () => {
  const mails = app.queue('mails')
  const { id } = await mails.add({ error: new TypeError('declined') })
  expect((await mails.get(id))?.data).toEqual({ error: { name: 'TypeError', message: 'declined' } })
})

test.each<[string, () => Promise<unknown>]>([
  ['a setting', () => app.settings().set('db', db)],
  ['a secret', () => app.settings().set('db', db, { secret: true })],
])('%s refuses a value that would be emptied, with its path', async (_what, send) => {
  await expect(send()).rejects.toMatchObject({
    code: 'NotCanonical',
    message: expect.stringContaining('(at db.patterns[0])'),
  })
})

test('a contract without a time limit can be described in JSON', async () => {
  const description = await app.call('slow', 'nitro.describe', undefined, { contentType: 'application/json' })
  expect(description).toMatchObject({ endpoints: [{ name: 'wait', timeoutMs: null }] })
})

test('an answer that would be emptied fails the call', async () => {
  await expect(app.call('shop', 'pattern')).rejects.toMatchObject({ code: 'HandlerFailed' })
  expect(await (await post('pattern')).json()).toMatchObject({ reason: 'HandlerFailed' })
})

test('a handler that returns an error fails the call, and does not show its message', async () => {
  const failure = await app.call('shop', 'returnError').catch((error: unknown) => error)
  expect(failure).toMatchObject({ code: 'HandlerFailed', message: expect.not.stringContaining('private') })
})

test('details of an error reach an app, with a note for each part that could not be sent', async () => {
  await expect(app.call('shop', 'refuse')).rejects.toMatchObject({
    details: { ...arrived, order: 2n ** 60n, seal: Uint8Array.of(1, 2, 3) },
  })
  await expect(app.call('shop', 'flood')).rejects.toMatchObject({
    reason: 'Taken',
    details: { value: '[not sent: the details have more than 262144 bytes]' },
  })
})

test('details of an error reach callers by HTTP and Connect', async () => {
  expect(await (await post('refuse')).json()).toMatchObject({
    details: { ...arrived, order: '1152921504606846976', seal: 'AQID' },
  })
  const answer = await post('refuse', '{}', { 'connect-protocol-version': '1' })
  const body = (await answer.json()) as { details: { value: string }[] }
  expect(atob(body.details[1].value)).toContain(arrived.until)
})

test('a large integer in a JSON body reaches the handler with all its digits', async () => {
  expect(await (await post('show', '{"id":1234567890123456789}')).json()).toBe('bigint 1234567890123456789')
})

test('large numbers in the JSON of forms and queries are read as in bodies', async () => {
  const input = z.object({ ids: z.array(z.unknown()) })
  const orders = service('orders', { show: { input, output: z.string(), reads: true } })
  const reader = createApp({ cluster: node, listen: '127.0.0.1:0', logger: silentLogger })
  onTestFinished(() => reader.close())
  await reader.handle(orders, { show: ({ ids: [id] }) => `${typeof id} ${String(id)}` }).start()
  const url = `http://${reader.address}/orders/show`
  const fields = new URLSearchParams({ ids: '[1234567890123456789]' })
  const multipart = new FormData()
  multipart.set('ids', '[1234567890123456789]')
  const answers = [
    await fetch(`${url}?${fields.toString()}`),
    await fetch(url, { method: 'POST', body: fields }),
    await fetch(url, { method: 'POST', body: multipart }),
  ]
  for (const answer of answers) expect(await answer.json()).toBe('bigint 1234567890123456789')
  const infinite = await fetch(`${url}?ids=[1e999]`)
  expect([infinite.status, await infinite.text()]).toEqual([400, expect.stringContaining('(at ids[0])')])
})

test('an app that asks for bigints starts, and one that asks for rounding is told what to change', async () => {
  await createApp({ largeIntegers: 'bigint' }).close()
  expect(() => createApp({ largeIntegers: 'round' })).toThrow('remove largeIntegers')
})
