/**
 * The server side of one etcd call over gRPC or JSON: decodes requests, runs the handler, enforces the deadline and
 * sends the result.
 */
import type { Clock, Logger, Scheduler, Timer } from '../../../../../base/index.ts'
import { EtcdLeaseIds } from '../../../../../execution/format/etcd-lease-codec.ts'
import { RpcError } from '../../../../../net/grpc/index.ts'
import type { CallWire, WireHandlers } from '../../../../../net/grpc/index.ts'
import type { CallCounts } from './call-counts.ts'
import type { CallHead } from './call-head.ts'
import type { DuplexCall } from './call.ts'
import { logUnexpected, refuse, rpcErrorOf } from './errors.ts'
import type { MessageForm } from './message-form.ts'
import type { Method } from './methods.ts'

/** Time limit for a call without a deadline, in milliseconds. It is as long as etcd waits for its own quorum. */
const ownTimeoutMs = 7_000

export interface CallPorts {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly logger: Logger
  readonly counts: CallCounts
}

type Listener = Parameters<DuplexCall<unknown, unknown>['receive']>[0]

/** A call with any types of messages. */
export class ServerCall<In, Out> implements DuplexCall<unknown, unknown>, WireHandlers<In> {
  readonly token: string | undefined
  readonly peer: object
  leaseIds: EtcdLeaseIds = EtcdLeaseIds.none
  private readonly wire: CallWire<In, Out>
  private readonly form: MessageForm<In, Out>
  private readonly method: Method
  private readonly clock: Clock
  private readonly logger: Logger
  private readonly counts: CallCounts
  private readonly untilMs: number
  private timer: Timer | undefined
  private controller: AbortController | undefined
  /** Gets the messages of a stream. */
  private listener: Listener | undefined
  /** For a call with a single request: the last request that came. `requests` counts them. */
  private request: unknown
  private requests = 0
  /** Why the call ended; undefined while it is running. */
  private endReason: RpcError | undefined

  constructor(
    wire: CallWire<In, Out>,
    form: MessageForm<In, Out>,
    method: Method,
    { timeoutMs, token }: Pick<CallHead, 'timeoutMs' | 'token'>,
    peer: object,
    { clock, scheduler, logger, counts }: CallPorts,
  ) {
    this.token = token
    this.peer = peer
    this.wire = wire
    this.form = form
    this.method = method
    this.clock = clock
    this.logger = logger
    this.untilMs = timeoutMs === undefined ? Infinity : clock.monotonicMs() + timeoutMs
    if (timeoutMs !== undefined) this.timer = scheduler.after(timeoutMs, () => this.fail(refuse('deadline')))
    this.counts = counts
    counts.started(method)
    wire.closed(() => this.fail(canceled))
  }

  get isJson(): boolean {
    return this.form.isJson
  }

  get timeoutMs(): number {
    if (this.untilMs === Infinity) return ownTimeoutMs
    return Math.max(1, Math.min(ownTimeoutMs, this.untilMs - this.clock.monotonicMs()))
  }

  get signal(): AbortSignal {
    if (this.controller === undefined) {
      this.controller = new AbortController()
      if (this.endReason !== undefined) this.controller.abort(this.endReason)
    }
    return this.controller.signal
  }

  /** Runs the handler of the method. The call ends when the handler ends. */
  run(leaseIds: EtcdLeaseIds): void {
    if (this.endReason !== undefined) return
    this.leaseIds = leaseIds
    const { handler } = this.method
    if (handler.kind === 'duplex') this.settle(handler.run(this))
    else this.wire.receive(this)
  }

  receive(listener: Listener): void {
    this.listener = listener
    this.wire.receive(this)
  }

  /** Only the wire calls this and the next methods. Separate callbacks would be a good part of the cost of a short call. */
  message(message: In): void {
    const decoded = this.form.decode(this.method, message, this.leaseIds)
    if (this.listener !== undefined) return this.listener.message(decoded)
    this.request = decoded
    this.requests++
  }

  end(): void {
    if (this.listener !== undefined) return this.listener.end()
    if (this.requests === 1) this.begin(this.request)
    else this.fail(new RpcError('internal', `grpc: a call with one request came with ${this.requests}`))
  }

  broken(error: unknown): void {
    this.failWith(error)
  }

  /** Runs the handler with the single request of the call. */
  private begin(request: unknown): void {
    const { handler } = this.method
    if (handler.kind === 'stream') this.settle(handler.run(request, this))
    if (handler.kind !== 'unary') return
    try {
      handler.run(request, this).then(
        (response) => this.answer(response),
        (error: unknown) => this.failWith(error),
      )
    } catch (error) {
      this.failWith(error)
    }
  }

  private settle(running: Promise<void>): void {
    running.then(
      () => this.complete(),
      (error: unknown) => this.failWith(error),
    )
  }

  send(message: unknown): void {
    if (!this.wire.isGone) this.wire.send(this.form.encode(this.method, message, this.leaseIds))
  }

  get isFull(): boolean {
    return this.wire.isFull
  }

  drained(run: () => void): void {
    this.wire.drained(run)
  }

  reply(message: Uint8Array, isLent: boolean): void {
    if (this.wire.isGone) return
    this.over(done)
    this.wire.answer(message as Out, isLent)
  }

  private answer(response: unknown): void {
    if (this.wire.isGone) return
    let encoded: Out
    try {
      encoded = this.form.encode(this.method, response, this.leaseIds)
    } catch (error) {
      return this.failWith(error)
    }
    this.over(done)
    this.wire.answer(encoded)
  }

  private complete(): void {
    if (this.endReason !== undefined) return
    this.over(done)
    this.wire.finish(undefined)
  }

  private failWith(error: unknown): void {
    logUnexpected(this.logger, this.method.path, error)
    this.fail(rpcErrorOf(error))
  }

  fail(error: RpcError): void {
    if (this.endReason !== undefined) return
    this.over(error)
    this.wire.finish(error)
  }

  private over(reason: RpcError): void {
    this.endReason = reason
    this.counts.ended(this.method, reason.code)
    this.timer?.cancel()
    this.controller?.abort(reason)
  }
}
const done = new RpcError('ok', 'the call is over')
const canceled = refuse('canceled')
