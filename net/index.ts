/// <reference types="node" preserve="true" />
/** The portable parts of the network layer, for other folders. Users get only what `public-web.ts` lists. */
export type {
  Credentials,
  Encryption,
  HandshakeCounts,
  LinkSecurity,
  ListenerCredentials,
  PlainPort,
  PlainText,
} from './link/encryption.ts'
export { securityOf } from './link/encryption.ts'
export { isUrl, linkPath, normalEndpoint, readEndpoint } from './link/endpoint.ts'
export { type Address, formatAddress, isLoopback, isWildcard, parseAddress } from './link/address.ts'
export {
  hostNameOf,
  isPreflight,
  judgePage,
  pageHeaders,
  type PageRule,
  type PageRules,
  preflightHeaders,
} from './link/cross-origin.ts'
export { Dialer, type DialerOptions, isPermanentRefusal } from './session/dialer.ts'
export { acceptSession, connectSession, verifyPeer } from './session/handshake.ts'
export {
  clientHello,
  decodeHandshake,
  encodeHello,
  encodeRefusal,
  firstFreeKind,
  frameKinds,
  handshakeFormat,
  type Hello,
  maxHelloBytes,
  protocolVersions,
} from './session/hello.ts'
export { joinProofBytes, joinProofsMax } from './session/hello-fields.ts'
export { MemoryNetwork, type MemoryNetworkOptions, type PartitionMode } from './memory/memory.ts'
export { linkPair } from './memory/pair.ts'
export type { Passed } from './link/proxied-link.ts'
export { linkMessage, refusalMessage, type OtherEnd } from './session/proof.ts'
export { webTransport, type WebTransportOptions } from './web/web.ts'
export type { WebSocketPort } from './web/web-link.ts'
export { Session, type SessionHandlers } from './session/session.ts'
export {
  defaultLinkLimits,
  type DialOptions,
  type Link,
  type LinkHandlers,
  type LinkLimits,
  type Listener,
  type ListenOptions,
  type Route,
  type Transport,
  withRoute,
} from './link/transport.ts'
