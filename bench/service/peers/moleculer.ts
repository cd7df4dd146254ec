/**
 * The RPC benchmark's adapter for Moleculer with its TCP transporter. It uses a static list of peers, so no discovery
 * packets reach the network.
 */
import { Server } from 'node:net'
import { ServiceBroker, Transporters } from 'moleculer'
import type { Peer } from '../peer.ts'

const host = '127.0.0.1'
const serverId = 'server'
const startTimeoutMs = 20_000

/** The TCP transporter, bound to loopback. It has no option for that, and would listen on all interfaces. */
class LocalTransporter extends Transporters.TCP {
  override getNodeAddress(): string {
    return host
  }

  override startTcpServer(): Promise<void> {
    const { listen } = Server.prototype
    Server.prototype.listen = function listenHere(this: Server, options: object, done: () => void): Server {
      return listen.call(this, { ...options, host }, done)
    } as typeof listen
    try {
      return super.startTcpServer()
    } finally {
      Server.prototype.listen = listen
    }
  }
}

function broker(nodeID: string, urls = ''): { readonly broker: ServiceBroker; readonly transporter: LocalTransporter } {
  const transporter = new LocalTransporter({ udpDiscovery: false, urls, gossipPeriod: 1 })
  // All that is not needed for a call is off. JSON is the only serializer that comes with the package.
  const off = { logger: false, metrics: false, tracing: false, validator: false, internalServices: false }
  return { broker: new ServiceBroker({ ...off, nodeID, transporter }), transporter }
}

export const peer: Peer = {
  async serve() {
    const { broker: server, transporter } = broker(serverId)
    server.createService({
      name: 'greeter',
      actions: { hello: ({ params }: { readonly params: { readonly name: string } }) => ({ message: params.name }) },
    })
    await server.start()
    return transporter.opts.port ?? 0
  },

  async connect(port) {
    const { broker: client } = broker('client', `${host}:${port}/${serverId}`)
    await client.start()
    await client.waitForServices('greeter', startTimeoutMs, 50)
    return async (name) => (await client.call<{ readonly message: string }, object>('greeter.hello', { name })).message
  },
}
