/**
 * Serves gRPC's health check and server reflection. They bypass the dispatcher, so that probes need no login, pass no
 * plugins, and are answered by an app that is full or draining.
 */
import { NitroError, asNitroError, emptyBytes } from '../../../../../base/index.ts'
import type { Scheduler } from '../../../../../base/index.ts'
import { nextTurn, pause } from '../../../../waiting/index.ts'
import type { InboundCall } from '../../wire/inbound-call.ts'
import { tooLarge } from '../errors.ts'
import { andThen } from '../maybe-promise.ts'
import type { MaybePromise } from '../maybe-promise.ts'
import { noHeaders } from '../response-writers.ts'
import type { RequestHeaders } from '../targets.ts'
import type { GrpcCatalog, HealthStatus } from './catalog.ts'
import { Reflection } from './reflection.ts'
import type { ReflectionRequest } from './reflection.ts'
import { healthSchema, reflectionSchema, standardProtos } from './schemas.ts'

export interface StandardMethod {
  readonly service: string
  readonly endpoint: 'check' | 'watch' | 'reflect'
}

const methods: ReadonlyMap<string, StandardMethod['endpoint']> = new Map([
  ['/grpc.health.v1.Health/Check', 'check'],
  ['/grpc.health.v1.Health/Watch', 'watch'],
  ['/grpc.reflection.v1.ServerReflection/ServerReflectionInfo', 'reflect'],
  ['/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo', 'reflect'],
])

const watchIntervalMs = 1_000
const streamsMax = 10_000
/** Requests hold only names. Anybody may send them, and a watch retains its request. */
const requestBytesMax = 4_096

export interface StandardServicesOptions {
  readonly catalog: GrpcCatalog
  readonly scheduler: Scheduler
  readonly isDraining: () => boolean
}

export class StandardServices {
  private readonly options: StandardServicesOptions
  private readonly streams = new Map<InboundCall, AbortController>()

  constructor(options: StandardServicesOptions) {
    this.options = options
  }

  /** Returns undefined if the path is for a user's service. */
  find(path: string, request: RequestHeaders): MaybePromise<StandardMethod | undefined> {
    const endpoint = methods.get(path)
    if (endpoint === undefined) return undefined
    const service = path.slice(1, path.lastIndexOf('/'))
    return andThen(this.options.catalog.overrides(service, request), (isOwn) =>
      isOwn ? undefined : { service, endpoint },
    )
  }

  readonly take = (call: InboundCall): void => {
    const answering = call.head.endpoint === 'check' ? this.check(call) : this.stream(call)
    answering.catch((error: unknown) => call.fail(asNitroError(error), noHeaders))
  }

  /** Ends all streams, which would otherwise keep their connections open for ever. */
  drain(): void {
    for (const call of this.streams.keys()) this.stop(call)
  }

  private stop(call: InboundCall): void {
    if (call.head.endpoint === 'watch') void call.send(healthSchema.encode({ status: 'NOT_SERVING' }))
    call.fail(new NitroError('Unavailable', 'this server stops'), noHeaders)
    this.streams.get(call)?.abort()
  }

  private async check(call: InboundCall): Promise<void> {
    const status = await this.statusOf(call)
    if (status === 'SERVICE_UNKNOWN') throw new NitroError('NotFound', 'unknown service')
    call.reply(healthSchema.encode({ status: this.options.isDraining() ? 'NOT_SERVING' : status }), noHeaders)
  }

  private statusOf(call: InboundCall): MaybePromise<HealthStatus> {
    const { service } = healthSchema.decode(bounded(call.input ?? emptyBytes)) as { readonly service: string }
    return this.options.catalog.health(service, call)
  }

  private async stream(call: InboundCall): Promise<void> {
    const isWatch = call.head.endpoint === 'watch'
    if (isWatch && this.options.isDraining()) return this.stop(call)
    if (this.streams.size >= streamsMax) {
      throw new NitroError('Overloaded', `${streamsMax} streams of health and reflection are open already`)
    }
    const ending = new AbortController()
    this.streams.set(call, ending)
    call.whenGone(() => ending.abort())
    try {
      await (isWatch ? this.watch(call, ending.signal) : this.reflect(call, ending.signal))
    } finally {
      this.streams.delete(call)
    }
  }

  private async watch(call: InboundCall, signal: AbortSignal): Promise<void> {
    let sent: HealthStatus | undefined
    while (!signal.aborted) {
      const status = await this.statusOf(call)
      if (this.options.isDraining()) return this.stop(call)
      if (status !== sent) await call.send(healthSchema.encode({ status }))
      sent = status
      await pause(this.options.scheduler, watchIntervalMs, signal)
    }
  }

  private async reflect(call: InboundCall, signal: AbortSignal): Promise<void> {
    const { catalog, scheduler } = this.options
    const reflection = new Reflection([...(await catalog.protos(call)), ...standardProtos()])
    for await (const message of call.messages()) {
      if (signal.aborted) return
      const request = reflectionSchema.decode(bounded(message)) as ReflectionRequest
      await call.send(reflectionSchema.encode(reflection.answer(request)))
      // One frame may hold thousands of requests, which must not delay other calls.
      await nextTurn(scheduler)
    }
    call.end(noHeaders)
  }
}

function bounded(request: Uint8Array): Uint8Array {
  if (request.length > requestBytesMax) throw tooLarge(requestBytesMax)
  return request
}
