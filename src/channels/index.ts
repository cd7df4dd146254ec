/** The side of channels that runs in the application: on a node, beside a node's thread, or in a client. */
export { ChannelClients, type ChannelConnection, type ChannelHandle, type ChannelListener } from './channel-client.ts'
export { NameTable } from './name-table.ts'
export * from './protocol.ts'
export { decodeRequests, encodeMessage, type ChannelRequest } from './requests.ts'
export type { DeliveredMessage } from './subscriptions.ts'
