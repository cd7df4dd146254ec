/** Serves the etcd API as JSON: `POST /v3/...` with the request as an object. The methods are the same as in gRPC. */
import type { IncomingHttpHeaders, IncomingMessage, ServerResponse } from 'node:http'
import type { Scheduler } from '../../../../../base/index.ts'
import type { TextSocketHandler } from '../../../../../net/node.ts'
import { rpcCodes, RpcError } from '../../../../../net/grpc/index.ts'
import { jsonHeadOf } from '../rpc/call-head.ts'
import type { Dispatcher } from '../rpc/dispatcher.ts'
import { rpcErrorOf } from '../rpc/errors.ts'
import { JsonWire } from './json-wire.ts'
import type { JsonSink, JsonSource } from './json-wire.ts'
import type { Method } from '../rpc/methods.ts'
import { SocketPeer, socketHeaders } from './socket-peer.ts'

export interface JsonGatewayOptions {
  readonly methods: readonly Method[]
  readonly dispatcher: Pick<Dispatcher, 'takeJson'>
  readonly scheduler: Scheduler
  /** Origins of web pages whose requests are answered. */
  readonly allowOrigins?: ReadonlySet<string> | undefined
}

/**
 * Routes requests to methods by path. Requests from web pages are refused unless their origin is allowed, so that a
 * page that a user happens to visit cannot access a node.
 */
export class JsonGateway {
  private readonly options: JsonGatewayOptions
  private readonly byPath = new Map<string, Method>()
  /** The latest response of each connection. */
  private readonly responses = new WeakMap<object, ServerResponse>()

  constructor(options: JsonGatewayOptions) {
    this.options = options
    for (const method of options.methods) for (const path of method.http) this.byPath.set(path, method)
  }

  /** Answers a request whose path begins with `/v3/`. */
  readonly request = (request: IncomingMessage, response: ServerResponse): void => {
    const method = this.methodOf(request)
    if (method === undefined) return refuseRequest(request, response, 404, new RpcError('notFound', 'Not Found'))
    const { origin } = request.headers
    if (origin !== undefined && this.options.allowOrigins?.has(origin) !== true) {
      const error = new RpcError(
        'permissionDenied',
        'requests from web pages are refused, except from those that --allow-origin names',
      )
      return refuseRequest(request, response, 403, error)
    }
    if (request.method !== 'POST') {
      return refuseRequest(request, response, 405, new RpcError('unimplemented', 'Method Not Allowed'))
    }
    this.responses.set(request.socket, response)
    this.begin(this.wireOf(method, request, response, true), method, request.headers, request.socket)
  }

  /** Closes a connection after the response that it waits for. */
  drainConnection(peer: object): void {
    const response = this.responses.get(peer)
    if (response?.headersSent === false) response.setHeader('connection', 'close')
  }

  /** Takes WebSockets at the same paths. */
  readonly webSocket: TextSocketHandler = (request) => {
    const method = this.methodOf(request)
    if (method === undefined) return undefined
    return (socket) => {
      const peer = new SocketPeer(socket)
      this.begin(this.wireOf(method, peer, peer, false), method, socketHeaders(request.headers), request.socket)
    }
  }

  private methodOf({ url = '/' }: IncomingMessage): Method | undefined {
    return this.byPath.get(url.replace(/^\/v3beta\//, '/v3/').split('?', 1)[0] as string)
  }

  private wireOf({ handler }: Method, source: JsonSource, sink: JsonSink, hasEnd: boolean): JsonWire {
    return new JsonWire(source, sink, {
      scheduler: this.options.scheduler,
      hasEnd,
      isSingle: handler.kind !== 'duplex',
    })
  }

  private begin(wire: JsonWire, method: Method, headers: IncomingHttpHeaders, peer: object): void {
    try {
      this.options.dispatcher.takeJson(wire, jsonHeadOf(method.path, headers), peer)
    } catch (error) {
      wire.finish(rpcErrorOf(error))
    }
  }
}

function refuseRequest(request: IncomingMessage, response: ServerResponse, status: number, error: RpcError): void {
  const call = JSON.stringify({ error: error.message, message: error.message, code: rpcCodes[error.code] })
  response.writeHead(status, {
    'content-type': 'application/json',
    'content-length': Buffer.byteLength(call),
    ...(status === 405 ? { allow: 'POST' } : {}),
  })
  response.end(call)
  request.resume()
}
