/** A cluster with small limits in virtual time, and processes that use it and then close or vanish. */
import { silentLogger } from '../../base/index.ts'
import type { Scheduler } from '../../base/index.ts'
import { connect } from '../../src/client/index.ts'
import type { Client, ConnectOptions } from '../../src/client/index.ts'
import { runFoldTask } from '../../src/documents/fold-task.ts'
import { inlineFolding } from '../../src/node/index.ts'
import type { Node } from '../../src/node/index.ts'
import { createApp } from '../../src/platform/service/index.ts'
import type { App } from '../../src/platform/service/index.ts'
import { World } from '../node/world.ts'

// Virtual time would run on while a client loads this.
await import('../../src/documents/index.ts')

export const limits = {
  leases: 8,
  leaseKeys: 20,
  sessionWindow: 4,
  syncQueue: 6,
  syncCells: 4,
  sessions: 8,
  historyRevisions: 64,
}
const streamSizes = { streams: 4, groups: 4, ids: 4, waitingKeys: 4, delayedEvents: 4 }

export interface Process {
  readonly client: Client | Node
  readonly app: App
}

export class SmallCluster {
  readonly world = new World(1_000)
  nodes: Node[] = []
  /** What new clients log in with. */
  login: Partial<ConnectOptions> = {}

  get node(): Node {
    return this.nodes[0]!
  }

  async start(): Promise<void> {
    const { world } = this
    world.folding = inlineFolding(world.time, () => runFoldTask)
    const sizes = { logSegmentBytes: 16 << 10, logRetainEntries: 4, valueFileBytes: 4_096, streamSizes }
    world.usual = {
      ...world.usual,
      limits,
      sizes,
      tickMs: 200,
      authTokenTtlMs: 10_000,
      initialSettings: { quotaKeys: 64, historyBytes: 4_096 },
    }
    this.nodes = await world.form('a', 'b', 'c')
    await world.pass(2_000)
  }

  /** The application in the process of a member. */
  embedded(): Process {
    const client = this.node
    return { client, app: createApp({ cluster: client, ports: this.world.clientPorts, logger: silentLogger }) }
  }

  async process(host: string, member: string) {
    const { time, network, clientPorts } = this.world
    let isAlive = true
    const scheduler: Scheduler = {
      after: (delayMs, run) => time.after(delayMs, () => isAlive && run()),
      endOfTurn: (run) => time.endOfTurn(() => isAlive && run()),
    }
    const ports = { ...clientPorts, scheduler, transport: network.transport(host) }
    const client = await connect({ ...this.login, endpoints: [`${member}:1`], followLeader: false, ports })
    const app = createApp({ cluster: client, ports, logger: silentLogger })
    return {
      client,
      app,
      close: () => app.close().then(() => client.close()),
      vanish() {
        isAlive = false
        network.killHost(host)
      },
    }
  }

  /** Lets all times to live pass, and compacts. */
  async settle(): Promise<void> {
    const { store } = this.node
    await this.world.pass(65_000)
    await store.put('last', '')
    await store.compact((await store.delete('last')).revision)
    await this.world.pass(5_000)
  }

  async stop(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.close({ transfer: false })))
    this.world.stop()
  }
}
