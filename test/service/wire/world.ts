/** Test fixture for the RPC protocol: two apps with a connection between them. */
import { text, utf8 } from '../../../base/index.ts'
import type { NitroError } from '../../../base/index.ts'
import type { ServiceLimits } from '../../../src/platform/service/api.ts'
import type { InboundCall, CallHead, CallListener } from '../../../src/platform/service/wire/inbound-call.ts'
import type { Headers } from '../../../src/messages/context.ts'
import type { ResponseListener, RpcConnection } from '../../../src/platform/service/wire/connection.ts'
import { type CallPort, dialApp, openCallPort } from '../../../src/platform/service/wire/port.ts'
import type { TransportFixture } from '../../compliance/transport.ts'
import { seededRandom } from '../../net/schedulers.ts'

export const limits: ServiceLimits = { callsMax: 1_000, messageBytesMax: 200_000, creditBytes: 64 * 1024 }

export const head = (endpoint: string, more: Partial<CallHead> = {}): CallHead => ({
  service: 'greeter',
  endpoint,
  codec: 'json',
  headers: new Map(),
  timeoutMs: undefined,
  idempotencyKey: undefined,
  ...more,
})

/** Records the response of a call. */
export class ResponseRecorder implements ResponseListener {
  readonly messages: Uint8Array[] = []
  readonly done: Promise<string>
  headers: Headers | undefined
  error: NitroError | undefined
  onMessage: (() => void) | undefined
  private finish: (how: string) => void = () => {}

  constructor() {
    this.done = new Promise((resolve) => (this.finish = resolve))
  }

  reply(message: Uint8Array, headers: Headers): void {
    this.headers = headers
    this.finish(text(message))
  }

  message(message: Uint8Array): void {
    this.messages.push(message)
    this.onMessage?.()
  }

  end(headers: Headers): void {
    this.headers = headers
    this.finish('end')
  }

  failed(error: NitroError): void {
    this.error = error
    this.finish(error.code)
  }
}

export interface World {
  readonly port: CallPort
  readonly line: RpcConnection
  /** Calls with one text, and waits for the end. */
  ask(endpoint: string, input: string): Promise<string>
}

export async function world(
  fixture: TransportFixture,
  take: CallListener,
  bounds: Partial<ServiceLimits> = {},
): Promise<World> {
  const common = { scheduler: fixture.scheduler, random: seededRandom(1), limits: { ...limits, ...bounds } }
  const port = await fixture.until(openCallPort(fixture.server, fixture.address, { ...common, take }))
  const line = await fixture.until(dialApp(fixture.client, port.address, { ...common, timeoutMs: 5_000 }))
  return {
    port,
    line,
    ask(endpoint, input) {
      const taken = new ResponseRecorder()
      line.call(head(endpoint), utf8(input), taken)
      return fixture.until(taken.done)
    },
  }
}

/** Answers each call with its endpoint and its input. */
export const echo = (arrival: InboundCall): void => {
  arrival.reply(utf8(`${arrival.head.endpoint} ${text(arrival.input ?? new Uint8Array())}`), new Map())
}
