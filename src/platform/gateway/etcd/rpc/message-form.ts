/** The two encodings of etcd API messages: protobuf for gRPC, and JSON. */
import type { EtcdLeaseIds } from '../../../../../execution/format/etcd-lease-codec.ts'
import { RpcError } from '../../../../../net/grpc/index.ts'
import { rpcErrorOf } from './errors.ts'
import { fromJsonText, toJson } from '../schema/json.ts'
import type { Method } from './methods.ts'

export interface MessageForm<In, Out> {
  readonly isJson: boolean
  /** Reads a request. Throws RpcError. */
  decode(method: Method, message: In, leaseIds: EtcdLeaseIds): unknown
  /** Writes a response. */
  encode(method: Method, message: unknown, leaseIds: EtcdLeaseIds): Out
}

export const binaryForm: MessageForm<Buffer, Uint8Array> = {
  isJson: false,
  decode(method, bytes, leaseIds) {
    try {
      return method.request.decode(bytes, leaseIds)
    } catch (error) {
      throw new RpcError('internal', `grpc: error unmarshalling request: ${rpcErrorOf(error).message}`)
    }
  },
  encode: (method, message, leaseIds) => method.response.encode(message, leaseIds),
}

export const jsonForm: MessageForm<string, string> = {
  isJson: true,
  decode: (method, text, leaseIds) => fromJsonText(method.request.name, text, leaseIds),
  encode: (method, message, leaseIds) => JSON.stringify(toJson(method.response.name, message, leaseIds)),
}
