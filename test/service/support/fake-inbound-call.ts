/** A fake inbound service call, without a listener. The test supplies the request and reads the response. */
import type { NitroError } from '../../../base/index.ts'
import { codecTable } from '../../../src/platform/service/codecs/table.ts'
import type { InboundCall, CallHead, CallerCredentials } from '../../../src/platform/service/wire/inbound-call.ts'
import type { Headers } from '../../../src/messages/context.ts'

/** The response that the caller received. */
export type Answer =
  | { readonly kind: 'reply'; readonly value: unknown; readonly headers: Headers }
  | { readonly kind: 'end'; readonly values: readonly unknown[]; readonly headers: Headers }
  | {
      readonly kind: 'fail'
      readonly error: NitroError
      readonly values: readonly unknown[]
      readonly headers: Headers
    }

export interface FakeCall extends Partial<CallHead> {
  /** One input. */
  readonly input?: unknown
  /** Any number of inputs; then `input` does not count. */
  readonly inputs?: Iterable<unknown> | AsyncIterable<unknown>
  readonly shown?: Partial<CallerCredentials>
  /** Makes the caller slow: called for each answer. */
  readonly onSend?: (value: unknown) => Promise<void> | undefined
}

export class FakeInboundCall implements InboundCall {
  readonly head: CallHead
  readonly credentials: CallerCredentials
  readonly input: Uint8Array | undefined
  /** The messages of a streamed response so far. */
  readonly sent: unknown[] = []
  readonly answer: Promise<Answer>
  /** The end of the call; undefined before. */
  ended: Answer | undefined
  private readonly call: FakeCall
  private resolve: (answer: Answer) => void = () => {}
  private gone: NitroError | undefined
  private readonly whenLeft: ((error: NitroError) => void)[] = []

  constructor(service: string, endpoint: string, call: FakeCall = {}) {
    this.call = call
    const { codec = 'msgpack', headers = new Map<string, string>(), timeoutMs, idempotencyKey } = call
    this.head = { service, endpoint, codec, headers, timeoutMs, idempotencyKey }
    this.credentials = { remote: 'test', ...call.shown }
    this.input = call.inputs === undefined ? this.encode(call.input) : undefined
    this.answer = new Promise((resolve) => {
      this.resolve = resolve
    })
  }

  async *messages(): AsyncGenerator<Uint8Array> {
    if (this.input !== undefined) yield this.input
    for await (const input of this.call.inputs ?? []) {
      if (this.gone !== undefined) throw this.gone
      yield this.encode(input)
    }
  }

  reply(message: Uint8Array, headers: Headers): void {
    this.end({ kind: 'reply', value: this.decode(message), headers })
  }

  send(message: Uint8Array): Promise<void> | undefined {
    const value = this.decode(message)
    this.sent.push(value)
    return this.call.onSend?.(value)
  }

  fail(error: NitroError, headers: Headers): void {
    this.end({ kind: 'fail', error, values: this.sent, headers })
  }

  whenGone(run: (error: NitroError) => void): void {
    if (this.gone !== undefined) run(this.gone)
    else this.whenLeft.push(run)
  }

  /** Simulates that the caller cancels or disconnects. */
  leave(error: NitroError): void {
    if (this.ended !== undefined) return
    this.gone = error
    for (const run of this.whenLeft) run(error)
  }

  end(answer: Answer | Headers): void {
    if (this.ended !== undefined || this.gone !== undefined) return
    this.ended = 'kind' in answer ? answer : { kind: 'end', values: this.sent, headers: answer }
    this.resolve(this.ended)
  }

  private encode(value: unknown): Uint8Array {
    if (value instanceof Uint8Array && this.head.codec === 'json') return value
    return codecTable().named(this.head.codec).encode(value, this.place('input'))
  }

  private decode(message: Uint8Array): unknown {
    return codecTable().named(this.head.codec).decode(message, this.place('output'))
  }

  private place(side: 'input' | 'output'): { service: string; endpoint: string; side: 'input' | 'output' } {
    return { service: this.head.service, endpoint: this.head.endpoint, side }
  }
}
