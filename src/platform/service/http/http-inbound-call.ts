/** The `InboundCall` implementation for service calls received over HTTP or a WebSocket. */
import { NitroError, isBytes } from '../../../../base/index.ts'
import type { Headers } from '../../../messages/index.ts'
import type { CallHead, CallerCredentials, InboundCall } from '../wire/inbound-call.ts'
import type { Backpressure } from './exchange.ts'
import type { Inbox } from './inbox.ts'
import { noHeaders } from './response-writers.ts'
import type { ResponseWriter } from './response-writers.ts'

export interface HttpInboundCallParts {
  readonly backpressure: Backpressure
  readonly writer: ResponseWriter
  readonly head: CallHead
  readonly credentials: CallerCredentials
  /** One message, or many. */
  readonly input: Uint8Array | Inbox
}

export class HttpInboundCall implements InboundCall {
  readonly head: CallHead
  readonly credentials: CallerCredentials
  readonly input: Uint8Array | undefined
  private readonly backpressure: Backpressure
  private readonly writer: ResponseWriter
  private readonly inbox: Inbox | undefined
  /** Whether the caller has left before the end. */
  private hasLeft = false
  private whenLeft: ((error: NitroError) => void)[] = []

  constructor({ backpressure, writer, head, credentials, input }: HttpInboundCallParts) {
    this.head = head
    this.credentials = credentials
    this.backpressure = backpressure
    this.writer = writer
    this.input = isBytes(input) ? input : undefined
    this.inbox = isBytes(input) ? undefined : input
  }

  messages(): AsyncIterableIterator<Uint8Array> {
    return this.inbox ?? only(this.input as Uint8Array)
  }

  reply(message: Uint8Array, headers: Headers): void {
    if (!this.backpressure.isOver) this.writer.reply(message, headers)
  }

  send(message: Uint8Array): Promise<void> | undefined {
    const { backpressure } = this
    if (backpressure.isOver) return undefined
    this.writer.send(message)
    if (!backpressure.isFull) return undefined
    return new Promise((resolve) => {
      backpressure.whenRoom(resolve)
    })
  }

  end(headers: Headers): void {
    if (!this.backpressure.isOver) this.writer.end(headers)
  }

  fail(error: NitroError, headers: Headers): void {
    if (!this.backpressure.isOver) this.writer.fail(error, headers)
  }

  whenGone(run: (error: NitroError) => void): void {
    if (this.hasLeft) run(callerGoneError())
    else this.whenLeft.push(run)
  }

  /** Fails and cancels the call because its input is malformed. Only the HTTP listener calls this method and `gone`. */
  break(error: NitroError): void {
    this.inbox?.close(error)
    this.fail(error, noHeaders)
    this.gone()
  }

  /** Cancels the call because the client has disconnected. */
  gone(): void {
    this.hasLeft = true
    const error = callerGoneError()
    this.inbox?.close(error)
    for (const run of this.whenLeft) run(error)
    this.whenLeft = []
  }
}

export function callerGoneError(): NitroError {
  return new NitroError('Cancelled', 'the caller has left')
}

async function* only(message: Uint8Array): AsyncGenerator<Uint8Array, undefined> {
  yield message
}
