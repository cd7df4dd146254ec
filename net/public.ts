/// <reference types="node" preserve="true" />
/** The interface of a transport, which the option `ports` of a node or client takes, and the transports over WebSocket. */
export * from './public-web.ts'
export { wsTransport } from './node.ts'
export type { WsTransportOptions } from './node.ts'
