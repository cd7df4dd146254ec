/// <reference types="node" preserve="true" />
/** The network layer with the parts that need Node, for other folders. Users get only what `public.ts` lists. */
export * from './index.ts'
export { acceptOver } from './sockets/over-socket.ts'
export { socketTransport } from './sockets/sockets.ts'
export {
  type Http2Handler,
  type OpenPort,
  type UpgradeHandler,
  wsTransport,
  type WsTransportOptions,
} from './sockets/ws.ts'
export type { HttpHandler } from './sockets/ws-requests.ts'
export type { TextSocket, TextSocketHandler } from './sockets/text-socket.ts'
export { resolveHost } from './sockets/system-names.ts'
