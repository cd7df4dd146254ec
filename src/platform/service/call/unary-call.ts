/** An outgoing service call that expects a single response and settles a promise with it. */
import { NitroError } from '../../../../base/index.ts'
import type { CallOptions } from '../api.ts'
import type { Codec } from '../codecs/codec.ts'
import { decodeResponse } from './responses.ts'
import type { Route } from './directory.ts'
import { Request } from './request.ts'
import type { EncodedRequest } from './request.ts'
import type { CallerPorts } from './instance-search.ts'

export class UnaryCall extends Request {
  private readonly codec: Codec
  private readonly resolve: (value: unknown) => void
  private readonly reject: (error: unknown) => void

  constructor(
    ports: CallerPorts,
    route: Route,
    request: EncodedRequest,
    options: CallOptions,
    codec: Codec,
    resolve: (value: unknown) => void,
    reject: (error: unknown) => void,
  ) {
    super(ports, route, request, options)
    this.codec = codec
    this.resolve = resolve
    this.reject = reject
  }

  protected answered(message: Uint8Array): void {
    try {
      this.resolve(decodeResponse(this.codec, message, this.route))
    } catch (error) {
      this.reject(error)
    }
  }

  protected refused(error: unknown): void {
    this.reject(error)
  }

  message(): void {
    this.hasMany()
  }

  end(): void {
    this.hasMany()
  }

  private hasMany(): void {
    const { service, endpoint } = this.route.output
    const message = `${service} ${endpoint} streams its responses: read them with callMany`
    this.stopped(new NitroError('InvalidArgument', message, { executed: 'maybe' }))
  }
}
