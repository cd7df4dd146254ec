/// <reference types="node" preserve="true" />
/**
 * The entry point of the network layer: transports over sockets and in memory, the handshake, sessions and
 * reconnection.
 */
export * from './index.ts'
export { acceptOver, dialOver } from './sockets/over-socket.ts'
export { socketTransport } from './sockets/sockets.ts'
export {
  type Http2Handler,
  type OpenPort,
  type UpgradeHandler,
  wsTransport,
  type WsTransportOptions,
} from './sockets/ws.ts'
export type { HttpHandler } from './sockets/ws-requests.ts'
export type { TextSocket, TextSocketHandler, TextSocketHandlers } from './sockets/text-socket.ts'
export { resolveHost } from './sockets/system-names.ts'
