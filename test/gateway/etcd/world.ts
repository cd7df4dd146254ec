/** Test fixture: an in-memory node with its etcd gateway on an ephemeral port, for gRPC and JSON. */
import { silentLogger } from '../../../base/index.ts'
import type { NodePosition, NodeStatus } from '../../../src/api/index.ts'
import { etcdGateway } from '../../../src/platform/gateway/etcd/index.ts'
import type { EtcdGateway, EtcdNode } from '../../../src/platform/gateway/etcd/index.ts'
import { wsTransport } from '../../../net/node.ts'
import type { Listener } from '../../../net/index.ts'
import { openNode } from '../../../src/node/index.ts'
import type { Node, NodeOptions } from '../../../src/node/index.ts'
import { nodeCrypto } from '../../../src/disk/index.ts'
import { consensus } from '../../support/protocol.ts'
import { Caller } from './caller.ts'
import { PacedTime } from './paced-time.ts'

/** The idle time after which watchers get a progress notification, if they requested one. */
export const watchProgressMs = 5_000

/** The fixture of one test file, created by {@link openWorld}. */
export interface World {
  readonly time: PacedTime
  readonly node: Node
  readonly gateway: EtcdGateway
  /** `host:port` of the gateway. */
  readonly address: string
  readonly caller: Caller
  readonly etcdCompatible?: boolean
  /** While true, the node reports that it has no leader. */
  leaderless: boolean
  /** While true there is no node behind the gateway. */
  absent: boolean
  /** Overrides of the status that the node reports. */
  facts: Partial<NodeStatus>
  /** Posts JSON. */
  post(path: string, body: unknown): Promise<{ readonly status: number; readonly json: unknown }>
  close(): Promise<void>
}

/** Opens a node, a gateway and a connection. */
export async function openWorld(options: NodeOptions = {}, first: Partial<World> = {}): Promise<World> {
  const time = new PacedTime()
  const node = await openNode({ consensus, ...options, ports: { ...options.ports, clock: time, scheduler: time } })
  await time.until(node.ready())
  const state = { leaderless: false, absent: false, facts: {}, ...first }
  const position = (): NodePosition => (state.leaderless ? { ...node.position(), leaderId: 0 } : node.position())
  const { engine, auth, leases } = node
  const status = (): NodeStatus => ({ ...node.status(), ...state.facts })
  const act: EtcdNode['act'] = (actor, deed, work) => node.act(actor, deed, work)
  const seen: EtcdNode = { engine, auth, leases, as: (principal) => node.as(principal), status, position, act }
  const gateway = etcdGateway({
    node: () => (state.absent ? undefined : seen),
    clock: time,
    scheduler: time,
    crypto: nodeCrypto,
    logger: silentLogger,
    watchProgressMs,
    etcdCompatible: first.etcdCompatible,
  })
  const listener = await listen(gateway, time)
  const caller = new Caller(listener.address)
  return Object.assign(state, {
    time,
    node,
    gateway,
    caller,
    address: listener.address,
    post: async (path: string, body: unknown) => {
      const text = typeof body === 'string' ? body : JSON.stringify(body)
      const response = await fetch(`http://${listener.address}${path}`, { method: 'POST', body: text })
      const said = await response.text()
      return { status: response.status, json: said === '' ? undefined : (JSON.parse(said) as unknown) }
    },
    close: async () => {
      caller.close()
      gateway.close()
      const closed = Promise.all([listener.close(), node.close()])
      await time.until(closed)
    },
  })
}

function listen(gateway: EtcdGateway, time: PacedTime): Promise<Listener> {
  return wsTransport({
    scheduler: time,
    http: (request, response) => gateway.request(request, response),
    http2: (socket) => gateway.connection(socket),
    webSocket: gateway.webSocket,
  }).listen('127.0.0.1:0', () => {})
}

/** Text as bytes. */
export const bytes = (text: string): Buffer => Buffer.from(text)

/** The end of the range of keys that begin with this. */
export function prefixEndOf(prefix: string): Buffer {
  const end = Buffer.from(prefix)
  end[end.length - 1] = (end.at(-1) as number) + 1
  return end
}
