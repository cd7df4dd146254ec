/// <reference types="node" preserve="true" />
/** Links between processes, wherever they run: the transport port, links in memory and of web pages, the handshake, sessions, dialing. */
export type {
  Credentials,
  Encryption,
  HandshakeCounts,
  LinkSecurity,
  ListenerCredentials,
  PlainPort,
  PlainText,
} from './encryption.ts'
export { securityOf } from './encryption.ts'
export { type Endpoint, isUrl, linkPath, normalEndpoint, readEndpoint } from './endpoint.ts'
export { type Address, formatAddress, isLoopback, parseAddress } from './address.ts'
export {
  hostNameOf,
  isPreflight,
  judgePage,
  pageHeaders,
  type PageRequest,
  type PageRule,
  type PageRules,
  type PageVerdict,
  preflightHeaders,
} from './foreign-pages.ts'
export { Dialer, type DialerOptions, isPermanentRefusal } from './dialer.ts'
export { acceptSession, type AcceptOptions, connectSession, type ConnectOptions, verifyPeer } from './handshake.ts'
export {
  type Channel,
  clientHello,
  commonVersion,
  decodeHandshake,
  encodeHello,
  encodeRefusal,
  firstFreeKind,
  frameKinds,
  type HandshakeFrame,
  handshakeFormat,
  type Hello,
  maxHelloBytes,
  protocolVersions,
} from './hello.ts'
export type { Role } from './hello-fields.ts'
export { MemoryNetwork, type MemoryNetworkOptions, type PartitionMode } from './memory.ts'
export { linkPair, type PairOptions } from './pair.ts'
export type { Passed } from './passed.ts'
export { linkMessage, refusalMessage, type OtherEnd } from './proof.ts'
export { webTransport, type WebTransportOptions } from './web.ts'
export type { WebSocketPort } from './web-link.ts'
export { Session, type SessionHandlers } from './session.ts'
export {
  defaultLinkLimits,
  type DialOptions,
  type Link,
  type LinkHandlers,
  type LinkLimits,
  type Listener,
  type Transport,
} from './transport.ts'
