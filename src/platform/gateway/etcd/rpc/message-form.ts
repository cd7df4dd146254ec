/** The two encodings of etcd API messages: protobuf for gRPC, and JSON. */
import { RpcError } from '../../../../../net/grpc/index.ts'
import { rpcErrorOf } from './errors.ts'
import { fromJsonText, toJson } from '../schema/json.ts'
import type { Method } from './methods.ts'

export interface MessageForm<In, Out> {
  readonly isJson: boolean
  /** Reads a request. Throws RpcError. */
  decode(method: Method, message: In): unknown
  /** Writes a response. */
  encode(method: Method, message: unknown): Out
}

export const binaryForm: MessageForm<Buffer, Uint8Array> = {
  isJson: false,
  decode(method, bytes) {
    try {
      return method.request.decode(bytes)
    } catch (error) {
      throw new RpcError('internal', `grpc: error unmarshalling request: ${rpcErrorOf(error).message}`)
    }
  },
  encode: (method, message) => method.response.encode(message),
}

export const jsonForm: MessageForm<string, string> = {
  isJson: true,
  decode: (method, text) => fromJsonText(method.request.name, text),
  encode: (method, message) => JSON.stringify(toJson(method.response.name, message)),
}
