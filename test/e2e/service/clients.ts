/**
 * Tests a service with unmodified clients generated from a `.proto` file: Connect, `@grpc/grpc-js`, and Debian's gRPC
 * for Python.
 */
import { execFileSync } from 'node:child_process'
import { mkdirSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import type { Message } from '@bufbuild/protobuf'
import type { GenMessage, GenService } from '@bufbuild/protobuf/codegenv2'
import { Code, ConnectError, createClient } from '@connectrpc/connect'
import type { Client, Transport } from '@connectrpc/connect'
import { createConnectTransport, createGrpcTransport } from '@connectrpc/connect-node'
import { credentials, status } from '@grpc/grpc-js'
import type { ClientDuplexStream, ClientReadableStream, ServiceError } from '@grpc/grpc-js'
import { protoService } from '../../../bench/harness/proto.ts'
import { hasPackages } from '../etcd/packages.ts'
import { expect } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import { withFixture } from './fixture.ts'

const proto = fileURLToPath(new URL('guide.proto', import.meta.url))
const pythonProgram = fileURLToPath(new URL('guide_client.py', import.meta.url))
const packages = {
  'python3-grpcio': '/usr/lib/python3/dist-packages/grpc',
  'python3-protobuf': '/usr/lib/python3/dist-packages/google/protobuf',
  'protobuf-compiler-grpc': '/usr/bin/grpc_python_plugin',
}

type HelloRequest = Message<'greet.v1.HelloRequest'> & { name: string }
type HelloReply = Message<'greet.v1.HelloReply'> & { message: string }
type CountRequest = Message<'greet.v1.CountRequest'> & { to: number }
type CountReply = Message<'greet.v1.CountReply'> & { number: number }

type Guide = GenService<{
  hello: { methodKind: 'unary'; input: GenMessage<HelloRequest>; output: GenMessage<HelloReply> }
  count: { methodKind: 'server_streaming'; input: GenMessage<CountRequest>; output: GenMessage<CountReply> }
  chat: { methodKind: 'bidi_streaming'; input: GenMessage<HelloRequest>; output: GenMessage<HelloReply> }
  refuse: { methodKind: 'unary'; input: GenMessage<HelloRequest>; output: GenMessage<HelloReply> }
}>

/** The results that every client must get from a unary call, a server stream and a bidirectional stream. */
const expected = ['Hello Ada', '1 2 3', 'Hello Ada, Hello Bob']

export async function clients(report: Report, cluster: Cluster, directory: string): Promise<void> {
  report.section('clients made from a .proto file')
  const { forConnect, forGrpc } = protoService<Guide>(proto, 'greet.v1.Guide')
  await withFixture(cluster, directory, 'clients', async (fixture) => {
    const service = fixture.start('guide', { args: [proto] })
    const [, , address = ''] = (await service.prints(/^listens on \S+$/m)).split(' ')
    const baseUrl = `http://${address}`
    const transports: Readonly<Record<string, Transport>> = {
      'Connect on HTTP/1.1, JSON': createConnectTransport({ baseUrl, httpVersion: '1.1', useBinaryFormat: false }),
      'Connect on HTTP/2, binary': createConnectTransport({ baseUrl, httpVersion: '2' }),
      "gRPC by Connect's client": createGrpcTransport({ baseUrl }),
    }
    for (const [name, transport] of Object.entries(transports)) {
      // A bidirectional stream needs HTTP/2.
      await report.check(name, () => byConnect(createClient(forConnect, transport), !name.includes('1.1')))
    }
    await report.check('@grpc/grpc-js', () => byGrpc(new forGrpc(address, credentials.createInsecure())))
    if (!(await hasPackages(report, packages))) return
    await report.check("Python's grpcio", () => {
      const heard = byPython(address, join(directory, 'python'))
      const wanted = [...expected, 'NOT_FOUND Eve is not welcome', ''].join('\n')
      expect(heard === wanted, `it hears\n${heard}`)
    })
  })
}

async function byConnect(guide: Client<Guide>, hasTwoWays: boolean): Promise<void> {
  const heard = [(await guide.hello({ name: 'Ada' })).message]
  const numbers: number[] = []
  for await (const { number } of guide.count({ to: 3 })) numbers.push(number)
  heard.push(numbers.join(' '))
  if (hasTwoWays) {
    const messages: string[] = []
    for await (const { message } of guide.chat(people())) messages.push(message)
    heard.push(messages.join(', '))
  }
  expect(heard.join() === expected.slice(0, heard.length).join(), `it hears ${heard.join('; ')}`)
  const error = await guide.refuse({ name: 'Eve' }).then(
    () => undefined,
    (reason: unknown) => ConnectError.from(reason),
  )
  const isTold = error?.code === Code.NotFound && error.rawMessage === 'Eve is not welcome'
  expect(isTold, `a refusal is told as ${String(error)}`)
}

async function* people(): AsyncGenerator<{ name: string }> {
  yield { name: 'Ada' }
  yield { name: 'Bob' }
}

/** The client that `@grpc/grpc-js` generates from the file. */
interface GrpcGuide {
  Hello(request: object, done: (error: ServiceError | null, reply: { readonly message: string }) => void): void
  Refuse(request: object, done: (error: ServiceError | null, reply: { readonly message: string }) => void): void
  Count(request: object): ClientReadableStream<{ readonly number: number }>
  Chat(): ClientDuplexStream<object, { readonly message: string }>
  close(): void
}

async function byGrpc(client: object): Promise<void> {
  const guide = client as GrpcGuide
  try {
    const { message } = await promisify(guide.Hello.bind(guide))({ name: 'Ada' })
    const numbers: number[] = []
    for await (const { number } of guide.Count({ to: 3 })) numbers.push(number as number)
    const chat = guide.Chat()
    for await (const one of people()) chat.write(one)
    chat.end()
    const messages: string[] = []
    for await (const one of chat) messages.push((one as { readonly message: string }).message)
    const heard = [message, numbers.join(' '), messages.join(', ')]
    expect(heard.join() === expected.join(), `it hears ${heard.join('; ')}`)
    const error = await promisify(guide.Refuse.bind(guide))({ name: 'Eve' }).then(
      () => undefined,
      (reason: unknown) => reason as ServiceError,
    )
    expect(
      error?.code === status.NOT_FOUND && error.details === 'Eve is not welcome',
      `a refusal is told as ${String(error)}`,
    )
  } finally {
    guide.close()
  }
}

function byPython(address: string, modules: string): string {
  mkdirSync(modules, { recursive: true })
  const plugin = `--plugin=protoc-gen-grpc=${packages['protobuf-compiler-grpc']}`
  execFileSync('protoc', [`-I${dirname(proto)}`, plugin, `--python_out=${modules}`, `--grpc_out=${modules}`, proto])
  return execFileSync('/usr/bin/python3', [pythonProgram, address, modules], { encoding: 'utf8', timeout: 60_000 })
}
