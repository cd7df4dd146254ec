/** Forwards calls received over HTTP to the instances of their service. Used by the gateway and by `answerHttp`. */
import { isBytes } from '../../../../base/index.ts'
import type { Headers } from '../../../messages/index.ts'
import { injectContext } from '../../../tracing/index.ts'
import type { App } from '../api.ts'
import type { ForwardedCall } from '../call/forward.ts'
import { endCallSpan, startServerSpan } from '../spans.ts'
import type { InboundCall } from '../wire/inbound-call.ts'
import type { CodecTypes } from './input.ts'

/** Forwarded messages are not decoded, so only the names and media types of the codecs are needed. */
export const forwardedCodecs: readonly CodecTypes[] = [
  { name: 'json', types: ['application/json'] },
  { name: 'msgpack', types: ['application/msgpack', 'application/x-msgpack', 'application/vnd.msgpack'] },
  { name: 'text', types: ['text/plain'] },
  { name: 'bytes', types: ['application/octet-stream'] },
  { name: 'protobuf', types: ['application/proto', 'application/protobuf', 'application/x-protobuf'] },
]

const typesByName = new Map(forwardedCodecs.map(({ name, types }) => [name, types[0]]))
const sparesMax = 256

/** Options that the forwarder adds to a call. `timeoutMs` applies if the caller sets none. */
export interface ForwardOptions extends Pick<
  ForwardedCall,
  'onBehalfOf' | 'idempotent' | 'timeoutMs' | 'unaryTimeoutMs'
> {
  /** The value of `x-forwarded-for`. */
  readonly from?: string | undefined
}

export class Forwarder {
  readonly app: Pick<App, 'forward'>
  /**
   * Reusable controllers from calls that were not aborted. Creating one costs a fifth of a call, and it stays in memory
   * until a full garbage collection.
   */
  private readonly spares: AbortController[] = []

  constructor(app: Pick<App, 'forward'>) {
    this.app = app
  }

  /** Forwards a call and relays its responses. On failure it rejects without sending the error to the client. */
  forward(inbound: InboundCall, options: ForwardOptions): Promise<void> {
    const { head } = inbound
    const span = startServerSpan(head, head.headers)
    if (span === undefined) return this.relay(inbound, head.headers, options)
    const relaying = this.relay(inbound, injectContext(span.context, head.headers), options)
    const end = (error?: unknown): void => endCallSpan(span, 'server', error)
    relaying.then(end, end)
    return relaying
  }

  private async relay(inbound: InboundCall, requestHeaders: Headers, options: ForwardOptions): Promise<void> {
    const abort = this.spares.pop() ?? new AbortController()
    const { signal } = abort
    let isOver = false
    inbound.whenGone((error) => {
      if (!isOver) abort.abort(error)
    })
    const { body, headers } = await this.app.forward(callOf(inbound, requestHeaders, options, signal))
    if (isBytes(body)) {
      isOver = true
      if (!signal.aborted && this.spares.length < sparesMax) this.spares.push(abort)
      return inbound.reply(body, headers)
    }
    for await (const message of body) {
      if (signal.aborted) return
      await inbound.send(message)
    }
    inbound.end(headers)
  }
}

function callOf(inbound: InboundCall, headers: Headers, options: ForwardOptions, signal: AbortSignal): ForwardedCall {
  const { head, credentials, input } = inbound
  return {
    service: head.service,
    endpoint: head.endpoint,
    contentType: typesByName.get(head.codec) ?? '',
    headers: options.from === undefined ? headers : new Map(headers).set('x-forwarded-for', options.from),
    body: input ?? inbound.messages(),
    token: credentials.token,
    // An anonymous call must not run with the permissions of the forwarding app.
    onBehalfOf: credentials.token === undefined ? options.onBehalfOf : undefined,
    idempotent: options.idempotent,
    idempotencyKey: head.idempotencyKey,
    timeoutMs: head.timeoutMs ?? options.timeoutMs,
    unaryTimeoutMs: options.unaryTimeoutMs,
    signal,
  }
}
