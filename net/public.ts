/// <reference types="node" preserve="true" />
/**
 * The entry point of the network layer: transports over sockets and in memory, the handshake, sessions and
 * reconnection.
 */
export * from './public-web.ts'
export { acceptOver, dialOver, resolveHost, socketTransport, wsTransport } from './node.ts'
// oxfmt-ignore
export type {
  Http2Handler, HttpHandler, OpenPort, TextSocket, TextSocketHandler, TextSocketHandlers, UpgradeHandler,
  WsTransportOptions,
} from './node.ts'
