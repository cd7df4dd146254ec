/** The `InboundCall` implementation for service calls received over gRPC. */
import { asNitroError, isBytes } from '../../../../base/index.ts'
import type { NitroError } from '../../../../base/index.ts'
import { RpcError, rpcCodes } from '../../../../net/grpc/index.ts'
import type { GrpcWire } from '../../../../net/grpc/index.ts'
import type { Headers as HeaderPairs } from '../../../../net/http2/index.ts'
import type { Headers } from '../../../messages/index.ts'
import type { CallHead, CallerCredentials, InboundCall } from '../wire/inbound-call.ts'
import { detailMessages, statusMessage } from './details.ts'
import { HttpError, invalid, reasonOf, statusOf } from './errors.ts'
import { sendable } from './exchange.ts'
import { callerGoneError } from './http-inbound-call.ts'
import { Inbox } from './inbox.ts'

export class GrpcInboundCall implements InboundCall {
  readonly head: CallHead
  readonly credentials: CallerCredentials
  readonly input: Uint8Array | undefined
  private readonly wire: GrpcWire
  private readonly inbox: Inbox | undefined
  /** Listeners for protocol violations by the client. Disconnects are reported by `wire`. */
  private whenBroken: ((error: NitroError) => void)[] | undefined

  constructor(wire: GrpcWire, head: CallHead, credentials: CallerCredentials, input: Uint8Array | Inbox) {
    this.wire = wire
    this.head = head
    this.credentials = credentials
    this.input = isBytes(input) ? input : undefined
    this.inbox = isBytes(input) ? undefined : input
  }

  messages(): AsyncIterableIterator<Uint8Array> {
    if (this.inbox !== undefined) return this.inbox
    const inbox = new Inbox(this.wire, Infinity)
    inbox.push(this.input as Uint8Array)
    inbox.close()
    return inbox
  }

  reply(message: Uint8Array, headers: Headers): void {
    if (headers.size > 0) this.wire.head(pairsOf(headers))
    this.wire.answer(message)
  }

  send(message: Uint8Array): Promise<void> | undefined {
    const { wire } = this
    wire.send(message)
    if (!wire.isFull) return undefined
    return new Promise((resolve) => {
      wire.drained(resolve)
    })
  }

  end(headers: Headers): void {
    this.wire.finish(undefined, pairsOf(headers))
  }

  fail(error: NitroError, headers: Headers): void {
    finish(this.wire, error, headers)
  }

  whenGone(run: (error: NitroError) => void): void {
    this.wire.closed(() => run(callerGoneError()))
    if (this.inbox !== undefined) {
      this.whenBroken ??= []
      this.whenBroken.push(run)
    }
  }

  /** Fails the call because the client sent malformed data. */
  break(thrown: unknown): void {
    const error = thrown instanceof RpcError ? invalid(thrown.message) : asNitroError(thrown)
    this.inbox?.close(error)
    finish(this.wire, thrown)
    for (const run of this.whenBroken ?? []) run(error)
  }
}

export function rpcErrorOf(error: NitroError): RpcError {
  return new RpcError(statusOf(error).code, error.message)
}

/** Ends a call with an error. Reason and details follow as `google.rpc.Status`. */
export function finish(wire: GrpcWire, thrown: unknown, headers?: Headers): void {
  if (thrown instanceof RpcError) return wire.finish(thrown)
  const error = asNitroError(thrown)
  const rpcError = rpcErrorOf(error)
  const status = statusMessage(
    rpcCodes[rpcError.code],
    rpcError.message,
    detailMessages(reasonOf(error), error.details),
  )
  const details = Buffer.from(status).toString('base64').replaceAll('=', '')
  const own = error instanceof HttpError ? Object.entries(error.headers) : []
  wire.finish(rpcError, [...pairsOf(headers), ...own, ['grpc-status-details-bin', details]])
}

function pairsOf(headers: Headers | undefined): HeaderPairs {
  return headers === undefined || headers.size === 0 ? [] : [...sendable(headers)]
}
