/**
 * A transport that selects the protocol by address. `host:port` and `unix:path` serve WebSocket links and HTTP
 * requests; `tcp:host:port` serves only raw TCP links.
 */
import type { Transport } from '../link/transport.ts'
import { tcpPrefix, tcpTransport } from './tcp.ts'
import { wsTransport, type WsTransportOptions } from './ws.ts'

/** Makes the transport. It holds no resources until it listens or dials. */
export function socketTransport(options: WsTransportOptions): Transport {
  const web = wsTransport(options)
  const bare = tcpTransport(options)
  const of = (address: string): Transport => (address.startsWith(tcpPrefix) ? bare : web)
  return {
    listen: (address, accept, listenOptions) => of(address).listen(address, accept, listenOptions),
    dial: (address, dialOptions) => of(address).dial(address, dialOptions),
    encrypted: (encryption) => socketTransport({ ...options, encryption }),
  }
}
