/**
 * Implements the dispatcher of an app's incoming service calls: routes them to handlers, limits their concurrency, and
 * drains them at shutdown.
 */
import { NitroError, TurnBudget } from '../../../../base/index.ts'
import type { RunInContext } from '../../../../base/index.ts'
import type { Headers } from '../../../messages/index.ts'
import { Pacer } from '../../../waiting/index.ts'
import type { Handlers } from '../api.ts'
import { codecTable } from '../codecs/table.ts'
import type { CodecTable } from '../codecs/table.ts'
import type { Definition } from '../definition/contract.ts'
import type { Description, ProtoDescription } from '../definition/describe.ts'
import { endCallSpan } from '../spans.ts'
import { protoJsonHeader } from '../wire/heads.ts'
import type { InboundCall } from '../wire/inbound-call.ts'
import type { Dispatcher, DispatcherOptions } from './dispatcher.ts'
import { EndpointTable } from './endpoints.ts'
import { HandledCall } from './handled-call.ts'
import { InFlightCalls } from './in-flight.ts'
import { lazyTxnFactory } from './lazy-txn.ts'
import type { BeginTxn } from './lazy-txn.ts'
import { admit } from './steps.ts'
import type { StepContext } from './steps.ts'

const noHeaders: Headers = new Map()

/** Creates a dispatcher without any handlers. */
export function createDispatcher(options: DispatcherOptions): Dispatcher {
  return new CallDispatcher(options)
}

class CallDispatcher implements Dispatcher, StepContext {
  readonly options: DispatcherOptions
  readonly inFlight: InFlightCalls
  readonly beginTxn: BeginTxn
  running = 0
  onDone: (() => void) | undefined = undefined
  private readonly endpoints: EndpointTable
  private readonly codecs: CodecTable
  private readonly pacer: Pacer
  /** Calls start as they arrive while this has time, which spares most of them a promise. */
  private readonly turns: TurnBudget
  /** The calls that wait for the pacer, oldest first, with the times of their arrival. */
  private readonly backlog = new Map<InboundCall, number>()
  private isDraining = false
  private readonly whenDrained: (() => void)[] = []

  constructor(options: DispatcherOptions) {
    this.options = options
    const { clock, scheduler, engine } = options
    this.inFlight = new InFlightCalls(clock, scheduler)
    this.turns = new TurnBudget({ clock, scheduler })
    this.pacer = new Pacer(options)
    this.beginTxn = lazyTxnFactory(engine, clock, scheduler)
    this.codecs = codecTable(options.codecs)
    this.endpoints = new EndpointTable(options.version, this.codecs.protobuf?.rpcs)
  }

  get services(): readonly string[] {
    return this.endpoints.names
  }

  add(service: string | Definition, handlers: Handlers, isQueued?: boolean, inContext?: RunInContext): void {
    this.endpoints.add(service, handlers, isQueued, inContext)
  }

  describe(service: string): Description | undefined {
    return this.endpoints.describe(service)
  }

  protos(service: string): readonly ProtoDescription[] {
    return this.endpoints.protos(service)
  }

  take(inbound: InboundCall): void {
    const { backlog, options } = this
    if (this.isDraining) return inbound.fail(stopping(false), noHeaders)
    if (backlog.size === 0 && this.turns.hasTime) return this.start(inbound, 0)
    backlog.set(inbound, options.clock.monotonicMs())
    void this.pacer.turn().then(() => this.startWaiting(inbound))
    // Waiting must not make calls exceed the limit that they would have kept by starting at once.
    if (backlog.size + this.running >= options.limits.callsMax)
      this.startWaiting(backlog.keys().next().value ?? inbound)
  }

  private startWaiting(inbound: InboundCall): void {
    const arrivedMs = this.backlog.get(inbound)
    this.backlog.delete(inbound)
    if (arrivedMs !== undefined) this.start(inbound, this.options.clock.monotonicMs() - arrivedMs)
    if (this.isDraining && this.isIdle) this.drained()
  }

  private refuseWaiting(): void {
    for (const inbound of this.backlog.keys()) inbound.fail(stopping(false), noHeaders)
    this.backlog.clear()
  }

  private get isIdle(): boolean {
    return this.running + this.backlog.size === 0
  }

  private start(inbound: InboundCall, waitedMs: number): void {
    let call: HandledCall
    try {
      call = this.accept(inbound, waitedMs)
    } catch (error) {
      return inbound.fail(error as NitroError, noHeaders)
    }
    this.running++
    call.route.inContext(admit, this, call)
  }

  end(call: HandledCall): void {
    if (call.hasEnded) return
    call.hasEnded = true
    call.unfollow?.()
    endCallSpan(call.span, 'server')
    this.inFlight.delete(call)
    this.running--
    if (call.hasBegun && !call.route.isDescribing) {
      this.count(call)
      this.onDone?.()
    }
    if (this.isDraining && this.isIdle) this.drained()
  }

  drain(limitMs: number): Promise<void> {
    this.isDraining = true
    if (limitMs === 0) this.refuseWaiting()
    const { scheduler } = this.options
    return new Promise((resolve) => {
      const abort = (): void => {
        this.refuseWaiting()
        this.inFlight.abort(({ hasBegun }) => stopping(hasBegun))
        // Handlers that end when they are aborted do so in this turn.
        scheduler.endOfTurn(() => this.drained())
      }
      const timer = this.isIdle ? undefined : scheduler.after(limitMs, abort)
      this.whenDrained.push(() => {
        timer?.cancel()
        resolve()
      })
      if (timer === undefined) this.drained()
    })
  }

  private count({ arrivedMs, hasFailed }: HandledCall): void {
    const { metrics, clock } = this.options
    if (metrics === undefined) return
    metrics.add('nitrostate_service_calls_answered_total')
    if (hasFailed) metrics.add('nitrostate_service_handlers_failed_total')
    metrics.observe('nitrostate_service_handler_duration_seconds', (clock.monotonicMs() - arrivedMs) / 1000)
  }

  private drained(): void {
    this.inFlight.close()
    for (const run of this.whenDrained.splice(0)) run()
  }

  private accept(inbound: InboundCall, waitedMs: number): HandledCall {
    const { clock, limits, timeoutMs } = this.options
    const { head } = inbound
    const route = this.endpoints.find(head.service, head.endpoint)
    const isProtoJson = route.rpc !== undefined && head.codec === 'json' && head.headers.has(protoJsonHeader)
    const codec = (isProtoJson ? this.codecs.protobuf?.protoJson : undefined) ?? this.codecs.named(head.codec)
    if (this.running >= limits.callsMax) {
      throw new NitroError('Overloaded', `this app runs ${this.running} calls already`)
    }
    if (head.timeoutMs !== undefined && head.timeoutMs <= waitedMs) {
      throw new NitroError('Timeout', 'the deadline passed on the way', { executed: 'no' })
    }
    // Streaming calls have no default timeout.
    const isStream = route.input.isMany || route.manyOutputs
    const limitMs = head.timeoutMs ?? route.contract.timeoutMs ?? (isStream ? Infinity : timeoutMs)
    return new HandledCall(inbound, route, codec, clock, head.timeoutMs === undefined ? limitMs : limitMs - waitedMs)
  }
}

function stopping(hasBegun: boolean): NitroError {
  return new NitroError('Unavailable', 'this instance stops', { executed: hasBegun ? 'maybe' : 'no' })
}
