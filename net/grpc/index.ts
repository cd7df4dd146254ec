/** Entry point for a generic gRPC server over HTTP/2, which hands calls to its user as raw messages. */
export { isRpc, rpcHeadOf, rpcTimeoutOf, type RpcHead } from './call-head.ts'
export { frameOf, messageBytesMax, messageHeadBytes } from './framing.ts'
export { GrpcWire } from './grpc-wire.ts'
export { httpStatusOf, formatRpcError, rpcCodeName, rpcCodes, RpcError, type RpcCode } from './rpc-error.ts'
export { GrpcServer, type GrpcServerOptions, type OtherHandler, type StreamInterceptor } from './server.ts'
export { unsentBytesMax, CallbackList, type CallWire, type WireHandlers } from './wire.ts'
