/** Test fixture: an app's HTTP listener on a free local port, with fake handlers. */
import type { IncomingMessage } from 'node:http'
import { asNitroError, systemClock, systemScheduler, utf8 } from '../../../base/index.ts'
import type { Scheduler } from '../../../base/index.ts'
import { wsTransport } from '../../../net/node.ts'
import type { ServiceLimits } from '../../../src/platform/service/api.ts'
import type { Codec } from '../../../src/platform/service/codecs/codec.ts'
import type { EndpointDescription } from '../../../src/platform/service/definition/describe.ts'
import { createHttpListener } from '../../../src/platform/service/http/listener.ts'
import type { HttpListener, HttpListenerOptions } from '../../../src/platform/service/http/listener.ts'
import type { InboundCall } from '../../../src/platform/service/wire/inbound-call.ts'
import type { Headers } from '../../../src/messages/context.ts'

/** Messages whose types only their endpoints know. */
export type Any = ReturnType<typeof JSON.parse>

export interface Deferred<T> {
  readonly promise: Promise<T>
  readonly resolve: (value: T) => void
}

/** A promise that the test resolves. */
export function later<T = void>(): Deferred<T> {
  let resolve: (value: T) => void = () => undefined
  const promise = new Promise<T>((resolved) => {
    resolve = resolved
  })
  return { promise, resolve }
}

export const json: Codec = {
  name: 'json',
  types: ['application/json'],
  encode: (value) => utf8(JSON.stringify(value)),
  decode: (bytes) => JSON.parse(Buffer.from(bytes).toString()) as unknown,
}

export const text: Codec = {
  name: 'text',
  types: ['text/plain'],
  encode: (value) => utf8(String(value)),
  decode: (bytes) => Buffer.from(bytes).toString(),
}

export const raw: Codec = {
  name: 'bytes',
  types: ['application/octet-stream'],
  encode: (value) => value as Uint8Array,
  decode: (bytes) => new Uint8Array(bytes),
}

/** A handler as simple as it gets: one input or all of them, one answer or an iterator of many. */
export interface FakeEndpoint extends Partial<EndpointDescription> {
  readonly run: (input: Any, call: FakeCall) => unknown
}

export interface FakeCall {
  readonly arrival: InboundCall
  readonly signal: AbortSignal
  readonly replyHeaders: Map<string, string>
}

export interface TestServer extends AsyncDisposable {
  readonly url: string
  readonly port: number
  readonly door: HttpListener
  readonly arrivals: readonly InboundCall[]
}

export interface TestServerOptions extends Partial<Omit<HttpListenerOptions, 'limits'>> {
  readonly limits?: Partial<ServiceLimits>
  readonly scheduler?: Scheduler
  readonly headersTimeoutMs?: number
  /** Called for each HTTP/1 request. */
  readonly seen?: (request: IncomingMessage) => void
}

/** Serves services, the first of which is the app's own. Endpoints have canonical names. */
export async function serve(
  services: Readonly<Record<string, Readonly<Record<string, FakeEndpoint>>>>,
  options: TestServerOptions = {},
): Promise<TestServer> {
  const codecs = options.codecs ?? [json, text, raw]
  const arrivals: InboundCall[] = []
  const names = Object.keys(services)
  const describe = (service: string): { name: string; version: string; endpoints: EndpointDescription[] } => ({
    name: service,
    version: '1.0.0',
    endpoints: Object.entries(services[service] ?? {}).map(([name, one]) => ({
      name,
      doc: undefined,
      reads: false,
      idempotent: false,
      timeoutMs: undefined,
      input: {},
      output: {},
      manyInputs: false,
      manyOutputs: false,
      ...one,
    })),
  })
  const take = (arrival: InboundCall): void => {
    arrivals.push(arrival)
    const endpoint = services[arrival.head.service]?.[arrival.head.endpoint] as FakeEndpoint
    void handle(arrival, endpoint, codecs.find(({ name }) => name === arrival.head.codec) as Codec)
  }
  const door = createHttpListener({
    take,
    codecs,
    clock: systemClock,
    scheduler: systemScheduler,
    isDraining: () => false,
    directory: { own: names[0], services: () => names, describe },
    home: () => ({ name: names[0] }),
    ...options,
    limits: { callsMax: 1000, messageBytesMax: 4 << 20, creditBytes: 256 << 10, ...options.limits },
  })
  const transport = wsTransport({
    scheduler: systemScheduler,
    http: (request, response) => {
      options.seen?.(request)
      door.http(request, response)
    },
    http2: door.http2,
    webSocket: door.webSocket,
    allowOrigins: door.allowOrigins,
    headersTimeoutMs: options.headersTimeoutMs ?? 10_000,
  })
  const listener = await transport.listen('127.0.0.1:0', (link) => link.close())
  const port = Number(listener.address.split(':')[1])
  return {
    url: `http://${listener.address}`,
    port,
    door,
    arrivals,
    async [Symbol.asyncDispose]() {
      door.close()
      await listener.close()
    },
  }
}

async function handle(arrival: InboundCall, endpoint: FakeEndpoint, codec: Codec): Promise<void> {
  const { service, endpoint: name } = arrival.head
  const place = (side: 'input' | 'output') => ({ service, endpoint: name, side })
  const replyHeaders: Map<string, string> & Headers = new Map()
  const abort = new AbortController()
  arrival.whenGone((error) => abort.abort(error))
  async function* inputs(): AsyncGenerator {
    for await (const message of arrival.messages()) yield codec.decode(message, place('input'))
  }
  try {
    const input = arrival.input === undefined ? inputs() : codec.decode(arrival.input, place('input'))
    const result = await endpoint.run(input, { arrival, signal: abort.signal, replyHeaders })
    if (typeof result === 'object' && result !== null && Symbol.asyncIterator in result) {
      for await (const one of result as AsyncIterable<unknown>) {
        await arrival.send(codec.encode(one, place('output')))
        if (abort.signal.aborted) return
      }
      arrival.end(replyHeaders)
    } else arrival.reply(codec.encode(result, place('output')), replyHeaders)
  } catch (error) {
    arrival.fail(asNitroError(error), replyHeaders)
  }
}
