/**
 * The interface of the dispatcher, which passes an app's incoming service calls to their handlers and sends back the
 * results.
 */
import type { Clock, Logger, Metrics, RunInContext, Scheduler } from '../../../../base/index.ts'
import type { Engine } from '../../../api/index.ts'
import type { Around } from '../../../messages/index.ts'
import type { Handlers, ServiceLimits } from '../api.ts'
import type { Authorizer } from '../auth/authorizer.ts'
import type { Codec } from '../codecs/codec.ts'
import type { Definition } from '../definition/contract.ts'
import type { Description, ProtoDescription } from '../definition/describe.ts'
import type { InboundCall } from '../wire/inbound-call.ts'
import type { Idempotency } from './idempotency.ts'

export interface DispatcherOptions {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly limits: ServiceLimits
  /** For calls without a deadline, to endpoints without one. */
  readonly timeoutMs: number
  readonly version: string
  /** Codecs in addition to the built-in ones. */
  readonly codecs: readonly Codec[]
  readonly authorizer: Authorizer
  readonly interceptors: readonly Around[]
  readonly logger: Logger
  readonly metrics: Metrics | undefined
  /**
   * Returns the engine that commits `context.txn()`, and is called for each commit. Without it, `txn` throws
   * `Unavailable`.
   */
  readonly engine?: (() => Promise<Engine>) | undefined
  /** Without it, calls with an idempotency key are refused. */
  readonly once?: Idempotency | undefined
}

/** The handlers of one app. */
export interface Dispatcher {
  /**
   * Adds all handlers or none. Throws `InvalidArgument` for names that collide, for endpoints without a handler, and for handlers without
   * an endpoint. `isQueued` says that the handlers only put their inputs into queues. Calls run in `inContext`, by default
   * in the async context of this call.
   */
  add(service: string | Definition, handlers: Handlers, isQueued?: boolean, inContext?: RunInContext): void
  /** Names of all services that have handlers. */
  readonly services: readonly string[]
  /** Dispatches one call. Never throws. */
  take(inbound: InboundCall): void
  describe(service: string): Description | undefined
  protos(service: string): readonly ProtoDescription[]
  /** Calls that run at this moment. */
  readonly running: number
  /** Rejects new calls with `Unavailable`, waits for running ones, and aborts them after `graceMs`. */
  drain(graceMs: number): Promise<void>
  /** Called after each call that a handler has seen. */
  onDone: (() => void) | undefined
}
