/// <reference types="node" preserve="true" />
/** The interface of a transport, which the option `ports` of a client takes, and the transport of web pages. */
export { webTransport } from './index.ts'
// oxfmt-ignore
export type {
  Credentials, DialOptions, Encryption, Link, LinkHandlers, LinkLimits, LinkSecurity, Listener, ListenOptions,
  Transport, WebTransportOptions,
} from './index.ts'
