/** What clients of gRPC and Connect expect of a server, at a real app. */
import { once } from 'node:events'
import { connect } from 'node:http2'
import { deflateSync, gzipSync } from 'node:zlib'
import { fromJson } from '@bufbuild/protobuf'
import { Code, createClient } from '@connectrpc/connect'
import { compressionGzip, createConnectTransport } from '@connectrpc/connect-node'
import * as fc from 'fast-check'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { silentLogger } from '../../../base/index.ts'
import { binaryHeader } from '../../../src/platform/service/binary-header.ts'
import { Decompressor } from '../../../src/platform/service/http/decompress.ts'
import { envelope } from '../../../src/platform/service/http/framing.ts'
import { Inbox } from '../../../src/platform/service/http/inbox.ts'
import { createApp, protobuf } from '../../../src/platform/service/index.ts'
import { later } from '../http/fake.ts'
import { all, clientsOf, fullItem, protos, registry, registryOf, streamOf } from './clients.ts'
import { stock, stockCodec, stockHandlers } from './stock.ts'

const [serving, notServing, unknown] = [1, 2, 3]

async function start(options = {}, handlers: object = { plain: (input) => input }) {
  const app = createApp({ name: 'shop', listen: 0, logger: silentLogger, codecs: [stockCodec(protos)], ...options })
  onTestFinished(() => app.close())
  await app.handle(stock, stockHandlers).handle(handlers).start()
  const post = (path, body, headers = {}) =>
    fetch(`http://${app.address}${path}`, {
      method: 'POST',
      body,
      headers: { 'content-type': 'application/json', ...headers },
    })
  return { app, post, ...clientsOf(app.address) }
}

function request({ address }, path, headers) {
  const session = connect(`http://${address}`).on('error', () => undefined)
  onTestFinished(() => session.destroy())
  return session.request({ ':method': 'POST', ':path': path, ...headers })
}

/** Returns the headers and trailers of a gRPC call. */
async function rawCall(app, method, body, headers = {}) {
  const stream = request(app, `/shop.v1.Stock/${method}`, {
    'content-type': 'application/grpc',
    te: 'trailers',
    ...headers,
  })
  const fields = {}
  for (const event of ['response', 'trailers']) stream.on(event, (more) => Object.assign(fields, more))
  await once(stream.end(body).resume(), 'end')
  return fields
}

test.each([
  ['a program', {}, '0'],
  ['a page with that origin', { origin: 'http://shop:50051' }, '7'],
  ['a page that names only its site', { 'sec-fetch-site': 'same-origin' }, '7'],
  ['an old Firefox', { 'user-agent': 'Mozilla/5.0' }, '7'],
  ['another old browser', { te: undefined }, '7'],
])('a call by an unlisted host name from %s with %j has the status %s', async (_who, headers, status) => {
  const { app } = await start()
  const answer = await rawCall(app, 'Echo', envelope(0, Buffer.of()), { ':authority': 'shop:50051', ...headers })
  expect(answer['grpc-status']).toBe(status)
})

