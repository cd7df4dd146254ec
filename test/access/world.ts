/** An encrypted cluster with every way in: etcd's API, both gateways, the dashboard's port, an app, a website and a runner. */
import { EventEmitter, on } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { WebSocketServer } from 'ws'
import { silentLogger } from '../../base/index.ts'
import { clientOfEditors, startThread } from '../../src/cli/gateway/yjs.ts'
import { connect } from '../../src/client/environment/index.ts'
import type { ConnectOptions } from '../../src/client/index.ts'
import type { Node } from '../../src/node/index.ts'
import { etcdGateway } from '../../src/platform/gateway/etcd/index.ts'
import { startYjsGateway } from '../../src/platform/gateway/yjs/index.ts'
import { bytesOf, hostsPrefix } from '../../src/platform/runner/codec.ts'
import { addNamespace, developerRole } from '../../src/platform/runner/deploy/index.ts'
import { queryEndpoints, queryHandlers } from '../../src/platform/runner/endpoints.ts'
import { allowCalls } from '../../src/platform/service/codec.ts'
import { createApp, service } from '../../src/platform/service/index.ts'
import { nodeCrypto } from '../../src/disk/index.ts'
import { simulatedSecrets } from '../../src/testing/ports/secrets.ts'
import { GatewayWorld, inDefault } from '../gateway/http/world.ts'
import { startIssuer } from '../support/issuer.ts'
import { SkippingTime } from './skipping-time.ts'

export const tokenTtlMs = 60_000
export const certificateTtlMs = 1_200_000
/** The one role that gives all rights which the ways in need. */
export const role = developerRole('default')

export class AccessWorld {
  readonly time = new SkippingTime()
  readonly ports = { clock: this.time, scheduler: this.time }
  private readonly cluster = new GatewayWorld()
  readonly trust = this.cluster.trust
  /** Each event `line` goes to all open streaming calls, responses and logs. */
  readonly lines = new EventEmitter().setMaxListeners(0)
  private readonly endings: (() => unknown)[] = []
  private count = 0
  /** Holds the members' data directories, which their owners read. */
  directory = ''
  node!: Node
  issuer
  gateway
  yjs
  app

  /** All members need these, because the gateway may pass a login on to any of them. */
  get memberOptions() {
    return {
      authTokenTtlMs: tokenTtlMs,
      certificateTtlMs,
      companyLogins: { issuer: this.issuer.url, audience: 'nitro' },
      ports: { ...this.ports, secrets: simulatedSecrets },
    }
  }

  async open() {
    this.directory = await mkdtemp(join(tmpdir(), 'nitrostate-access-'))
    this.issuer = await startIssuer()
    const etcd = etcdGateway({ ...this.ports, node: () => this.node, crypto: nodeCrypto, logger: silentLogger })
    this.atEnd(() => etcd.close())
    const { node } = await this.cluster.open(true, {
      dataDir: join(this.directory, 'n1'),
      ...this.memberOptions,
      http: (request, response) => etcd.request(request, response),
      http2: (socket) => etcd.connection(socket),
    })
    this.node = node
    await addNamespace({ client: node }, 'default')
    await allowCalls(node.auth, role, 'default')
    await node.auth.roleGrantPermission(role, { access: 'readwrite', key: 'key', rangeEnd: 'kez' })
    return this
  }

  /** Starts all that has an identity of its own. */
  async startServices() {
    const { cluster, node, ports } = this
    await this.startApps()
    await this.startWebsite()
    const identity = await this.trust.identity(node, { service: 'nitro/gateway' })
    const client = await this.connect({ identity })
    const dashboard = { listen: '127.0.0.1:0', folder: '.', encryption: identity.encryption }
    this.gateway = await cluster.gateway({ ...ports, client, host: 'm1', dashboard })
    const editors = clientOfEditors({ client, identity, endpoints: [node.address] })
    const options = { logger: silentLogger, listen: '127.0.0.1:0', hasIdentity: true, startThread }
    const yjs = (this.yjs = await startYjsGateway({ ...ports, ...options, client, cluster: editors }))
    this.atEnd(() => editors.close())
    this.atEnd(() => yjs.close(1))
  }

  private async startApps() {
    const { lines, node, time } = this
    async function* follow(signal: AbortSignal) {
      const later = on(lines, 'line', { signal })
      yield 'first'
      for await (const [line] of later) yield line
    }
    async function* readLogs(question, signal: AbortSignal) {
      if (!question.follow) return
      for await (const text of follow(signal)) yield* [[{ at: time.wallMs(), instance: 1, stream: 'out', text }], []]
    }
    this.app = await this.appOf('default', 'news')
    await this.app.handle({ latest: () => 'ok', follow: (_, { signal }) => follow(signal) }).start()
    const runner = await this.appOf('nitro', 'runner')
    const parts = { auth: node.auth, monotonicMs: time.monotonicMs, host: { stats: () => [] }, machine: { readLogs } }
    await runner.handle(service('runner', queryEndpoints), queryHandlers(parts)).start()
    await node.store.put(`${hostsPrefix}m1`, bytesOf({ memoryMb: 1, labels: {}, node: '', address: runner.address }))
  }

  private async appOf(namespace: string, name: string) {
    const identity = await this.trust.identity(this.node, { service: `${namespace}/${name}` })
    const cluster = await this.connect({ identity })
    const app = createApp({ name, namespace, cluster, ports: this.ports, logger: silentLogger, drainMs: 0 })
    this.atEnd(() => app.close())
    return app
  }

  private async startWebsite() {
    const { cluster, lines } = this
    const { server, address } = await cluster.program(({ url }, response) => {
      if (url !== '/follow') return void response.end('ok')
      response.write('first')
      lines.on('line', (line) => response.write(line))
    })
    new WebSocketServer({ server }).on('connection', (socket) => socket.on('error', () => undefined))
    await cluster.want(inDefault('site'), 'port')
    await cluster.report(inDefault('site'), 1, 'm1', { address })
  }

  async connect(options: Partial<ConnectOptions>) {
    const client = await connect({ endpoints: [this.node.address], ports: this.ports, ...options })
    this.atEnd(() => client.close())
    return client
  }

  /** A key that `role` may read and write, and that nothing else uses. */
  newKey() {
    return `key-${++this.count}-`
  }

  atEnd(end: () => unknown) {
    this.endings.unshift(end)
  }

  async close() {
    for (const end of this.endings.splice(0)) await this.time.until(Promise.resolve(end()))
    await this.time.until(this.cluster.close())
    await this.issuer.stop()
    await rm(this.directory, { recursive: true })
  }
}
