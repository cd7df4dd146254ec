/// <reference types="node" preserve="true" />
/** Everything of `net` that there is in Node: what `index.ts` lists, and links over sockets. */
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