describe('compressed messages', () => {
  test.each(['gRPC', 'Connect'])('are taken by %s, also between plain ones', async (protocol) => {
    const { app } = await start()
    const options = { sendCompression: compressionGzip, compressMinBytes: 100 }
    const transport = createConnectTransport({ baseUrl: `http://${app.address}`, httpVersion: '2', ...options })
    const client =
      protocol === 'gRPC'
        ? clientsOf(app.address, options).stock
        : createClient(registry.getService('shop.v1.Stock'), transport)
    const long = { itemId: 'x'.repeat(1_000), count: 2 }
    expect(await client.echo(long)).toMatchObject(long)
    expect(await all(client.repeat(long))).toHaveLength(2)
    expect(await client.sum(streamOf([long, { count: 1 }, long]))).toMatchObject({ count: 5 })
  })

  test.each([
    ['deflated', 'deflate', deflateSync(Buffer.of(0x10, 1)), { 'grpc-status': '0' }],
    ['empty', 'gzip', Buffer.of(), { 'grpc-status': '0' }],
    [
      'too large afterwards',
      'gzip',
      gzipSync(Buffer.alloc(100_001)),
      { 'grpc-status': '8', 'grpc-message': 'a message has at most 100000 bytes' },
    ],
    ['cut off', 'gzip', gzipSync('abc').subarray(0, 12), { 'grpc-status': '3' }],
    ['without an encoding', undefined, gzipSync(''), { 'grpc-status': '13' }],
    [
      'in an unknown encoding',
      'snappy',
      Buffer.of(1),
      { 'grpc-status': '12', 'grpc-accept-encoding': 'identity,gzip,deflate' },
    ],
  ])('that are %s get the right status', async (_what, encoding, message, expected) => {
    const { app } = await start({ limits: { messageBytesMax: 100_000 } })
    for (const method of ['Echo', 'Sum']) {
      expect(await rawCall(app, method, envelope(1, message), { 'grpc-encoding': encoding })).toMatchObject(expected)
    }
  })

  test('of a stream stay compressed until the handler reads them', async () => {
    const inbox = new Inbox({ pause() {}, resume() {} }, 1_000)
    const decompress = vi.fn(async () => Buffer.of(7))
    for (let i = 0; i < 5; i++) inbox.push({ length: 10, decompress })
    expect((await inbox.next()).value).toEqual(Buffer.of(7))
    expect(decompress).toHaveBeenCalledOnce()
  })

  test('are refused while too many wait, and taken again afterwards', async () => {
    const body = gzipSync('abc')
    const decompressor = new Decompressor(body.length)
    const results = await Promise.allSettled(Array.from({ length: 65 }, async () => decompressor.body(body, 'gzip')))
    expect(results.slice(63)).toMatchObject([{ value: Buffer.from('abc') }, { reason: { code: 'Overloaded' } }])
    expect(await decompressor.body(body, 'gzip')).toEqual(Buffer.from('abc'))
  })
})

describe('the health check', () => {
  test('knows the server, its services and its groups, even without a .proto file', async () => {
    const { health } = await start({ codecs: [] }, { Orders: { list: () => [] }, health: { check: () => 'mine' } })
    for (const service of ['', 'stock', 'shop.v1.Stock', 'shop.v1.Orders'])
      expect((await health.check({ service })).status).toBe(serving)
    await expect(health.check({ service: 'stok' })).rejects.toMatchObject({ code: Code.NotFound })
    await expect(health.check({ service: 'x'.repeat(5_000) })).rejects.toMatchObject({ code: Code.ResourceExhausted })
  })

  test.each([
    ['', serving],
    ['stok', unknown],
  ])('tells a watch of %j that the app stops, and does not delay that', async (service, first) => {
    const { app, health } = await start({ drainMs: 600_000 })
    const watch = health.watch({ service })[Symbol.asyncIterator]()
    expect((await watch.next()).value.status).toBe(first)
    await app.close()
    expect((await watch.next()).value.status).toBe(notServing)
    await expect(watch.next()).rejects.toMatchObject({ code: Code.Unavailable })
  })

  test('is answered by an app that is full, and by one that drains', async () => {
    const [begun, done] = [later(), later()]
    const slow = () => {
      begun.resolve()
      return done.promise
    }
    const { app, post, health } = await start({ limits: { callsMax: 1 } }, { slow })
    const call = post('/shop/slow', '{}')
    await begun.promise
    expect((await health.check({})).status).toBe(serving)
    void app.close()
    expect((await clientsOf(app.address).health.check({})).status).toBe(notServing)
    done.resolve()
    expect((await call).status).toBe(200)
  })

  test("gives way to an app's own", async () => {
    const own = protobuf(
      'syntax = "proto3"; package grpc.health.v1; message Q {} message A { int32 status = 1; } service Health { rpc Check (Q) returns (A); }',
    )
    const { health, stock: client } = await start(
      { codecs: [stockCodec(protos), own] },
      { Health: { check: () => ({ status: notServing }) } },
    )
    expect((await health.check({})).status).toBe(notServing)
    expect(await client.echo({ count: 1 })).toMatchObject({ count: 1 })
  })
})

