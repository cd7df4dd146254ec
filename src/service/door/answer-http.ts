/** Calls by HTTP in anybody's own server, for gateways. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { asNitroError, systemClock, systemScheduler } from '../../../base/index.ts'
import type { App, ServiceLimits } from '../api.ts'
import type { ForwardedCall } from '../call/forward.ts'
import type { Arrival } from '../wire/arrival.ts'
import { httpDoor } from './door.ts'
import { noHeaders } from './answers.ts'
import type { CodecTypes } from './input.ts'

export interface AnswerHttpOptions {
  /** Origins of web pages that may call, such as `https://app.example`. Default: none. */
  readonly allowOrigin?: readonly string[] | undefined
  /** Names of this server besides `localhost` and its addresses, without ports. */
  readonly hosts?: readonly string[] | undefined
  /** The user for whom calls without a login are made, if the app is a gateway (the user `nitro/gateway`). Default `public`. */
  readonly onBehalfOf?: string | undefined
  readonly limits?: Partial<ServiceLimits> | undefined
}

/** Messages are passed on as they are, so it is enough to know what they are called. */
export const forwardedCodecs: readonly CodecTypes[] = [
  { name: 'json', types: ['application/json'] },
  { name: 'msgpack', types: ['application/msgpack', 'application/x-msgpack', 'application/vnd.msgpack'] },
  { name: 'text', types: ['text/plain'] },
  { name: 'bytes', types: ['application/octet-stream'] },
  { name: 'protobuf', types: ['application/proto', 'application/protobuf', 'application/x-protobuf'] },
]

/** How long services and their descriptions are remembered. */
const keptMs = 5_000

/**
 * Makes a request handler that passes calls on to the services that an app knows:
 * `createServer(answerHttp(app)).listen(3000, '127.0.0.1')`. Throws `InvalidArgument` for an origin that is none.
 */
export function answerHttp(
  app: Pick<App, 'forward' | 'services' | 'describe'>,
  options: AnswerHttpOptions = {},
): (request: IncomingMessage, response: ServerResponse) => void {
  const { onBehalfOf = 'public', limits, ...pages } = options
  const door = httpDoor({
    ...pages,
    ...{
      codecs: forwardedCodecs,
      clock: systemClock,
      scheduler: systemScheduler,
      isDraining: () => false,
      home: () => ({}),
    },
    limits: { callsMax: 1_000, messageBytesMax: 4 << 20, creditBytes: 256 << 10, ...limits },
    directory: {
      keptMs,
      services: async () => (await app.services()).map(({ name }) => name),
      describe: (service) => app.describe(service),
    },
    take: (arrival) => {
      passOn(app, arrival, { onBehalfOf }).catch((error: unknown) => arrival.fail(asNitroError(error), noHeaders))
    },
  })
  return door.http
}

/** What whoever passes a call on adds to it. `timeoutMs` is for callers that name none. */
export type Terms = Pick<ForwardedCall, 'onBehalfOf' | 'idempotent' | 'timeoutMs' | 'headers'>

/** Forwards a call and gives it its answers. Rejects with the call's error, which is not told to the caller yet. */
export async function passOn(app: Pick<App, 'forward'>, arrival: Arrival, terms: Terms): Promise<void> {
  const { head, shown, input } = arrival
  const abort = new AbortController()
  arrival.whenGone((error) => abort.abort(error))
  const [contentType = ''] = forwardedCodecs.find(({ name }) => name === head.codec)?.types ?? []
  const { service, endpoint, timeoutMs = terms.timeoutMs, idempotencyKey } = head
  const { body, headers } = await app.forward({
    ...{
      service,
      endpoint,
      contentType,
      idempotencyKey,
      timeoutMs,
      idempotent: terms.idempotent,
      signal: abort.signal,
    },
    headers: { ...Object.fromEntries(head.headers), ...terms.headers },
    body: input ?? arrival.messages(),
    // Without a login the call must not have the rights of the app that passes it on.
    ...(shown.token === undefined ? { onBehalfOf: terms.onBehalfOf } : { token: shown.token }),
  })
  if (body instanceof Uint8Array) return arrival.reply(body, headers)
  for await (const message of body) {
    if (abort.signal.aborted) return
    await arrival.send(message)
  }
  arrival.end(headers)
}
