/// <reference types="node" preserve="true" />
/**
 * Entry point for the parts of the network layer that run on any platform: the transport interface, in-memory and
 * browser transports, the handshake, sessions and reconnection.
 */
// oxfmt-ignore
export {
  acceptSession, clientHello, commonVersion, connectSession, decodeHandshake, defaultLinkLimits, Dialer, encodeHello,
  encodeRefusal, firstFreeKind, formatAddress, frameKinds, handshakeFormat, hostNameOf, isLoopback, isPermanentRefusal,
  isPreflight, isUrl, isWildcard, joinProofBytes, joinProofsMax, judgePage, linkMessage, linkPair, linkPath,
  maxHelloBytes, MemoryNetwork, normalEndpoint, pageHeaders, parseAddress, preflightHeaders, protocolVersions,
  readEndpoint, refusalMessage, securityOf, Session, verifyPeer, webTransport,
} from './index.ts'
// oxfmt-ignore
export type {
  AcceptOptions, Address, Channel, ConnectOptions, Credentials, DialerOptions, DialOptions, Encryption, Endpoint,
  HandshakeCounts, HandshakeFrame, Hello, Link, LinkHandlers, LinkLimits, LinkSecurity, Listener, ListenerCredentials,
  ListenOptions, MemoryNetworkOptions, OtherEnd, PageRequest, PageRule, PageRules, PageVerdict, PairOptions,
  PartitionMode, Passed, PlainPort, PlainText, Provisional, Role, SessionHandlers, Transport, WebSocketPort,
  WebTransportOptions,
} from './index.ts'
