/** Adapts gRPC calls to the `InboundCall` interface, through which they reach service handlers. */
import type { Duplex } from 'node:stream'
import { asNitroError } from '../../../../base/index.ts'
import { RpcError, rpcHeadOf } from '../../../../net/grpc/index.ts'
import type { GrpcWire, WireHandlers } from '../../../../net/grpc/index.ts'
import type { HeaderList } from '../../../../net/http2/index.ts'
import type { Headers } from '../../../messages/index.ts'
import type { ServiceLimits } from '../api.ts'
import type { CallListener } from '../wire/inbound-call.ts'
import { bytesOf } from './decompress.ts'
import type { Decompressor, ReceivedMessage } from './decompress.ts'
import { invalid } from './errors.ts'
import { GrpcInboundCall, finish, rpcErrorOf } from './grpc-inbound-call.ts'
import { credentialsOf, idempotencyKeyOf, remoteOf } from './head.ts'
import { callerGoneError } from './http-inbound-call.ts'
import { metadataOf } from './http2.ts'
import { Inbox } from './inbox.ts'
import { codecNamed, codecOf } from './input.ts'
import type { CodecTypes } from './input.ts'
import { andThen, settle } from './maybe-promise.ts'
import type { MaybePromise } from './maybe-promise.ts'
import type { StandardServices } from './standard/services.ts'
import type { TargetFinder } from './targets.ts'

/** What all calls with the same headers share. */
export interface GrpcHead {
  readonly path: string
  readonly timeoutMs: number | undefined
  readonly codec: string
  /** How the messages that are flagged as compressed are encoded. */
  readonly encoding: string | undefined
  readonly headers: Headers
  readonly idempotencyKey: string | undefined
  readonly authorization: string | undefined
}

/** Where a path leads. */
interface Method {
  readonly service: string
  readonly endpoint: string
  readonly manyInputs: boolean
  readonly take: CallListener
}

export interface GrpcCallsOptions {
  readonly take: CallListener
  readonly codecs: readonly CodecTypes[]
  readonly limits: ServiceLimits
  readonly targets: TargetFinder
  readonly standard: StandardServices | undefined
  readonly decompressor: Decompressor
  /** Throws for a request from a web origin that is not allowed. */
  readonly checkOrigin: (headers: HeaderList) => void
}

export class GrpcCalls {
  private readonly options: GrpcCallsOptions

  constructor(options: GrpcCallsOptions) {
    this.options = options
  }

  /** Reads the headers of a call. Throws RpcError. */
  readonly headOf = (headers: HeaderList): GrpcHead => {
    try {
      this.options.checkOrigin(headers)
      const { path, timeoutMs } = rpcHeadOf(headers, true)
      const { codecs } = this.options
      const [, form = 'proto'] = /^application\/grpc\+([^;\s]+)/i.exec(headers.get('content-type') ?? '') ?? []
      const codec = codecOf(codecs, `application/${form.toLowerCase()}`)
      return {
        path,
        timeoutMs,
        codec: codec?.name ?? 'protobuf',
        encoding: headers.get('grpc-encoding'),
        headers: metadataOf(headers),
        idempotencyKey: idempotencyKeyOf(headers.get('idempotency-key')),
        authorization: headers.get('authorization'),
      }
    } catch (error) {
      throw error instanceof RpcError ? error : rpcErrorOf(asNitroError(error))
    }
  }

  readonly take = (wire: GrpcWire, head: GrpcHead, peer: Duplex): void => {
    settle(
      () => andThen(this.find(head), (method) => this.begin(wire, head, peer, method)),
      () => undefined,
      (error) => finish(wire, error),
    )
  }

  private find({ path, codec, headers, authorization }: GrpcHead): MaybePromise<Method> {
    const { standard, targets, codecs, take } = this.options
    const request = { header: (name: string) => (name === 'authorization' ? authorization : headers.get(name)) }
    return andThen(standard?.find(path, request), (found): MaybePromise<Method> => {
      if (standard !== undefined && found !== undefined) {
        return { ...found, manyInputs: found.endpoint === 'reflect', take: standard.take }
      }
      // Only the standard services work in an app that lacks the codec.
      codecNamed(codecs, codec)
      return andThen(targets.find(path, undefined, request), ({ service, endpoint, about }) => ({
        service,
        endpoint,
        manyInputs: about.manyInputs,
        take,
      }))
    })
  }

  private begin(wire: GrpcWire, head: GrpcHead, peer: Duplex, { service, endpoint, manyInputs, take }: Method): void {
    const { decompressor, limits } = this.options
    const { codec, headers, timeoutMs, idempotencyKey, encoding } = head
    const credentials = credentialsOf(peer, remoteOf(peer), head.authorization)
    const callHead = { service, endpoint, codec, headers, timeoutMs, idempotencyKey }
    const wrap = (bytes: Uint8Array): ReceivedMessage => decompressor.message(bytes, encoding)
    if (!manyInputs) {
      return wire.receive(
        new UnaryReceiver(wire, wrap, (input) => take(new GrpcInboundCall(wire, callHead, credentials, input))),
      )
    }
    const inbox = new Inbox(wire, limits.creditBytes)
    const inbound = new GrpcInboundCall(wire, callHead, credentials, inbox)
    wire.closed(() => inbox.close(callerGoneError()))
    wire.receive({
      message: (message) => inbox.push(message),
      compressed: (message) => inbox.push(wrap(message)),
      end: () => inbox.close(),
      broken: (error) => inbound.break(error),
    })
    take(inbound)
  }
}

/** Collects the single message of a unary request, and verifies that no other follows. */
class UnaryReceiver implements WireHandlers {
  private readonly wire: GrpcWire
  private readonly wrap: (compressed: Uint8Array) => ReceivedMessage
  private readonly take: (message: Uint8Array) => void
  private input: ReceivedMessage | undefined

  constructor(wire: GrpcWire, wrap: UnaryReceiver['wrap'], take: UnaryReceiver['take']) {
    this.wire = wire
    this.wrap = wrap
    this.take = take
  }

  message(message: ReceivedMessage): void {
    if (this.input !== undefined)
      throw invalid('this endpoint takes one message; a stream needs many() in its contract')
    this.input = message
  }

  compressed(message: Uint8Array): void {
    this.message(this.wrap(message))
  }

  end(): void {
    const { input, wire } = this
    if (input === undefined) return this.broken(invalid('the call ended without a message'))
    const run = (bytes: Uint8Array): void => {
      if (!wire.isGone) this.take(bytes)
    }
    settle(
      () => bytesOf(input),
      run,
      (error) => this.broken(error),
    )
  }

  broken(error: unknown): void {
    finish(this.wire, error)
  }
}
