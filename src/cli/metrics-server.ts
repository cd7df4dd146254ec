/** The Prometheus endpoint that `--metrics-listen` opens for a runner, a member of a mesh or the Yjs gateway. */
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { NitroError, messageOf } from '../../base/index.ts'
import type { Metrics } from '../../base/index.ts'
import { nodeHttp } from '../../net/sockets/node-http.ts'
import { formatAddress, parseAddress } from '../../net/index.ts'

/** The file descriptors of the process are needed for its real work. */
const connectionsMax = 64
/** Silent connections must not keep Prometheus out. */
const idleMs = 10_000

interface MetricsServer extends Metrics {
  /** With the port that was chosen, if 0 was asked for. */
  readonly address: string
  close(): void
}

/** Serves the metrics of one area, and those of the process, at `/metrics`. Throws `AddressInUse`. */
export async function serveMetrics(address: string, area: 'runner' | 'mesh' | 'yjs'): Promise<MetricsServer> {
  const { areaMetrics } = await import('../monitoring/internal.ts')
  const metrics = areaMetrics(`nitrostate_${area}_`)
  const server = nodeHttp().createServer((request, response) => {
    if (request.url?.split('?', 1)[0] !== '/metrics') {
      response.writeHead(404).end()
      return
    }
    metrics.render().then(
      (text) => response.writeHead(200, { 'content-type': metrics.contentType }).end(text),
      () => response.writeHead(500).end(),
    )
  })
  server.maxConnections = connectionsMax
  server.timeout = idleMs
  try {
    await once(server.listen(parseAddress(address)), 'listening')
  } catch (error) {
    throw new NitroError('AddressInUse', `cannot serve metrics on ${address}: ${messageOf(error)}`, { cause: error })
  }
  return {
    ...metrics,
    address: formatAddress(parseAddress(address).host, (server.address() as AddressInfo).port),
    close() {
      server.close().closeAllConnections()
      metrics.close()
    },
  }
}