describe('reflection', () => {
  test.each(['v1', 'v1alpha'])('%s lists services, and gives a file with all that it needs', async (version) => {
    const { reflect } = await start()
    expect((await reflect('listServices', '', { version })).service.map(({ name }) => name)).toEqual([
      'grpc.health.v1.Health',
      'grpc.reflection.v1.ServerReflection',
      'grpc.reflection.v1alpha.ServerReflection',
      'shop.v1.Stock',
    ])
    for (const symbol of ['Stock', 'Stock.Echo', 'Item.Size', 'Item.item_id']) {
      const { fileDescriptorProto } = await reflect('fileContainingSymbol', `shop.v1.${symbol}`, { version })
      expect(registryOf(fileDescriptorProto).getService('shop.v1.Stock').methods).toHaveLength(4)
    }
  })

  test('finds files by name and by extension, and says what it lacks', async () => {
    const { reflect } = await start()
    const money = await reflect('fileByFilename', 'common/money.proto')
    expect(registryOf(money.fileDescriptorProto).getExtension('common.is_net').number).toBe(100)
    expect(await reflect('fileContainingExtension', { containingType: 'common.Money', extensionNumber: 100 })).toEqual(
      money,
    )
    expect(await reflect('allExtensionNumbersOfType', 'common.Money')).toMatchObject({ extensionNumber: [100] })
    for (const kind of ['fileByFilename', 'fileContainingSymbol', 'allExtensionNumbersOfType']) {
      expect(await reflect(kind, 'nothing')).toMatchObject({ errorCode: Code.NotFound })
    }
  })
})

describe('JSON', () => {
  const connectHeader = { 'connect-protocol-version': '1' }

  test.each([{}, { useHttpGet: true }, { jsonOptions: { registry, useProtoFieldName: true, enumAsInteger: true } }])(
    'of Connect gives both sides the same values as binary (%#)',
    async (options) => {
      const { app, stock: binary } = await start()
      const common = { baseUrl: `http://${app.address}`, httpVersion: '1.1', useBinaryFormat: false }
      const transport = createConnectTransport({
        ...common,
        jsonOptions: { registry, ignoreUnknownFields: false },
        ...options,
      })
      const client = createClient(registry.getService('shop.v1.Stock'), transport)
      for (const item of [{}, fromJson(registry.getMessage('shop.v1.Item'), fullItem, { registry })]) {
        expect(await client.echo(item)).toEqual(await binary.echo(item))
        expect(await all(client.repeat(item))).toEqual(await all(binary.repeat(item)))
      }
    },
  )

  test.each(['{"count":"many"}', '{"size":"HUGE"}', '{"shelf":"a","bin":1}', '[]', '{'])(
    'of Connect is refused as %s',
    async (body) => {
      const { post } = await start()
      expect(await (await post('/shop.v1.Stock/Echo', body, connectHeader)).json()).toMatchObject({
        code: 'invalid_argument',
      })
    },
  )

  test('passes unchanged for other callers, and for endpoints without an rpc', async () => {
    const { post } = await start()
    const body = '{"item_id":7}'
    expect(await (await post('/stock/echo', body)).json()).toEqual({ item_id: 7, seen: body, purchasePrice: 3 })
    expect(await (await post('/shop/plain', body, connectHeader)).text()).toBe(body)
  })
})

test('streams ask proxies not to buffer them', async () => {
  const { post } = await start()
  const body = Buffer.from('{"count":1}')
  const answers = [
    await post('/stock/repeat', body),
    await post('/stock/repeat', body, { accept: 'text/event-stream' }),
    await post('/stock/repeat', envelope(0, body), { 'content-type': 'application/connect+json' }),
    await post('/stock/echo', body),
  ]
  expect(answers.map(({ headers }) => headers.get('x-accel-buffering'))).toEqual(['no', 'no', 'no', null])
})

test('an app that stops sends the rest of a long answer over HTTP/2', async () => {
  const { app } = await start({}, { long: () => 'x'.repeat(1_000_000) })
  const stream = request(app, '/shop/long', { 'content-type': 'text/plain' }).end()
  await once(stream, 'response')
  void app.close()
  expect(Buffer.concat(await stream.toArray())).toHaveLength(1_000_000)
})

test('binary metadata is decoded with or without padding, and with repeated values', async () => {
  await fc.assert(
    fc.property(fc.array(fc.uint8Array(), { minLength: 1 }), fc.constantFrom('=', ''), (values, padding) => {
      const header = values.map((one) => Buffer.from(one).toString('base64').replaceAll('=', padding)).join(', ')
      expect(binaryHeader(new Map([['id-bin', header]]), 'Id-Bin')).toEqual(values)
    }),
  )
  expect(binaryHeader(new Map(), 'id-bin')).toEqual([])
  expect(() => binaryHeader(new Map([['id-bin', 'a b']]), 'id-bin')).toThrow('id-bin is not base64')
})
