/** The `InboundCall` implementation for service calls received over HTTP or a WebSocket. */
import { NitroError } from '../../../../base/index.ts'
import type { Arrival, CallHead, Headers, Shown } from '../wire/arrival.ts'
import { noHeaders } from './answers.ts'
import type { Answer } from './answers.ts'
import type { Outlet } from './exchange.ts'
import type { Inbox } from './inbox.ts'

export interface HttpArrivalParts {
  readonly outlet: Outlet
  readonly answer: Answer
  readonly head: CallHead
  readonly shown: Shown
  /** One message, or many. */
  readonly input: Uint8Array | Inbox
}

export class HttpArrival implements Arrival {
  readonly head: CallHead
  readonly shown: Shown
  readonly input: Uint8Array | undefined
  private readonly outlet: Outlet
  private readonly answer: Answer
  private readonly inbox: Inbox | undefined
  /** Whether the caller has left before the end. */
  private hasLeft = false
  private whenLeft: ((error: NitroError) => void)[] = []

  constructor({ outlet, answer, head, shown, input }: HttpArrivalParts) {
    this.head = head
    this.shown = shown
    this.outlet = outlet
    this.answer = answer
    this.input = input instanceof Uint8Array ? input : undefined
    this.inbox = input instanceof Uint8Array ? undefined : input
  }

  messages(): AsyncIterableIterator<Uint8Array> {
    return this.inbox ?? only(this.input as Uint8Array)
  }

  reply(message: Uint8Array, headers: Headers): void {
    if (!this.outlet.isOver) this.answer.reply(message, headers)
  }

  send(message: Uint8Array): Promise<void> | undefined {
    const { outlet } = this
    if (outlet.isOver) return undefined
    this.answer.send(message)
    if (!outlet.isFull) return undefined
    return new Promise((resolve) => {
      outlet.whenRoom(resolve)
    })
  }

  end(headers: Headers): void {
    if (!this.outlet.isOver) this.answer.end(headers)
  }

  fail(error: NitroError, headers: Headers): void {
    if (!this.outlet.isOver) this.answer.fail(error, headers)
  }

  whenGone(run: (error: NitroError) => void): void {
    if (this.hasLeft) run(left())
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
    const error = left()
    this.inbox?.close(error)
    for (const run of this.whenLeft) run(error)
    this.whenLeft = []
  }
}

export function left(): NitroError {
  return new NitroError('Cancelled', 'the caller has left')
}

async function* only(message: Uint8Array): AsyncGenerator<Uint8Array, undefined> {
  yield message
}
