/** Entry point for a generic gRPC server over HTTP/2, which hands calls to its user as raw messages. */
export { rpcHeadOf, rpcTimeoutOf, type RpcHead } from './call-head.ts'
export { frameOf, messageBytesMax, messageHeadBytes } from './framing.ts'
export type { GrpcWire } from './grpc-wire.ts'
export { httpStatusOf, formatRpcError, rpcCodeName, rpcCodes, RpcError, type RpcCode } from './rpc-error.ts'
export { GrpcServer, type GrpcServerOptions, type OtherHandler } from './server.ts'
export { unsentBytesMax, CallbackList, type CallWire, type WireHandlers } from './wire.ts'
