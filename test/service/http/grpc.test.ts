/** An app's HTTP listener, called by the grpc-js client. */
import { type Client, credentials, loadPackageDefinition, Metadata, status } from '@grpc/grpc-js'
import { fromJSON } from '@grpc/proto-loader'
import protobufjs from 'protobufjs'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { greeter, greeterProto } from './greeter.ts'
import type { Greeter } from './greeter.ts'
import type { Any } from './fake.ts'

let served: Greeter
let client: Any
beforeAll(async () => {
  served = await greeter({ limits: { messageBytesMax: 100_000 } })
  const root = protobufjs.parse(greeterProto, { keepCase: true }).root
  const loaded = loadPackageDefinition(fromJSON(root.toJSON(), { longs: String })) as Any
  client = new loaded.greet.v1.Greeter(`127.0.0.1:${served.port}`, credentials.createInsecure())
})
afterAll(async () => {
  ;(client as Client).close()
  await served[Symbol.asyncDispose]()
})

test('a call with one message has metadata both ways', async () => {
  const metadata = new Metadata()
  metadata.set('x-ask', 'a')
  metadata.set('authorization', 'Bearer abc')
  metadata.set('idempotency-key', 'k1')
  const got = await new Promise<unknown[]>((resolve, reject) => {
    let reply: unknown
    client
      .sayHello({ name: 'Jane' }, metadata, { deadline: Infinity }, (error: Error | null, answer: unknown) => {
        if (error === null) resolve([answer, reply])
        else reject(error)
      })
      .on('metadata', (headers: Metadata) => (reply = headers.get('x-reply')))
  })
  expect(got).toEqual([{ text: 'Hello Jane', size: '4' }, ['a']])
  expect(served.arrivals.at(-1)).toMatchObject({
    credentials: { token: 'abc' },
    head: { codec: 'protobuf', endpoint: 'sayhello', idempotencyKey: 'k1' },
  })
})

test('a deadline reaches the handler', async () => {
  const deadline = new Date(8_000_000_000_000)
  await new Promise((resolve) => client.sayHello({ name: 'x' }, { deadline }, resolve))
  expect(served.arrivals.at(-1)?.head.timeoutMs).toBeGreaterThan(1_000_000)
})

test('streams go both ways', async () => {
  const chat = client.chat()
  const texts: string[] = []
  chat.on('data', ({ text }: { text: string }) => {
    texts.push(text)
    if (texts.length === 1) chat.write({ name: 'b' })
    else chat.end()
  })
  const ended = new Promise<Any>((resolve) => chat.on('status', resolve))
  chat.write({ name: 'a' })
  expect((await ended).metadata.get('x-end')).toEqual(['bye'])
  expect(texts).toEqual(['Hello a', 'Hello b'])
})

test('errors have their status, message and details', async () => {
  const failure = (method: string, input: unknown): Promise<Any> =>
    new Promise((resolve) => client[method](input, (error: unknown) => resolve(error)))
  const refused = await failure('refuse', {})
  expect(refused).toMatchObject({ code: status.FAILED_PRECONDITION, details: 'only 3 are left' })
  expect(String(refused.metadata.get('grpc-status-details-bin')[0])).toContain('OutOfStock')
  expect(await failure('sayHello', { name: 'x'.repeat(100_001) })).toMatchObject({ code: status.RESOURCE_EXHAUSTED })
})
