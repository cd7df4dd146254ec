/** Test fixture: an HTTP gateway on a real node, with real apps, and websites for which the test acts as the runner. */
import { once } from 'node:events'
import { createServer, request } from 'node:http'
import type { IncomingHttpHeaders, RequestListener, Server } from 'node:http'
import { connect as connectSocket, createServer as createSocketServer } from 'node:net'
import type { AddressInfo } from 'node:net'
import { silentLogger, systemClock, systemRandom, systemScheduler } from '../../../base/index.ts'
import { parseAddress } from '../../../net/node.ts'
import type { Client } from '../../../src/client/index.ts'
import { startGateway } from '../../../src/platform/gateway/http/index.ts'
import type { Gateway, GatewayOptions } from '../../../src/platform/gateway/http/index.ts'
import type { Node, NodeOptions } from '../../../src/node/index.ts'
import {
  bytesOf,
  hostsPrefix,
  releaseKey,
  reportKey,
  runsInKey,
  wantedKey,
} from '../../../src/platform/runner/codec.ts'
import type { Release, Report, ServiceId, DesiredState } from '../../../src/platform/runner/codec.ts'
import { relayEndpoint, relayTo } from '../../../src/platform/runner/relay/relay.ts'
import { createApp, service } from '../../../src/platform/service/index.ts'
import type { App, AppOptions } from '../../../src/platform/service/index.ts'
import { TrustWorld } from '../../node/trust/world.ts'

export interface RequestOptions {
  readonly method?: string
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: string | Buffer
}

export interface HttpResponse {
  readonly status: number
  readonly headers: IncomingHttpHeaders
  readonly text: string
  /** Undefined if the body is no JSON. */
  readonly json: ReturnType<typeof JSON.parse>
}

export class GatewayWorld {
  readonly trust = new TrustWorld()
  node!: Node
  private isEncrypted = false
  private readonly endings: (() => unknown)[] = []
  private readonly clients = new Map<Gateway, Client>()
  /** The runners' local instance reports, which may differ from the cluster's state. */
  readonly reports = new Map<string, Report>()

  async open(isEncrypted = false, options: NodeOptions = {}): Promise<this> {
    this.isEncrypted = isEncrypted
    this.node = await (isEncrypted ? this.trust.node(options) : this.trust.bareNode(options))
    return this
  }

  async client(service: string): Promise<Client> {
    const { trust, node } = this
    return trust.client(node, this.isEncrypted ? await trust.identity(node, { service }) : undefined)
  }

  async gateway(options: Partial<GatewayOptions> = {}): Promise<Gateway> {
    const client = options.client ?? (await this.client('nitro/gateway'))
    const gateway = await startGateway({
      clock: systemClock,
      scheduler: systemScheduler,
      random: systemRandom,
      logger: silentLogger,
      client,
      listen: '127.0.0.1:0',
      version: '1.2.3',
      ...options,
    })
    this.clients.set(gateway, client)
    this.endings.unshift(() => gateway.close(0))
    return gateway
  }

  /** Resolves when the gateway has seen all writes so far. Its watches are served before a later read of its client. */
  async settled(gateway: Gateway): Promise<void> {
    await this.clients.get(gateway)?.store.get(runsInKey)
    await new Promise<void>((resolve) => systemScheduler.endOfTurn(resolve))
  }

  /** Starts a proxy for client links that reports `forwardedFor` as the caller's address. Returns its URL. */
  async proxy({ address }: { address: string }, forwardedFor: string): Promise<string> {
    const proxy = createSocketServer((socket) =>
      socket.once('data', (head) => {
        const gateway = connectSocket(parseAddress(address))
        gateway.write(head.toString().replace('\r\n', `\r\nX-Forwarded-For: ${forwardedFor}\r\n`))
        for (const one of [socket, gateway]) one.on('error', () => undefined)
        socket.pipe(gateway).pipe(socket)
      }),
    )
    this.endings.push(() => void proxy.close())
    await once(proxy.listen(0, '127.0.0.1'), 'listening')
    return `ws://127.0.0.1:${(proxy.address() as AddressInfo).port}`
  }

  /** An app that has not started yet. */
  async app(name: string, { namespace = 'default', ...options }: AppOptions = {}): Promise<App> {
    const cluster = await this.client(`${namespace}/${name}`)
    const app = createApp({ name, namespace, cluster, logger: silentLogger, drainMs: 0, ...options })
    this.endings.push(() => app.close())
    return app
  }

  async want(place: ServiceId, kind: Release['kind'], more: Partial<DesiredState> = {}): Promise<void> {
    const { store } = this.node
    await store.put(releaseKey(place, 1), bytesOf({ kind, source: { folder: '0'.repeat(64) }, env: {}, by: '', at: 0 }))
    await store.put(
      wantedKey(place),
      bytesOf({ release: 1, instances: 2, running: true, single: false, on: {}, memoryMb: 0, ...more }),
    )
  }

  async report(place: ServiceId, instance: number, host: string, more: Partial<Report>): Promise<void> {
    const report: Report = {
      state: 'ready',
      since: 0,
      release: 1,
      pid: 1,
      address: '',
      restarts: 0,
      adopted: false,
      ...more,
    }
    const key = reportKey({ ...place, instance, host })
    this.reports.set(key, report)
    await this.node.store.put(key, bytesOf(report))
  }

  /** Starts the relay of a host's runner, and registers it with the cluster. */
  async runner(host: string): Promise<App> {
    const reports = (place: ServiceId) =>
      [1, 2].flatMap((instance) => {
        const report = this.reports.get(reportKey({ ...place, instance, host }))
        return report === undefined ? [] : [{ instance, report }]
      })
    const app = await this.app('runner', { namespace: 'nitro' })
    await app.handle(service('runner', { relay: relayEndpoint }), { relay: relayTo({ reports }) }).start()
    await this.node.store.put(
      hostsPrefix + host,
      bytesOf({ memoryMb: 1, labels: {}, node: '', address: app.address ?? '' }),
    )
    return app
  }

  async program(listener: RequestListener): Promise<{ server: Server; address: string }> {
    const server = createServer(listener)
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    this.endings.push(() => {
      server.close()
      server.closeAllConnections()
    })
    return { server, address: `127.0.0.1:${(server.address() as AddressInfo).port}` }
  }

  async close(): Promise<void> {
    for (const end of this.endings.splice(0)) await end()
    await this.trust.close()
  }
}

export const inDefault = (name: string): ServiceId => ({ namespace: 'default', name })

/** Unlike `fetch`, it sends any header, and adds none. */
export function ask(
  { address }: { readonly address: string },
  path: string,
  options: RequestOptions = {},
): Promise<HttpResponse> {
  const { body, method = body === undefined ? 'GET' : 'POST', headers = {} } = options
  return new Promise((resolve, reject) => {
    const sent = request(`http://${address}`, { path, method, headers, agent: false }, (response) => {
      const chunks: Buffer[] = []
      response.on('data', (chunk: Buffer) => chunks.push(chunk)).on('error', reject)
      response.on('end', () => {
        const text = Buffer.concat(chunks).toString()
        const isJson = response.headers['content-type'] === 'application/json' && text !== ''
        resolve({
          status: response.statusCode ?? 0,
          headers: response.headers,
          text,
          json: isJson ? JSON.parse(text) : undefined,
        })
      })
    })
    sent.on('error', reject).end(body)
  })
}

export function later<T = void>(): { readonly promise: Promise<T>; readonly resolve: (value: T) => void } {
  let resolve: (value: T) => void = () => undefined
  const promise = new Promise<T>((given) => (resolve = given))
  return { promise, resolve }
}
