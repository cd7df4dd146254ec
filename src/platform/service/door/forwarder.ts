/** Passes calls that have arrived at a door on to their services. */
import type { App } from '../api.ts'
import type { ForwardedCall } from '../call/forward.ts'
import type { Arrival } from '../wire/arrival.ts'
import type { CodecTypes } from './input.ts'

/** Messages are passed on as they are, so it is enough to know what they are called. */
export const forwardedCodecs: readonly CodecTypes[] = [
  { name: 'json', types: ['application/json'] },
  { name: 'msgpack', types: ['application/msgpack', 'application/x-msgpack', 'application/vnd.msgpack'] },
  { name: 'text', types: ['text/plain'] },
  { name: 'bytes', types: ['application/octet-stream'] },
  { name: 'protobuf', types: ['application/proto', 'application/protobuf', 'application/x-protobuf'] },
]

const typesByName = new Map(forwardedCodecs.map(({ name, types }) => [name, types[0]]))
const sparesMax = 256

/** What whoever passes a call on adds to it. `timeoutMs` is for callers that name none. */
export interface Terms extends Pick<ForwardedCall, 'onBehalfOf' | 'idempotent' | 'timeoutMs'> {
  /** The value of `x-forwarded-for`. */
  readonly from?: string | undefined
}

export class Forwarder {
  private readonly app: Pick<App, 'forward'>
  /** Those of calls that have ended by themselves. A new one costs a fifth of a call, and stays in memory until a full collection. */
  private readonly spares: AbortController[] = []

  constructor(app: Pick<App, 'forward'>) {
    this.app = app
  }

  /** Forwards a call and gives it its answers. Rejects with the call's error, which is not told to the caller yet. */
  async passOn(arrival: Arrival, terms: Terms): Promise<void> {
    const abort = this.spares.pop() ?? new AbortController()
    const { signal } = abort
    let isOver = false
    arrival.whenGone((error) => {
      if (!isOver) abort.abort(error)
    })
    const { body, headers } = await this.app.forward(callOf(arrival, terms, signal))
    if (body instanceof Uint8Array) {
      isOver = true
      if (!signal.aborted && this.spares.length < sparesMax) this.spares.push(abort)
      return arrival.reply(body, headers)
    }
    for await (const message of body) {
      if (signal.aborted) return
      await arrival.send(message)
    }
    arrival.end(headers)
  }
}

function callOf(arrival: Arrival, terms: Terms, signal: AbortSignal): ForwardedCall {
  const { head, shown, input } = arrival
  return {
    service: head.service,
    endpoint: head.endpoint,
    contentType: typesByName.get(head.codec) ?? '',
    headers: terms.from === undefined ? head.headers : new Map(head.headers).set('x-forwarded-for', terms.from),
    body: input ?? arrival.messages(),
    token: shown.token,
    // Without a login the call must not have the rights of the app that passes it on.
    onBehalfOf: shown.token === undefined ? terms.onBehalfOf : undefined,
    idempotent: terms.idempotent,
    idempotencyKey: head.idempotencyKey,
    timeoutMs: head.timeoutMs ?? terms.timeoutMs,
    signal,
  }
}
