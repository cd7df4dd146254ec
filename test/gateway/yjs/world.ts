/**
 * Test fixture: Yjs gateways on a real node, with timers that the test fires, and editors that use the real
 * y-websocket.
 */
import { once } from 'node:events'
import { WebSocket } from 'ws'
import { WebsocketProvider, messageAuth } from 'y-websocket'
import * as Y from 'yjs'
import { ByteReader, silentLogger, systemClock } from '../../../base/index.ts'
import { clientOfEditors, startThread } from '../../../src/cli/gateway/yjs.ts'
import type { ClusterConnection } from '../../../src/cli/runner/connect.ts'
import type { Access } from '../../../src/api/index.ts'
import { startYjsGateway } from '../../../src/platform/gateway/yjs/index.ts'
import type { YjsGateway, YjsGatewayOptions } from '../../../src/platform/gateway/yjs/index.ts'
import { loadDocument } from '../../../src/platform/gateway/yjs/load.ts'
import type { Node, NodeOptions } from '../../../src/node/index.ts'
import { simulatedSecrets } from '../../../src/testing/ports/secrets.ts'
import { ManualTimers } from '../../net/schedulers.ts'
import { TrustWorld } from '../../node/trust/world.ts'

/** The shortest message of y-websocket. It asks for all cursors. */
const question = Uint8Array.of(3)

export class Page {
  readonly doc: Y.Doc
  readonly body: Y.Text
  readonly provider: WebsocketProvider
  readonly denials: string[] = []
  /** The code with which the gateway closes the first connection. */
  readonly closed: Promise<number | undefined>

  constructor({ address }: YjsGateway, name: string, token: string | undefined, doc = new Y.Doc()) {
    this.doc = doc
    this.body = doc.getText('body')
    this.provider = new WebsocketProvider(`ws://${address}`, name, this.doc, {
      WebSocketPolyfill: WebSocket as unknown as typeof globalThis.WebSocket,
      disableBc: true,
      shouldReconnect: () => false,
      protocols: token === undefined ? [] : ['Bearer', token],
    })
    this.provider.messageHandlers[messageAuth] = (_, { arr }) => void this.denials.push(new ByteReader(arr, 2).string())
    this.closed = new Promise((resolve) => this.provider.once('connection-close', (event) => resolve(event?.code)))
  }

  get text(): string {
    return this.body.toJSON()
  }

  type(letters: string): void {
    this.body.insert(this.body.length, letters)
  }
}

export class YjsWorld {
  node!: Node
  reached!: ClusterConnection
  private readonly trust = new TrustWorld()
  readonly scheduler = new ManualTimers()
  readonly endings: (() => unknown)[] = []

  async open(isEncrypted = false, options: NodeOptions = {}): Promise<void> {
    const { trust } = this
    // The tests need passwords only to get tokens, and scrypt is slow on purpose.
    const all = { ...options, ports: { secrets: simulatedSecrets, ...options.ports } }
    const node = (this.node = await (isEncrypted ? trust.node(all) : trust.bareNode(all)))
    const identity = isEncrypted ? await trust.identity(node, { service: 'nitro/gateway' }) : undefined
    this.reached = { client: await trust.client(node, identity), identity, endpoints: [node.address] }
  }

  async gateway(options: Partial<YjsGatewayOptions> = {}): Promise<YjsGateway> {
    const cluster = options.cluster ?? clientOfEditors(this.reached)
    this.endings.unshift(() => cluster.close())
    const gateway = await startYjsGateway({
      clock: systemClock,
      scheduler: this.scheduler,
      logger: silentLogger,
      listen: '127.0.0.1:0',
      hasIdentity: this.reached.identity !== undefined,
      client: this.reached.client,
      cluster,
      startThread,
      ...options,
    })
    this.endings.unshift(() => gateway.close(1))
    return gateway
  }

  /** Resolves when the page has synchronized the document, or was rejected. */
  async page(gateway: YjsGateway, name: string, token?: string, doc?: Y.Doc): Promise<Page> {
    const page = new Page(gateway, name, token, doc)
    this.endings.unshift(() => [page.provider, page.doc].forEach((one) => one.destroy()))
    await Promise.race([page.closed, new Promise((resolve) => page.provider.once('sync', resolve))])
    return page
  }

  /** Opens a raw socket, and resolves when the gateway has sent its first sync request. */
  async socket(url: string, options: WebSocket.ClientOptions = {}): Promise<WebSocket> {
    const socket = new WebSocket(url, options).on('error', () => undefined)
    this.endings.unshift(() => socket.terminate())
    socket.once('open', () => socket.send(question))
    await once(socket, 'message')
    return socket
  }

  /** A client for a gateway. The commands that `gate.holds` wait for `gate.closed`. */
  gatedCluster() {
    const gate = { closed: Promise.resolve(), holds: (_args: Uint8Array) => true, commands: 0 }
    const cluster = clientOfEditors(this.reached)
    const logIn = cluster.logIn.bind(cluster)
    cluster.logIn = (...args) => {
      const login = logIn(...args)
      const command = login.command.bind(login)
      login.command = async (...request) => {
        gate.commands++
        if (gate.holds(request[2])) await gate.closed
        return command(...request)
      }
      return login
    }
    return { cluster, gate }
  }

  /** Adds a user with one permission, and resolves with a token. */
  async user(name: string, access: Access, key = 'a'): Promise<string> {
    const { auth } = this.node
    await auth.userAdd(name, { password: 'secret' })
    await auth.roleAdd(name)
    await auth.userGrantRole(name, name)
    await auth.roleGrantPermission(name, { access, key })
    return (await auth.authenticate(name, 'secret')).token
  }

  async limitDocuments(documentBytes: number): Promise<void> {
    await this.node.admin.configure({ documentBytes })
  }

  tick(): void {
    this.scheduler.fire(5_000)
  }

  async until(holds: () => Promise<boolean> | boolean): Promise<void> {
    while (!(await holds())) {
      await this.node.store.get('any')
      await new Promise<void>((resolve) => this.scheduler.endOfTurn(resolve))
    }
  }

  async logged(name: string): Promise<string> {
    return loadDocument(await (await this.node.store.updates(name)).read())
      .doc.getText('body')
      .toJSON()
  }

  async close(): Promise<void> {
    for (const end of this.endings.splice(0)) await end()
    await this.trust.close()
  }
}
