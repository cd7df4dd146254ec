/**
 * An app's HTTP listener, called by Connect clients. The clients are built from descriptors, without generated code.
 */
import { createFileRegistry, fromBinary } from '@bufbuild/protobuf'
import type { DescService } from '@bufbuild/protobuf'
import { FileDescriptorSetSchema } from '@bufbuild/protobuf/wkt'
import { Code, ConnectError, createClient } from '@connectrpc/connect'
import { createConnectTransport, createGrpcTransport } from '@connectrpc/connect-node'
import protobufjs from 'protobufjs'
import descriptor from 'protobufjs/ext/descriptor.js'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { greeter, greeterProto } from './greeter.ts'
import type { Greeter } from './greeter.ts'
import type { Any } from './fake.ts'

function serviceOf(source: string, name: string): DescService {
  const root = protobufjs.parse(source).root.resolveAll() as Any
  const set = root.toDescriptor('proto3')
  // Descriptors of protoc name each field's form in JSON, also where it is the same.
  for (const { field } of set.file.flatMap((file: Any) => file.messageType)) {
    for (const one of field) one.jsonName ||= one.name
  }
  const bytes = descriptor.FileDescriptorSet.encode(set).finish()
  return createFileRegistry(fromBinary(FileDescriptorSetSchema, bytes)).getService(name) as DescService
}

let served: Greeter
beforeAll(async () => {
  served = await greeter()
})
afterAll(() => served[Symbol.asyncDispose]())

const service = serviceOf(greeterProto, 'greet.v1.Greeter')

async function* names(...all: string[]): AsyncGenerator<{ name: string }> {
  for (const name of all) yield { name }
}

describe.each([
  ['Connect with JSON over HTTP/1.1', { httpVersion: '1.1', useBinaryFormat: false }],
  ['Connect with Protobuf over HTTP/1.1', { httpVersion: '1.1', useBinaryFormat: true }],
  ['Connect with Protobuf over HTTP/2', { httpVersion: '2', useBinaryFormat: true }],
  ['Connect with GET', { httpVersion: '1.1', useBinaryFormat: true, useHttpGet: true }],
  ['Connect with GET and JSON', { httpVersion: '2', useBinaryFormat: false, useHttpGet: true }],
  ['gRPC', undefined],
] as const)('%s', (_name, options) => {
  const client = (): Any => {
    const baseUrl = served.url
    const transport =
      options === undefined ? createGrpcTransport({ baseUrl }) : createConnectTransport({ baseUrl, ...options })
    return createClient(service, transport)
  }

  test('calls with one message, with headers both ways', async () => {
    const seen: (string | null)[] = []
    const onHeader = (headers: Headers): void => void seen.push(headers.get('x-reply'))
    const answer = await client().sayHello({ name: 'Jane' }, { headers: { 'x-ask': 'a' }, onHeader })
    expect(answer).toMatchObject({ text: 'Hello Jane', size: 4n })
    expect(seen).toEqual(['a'])
  })

  test('gets many answers', async () => {
    const values = []
    for await (const { value } of client().count({ to: 500 })) values.push(value)
    expect(values).toEqual(Array.from({ length: 500 }, (_, at) => at + 1))
  })

  test('sends many messages', async () => {
    async function* numbers(): AsyncGenerator<{ value: number }> {
      for (let value = 1; value <= 100; value++) yield { value }
    }
    expect(await client().sum(numbers())).toMatchObject({ value: 5050 })
  })

  test('gets errors with their code, message, reason and details', async () => {
    const error = await client()
      .refuse({ name: 'x' })
      .catch((thrown: unknown) => ConnectError.from(thrown))
    expect(error).toMatchObject({ code: Code.FailedPrecondition, rawMessage: 'only 3 are left' })
    expect(error.details.map(({ type }: { type: string }) => type)).toEqual([
      'google.rpc.ErrorInfo',
      'google.protobuf.Struct',
    ])
    const late = async (): Promise<void> => {
      for await (const _ of client().count({ to: -1 })) expect.unreachable()
    }
    await expect(late()).rejects.toMatchObject({ code: Code.InvalidArgument, rawMessage: 'to is at least 1' })
  })

  test('learns that there is no such method', async () => {
    const other = serviceOf(greeterProto.replace('SayHello', 'SayHelo'), 'greet.v1.Greeter')
    const baseUrl = served.url
    const transport =
      options === undefined ? createGrpcTransport({ baseUrl }) : createConnectTransport({ baseUrl, ...options })
    const call = (createClient(other, transport) as Any).sayHelo({})
    await expect(call).rejects.toMatchObject({
      code: Code.Unimplemented,
      rawMessage: expect.stringContaining('did you mean sayhello?'),
    })
  })
})

test.each([
  ['Connect', () => createConnectTransport({ baseUrl: served.url, httpVersion: '2' })],
  ['gRPC', () => createGrpcTransport({ baseUrl: served.url })],
] as const)('%s talks both ways at once', async (_name, transport) => {
  const texts = []
  let end: string | null = null
  const options = { onTrailer: (trailers: Headers) => void (end = trailers.get('x-end')) }
  for await (const { text } of (createClient(service, transport()) as Any).chat(names('a', 'b'), options))
    texts.push(text)
  expect([texts, end]).toEqual([['Hello a', 'Hello b'], 'bye'])
})

test.each(['1.1', '2'] as const)('a caller that leaves over HTTP/%s aborts the handler', async (httpVersion) => {
  await using own = await greeter()
  const abort = new AbortController()
  const transport = createConnectTransport({ baseUrl: own.url, httpVersion })
  const call = (createClient(service, transport) as Any).wait({}, { signal: abort.signal, timeoutMs: 60_000 })
  await expect.poll(() => own.arrivals.length).toBe(1)
  expect(own.arrivals[0]?.head.timeoutMs).toBeGreaterThan(50_000)
  abort.abort()
  await expect(call).rejects.toMatchObject({ code: Code.Canceled })
  expect(await own.waited).toMatchObject({ code: 'Cancelled', message: 'the caller has left' })
})
