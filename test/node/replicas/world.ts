/** Identical replicas on a memory network under virtual time, with a name that resolves to the running ones. */
import { onTestFinished } from 'vitest'
import { silentLogger } from '../../../base/index.ts'
import { openNode } from '../../../src/node/index.ts'
import type { Node, NodeOptions } from '../../../src/node/index.ts'
import { MemoryKvFactory } from '../../../src/disk/index.ts'
import { simulatedCertificates } from '../../../src/testing/ports/certificates.ts'
import { simulatedKeys } from '../../../src/testing/ports/keys.ts'
import { simulatedSharing } from '../../../src/testing/ports/secret-sharing.ts'
import { simulatedSecrets } from '../../../src/testing/ports/secrets.ts'
import { SeededRandom } from '../../../src/testing/runtime/random.ts'
import { World } from '../world.ts'

export const joinSecret = 'a secret of more than thirty-two characters'

const startMs = 1.8e12
/** A day after the start of a world. */
export const foundUntil = new Date(startMs + 86_400_000)

export class Replicas extends World {
  /** The running replicas by host. */
  readonly nodes = new Map<string, Node>()
  /** Every log line above the level debug, as `host message fields`. */
  readonly lines: string[] = []
  /** The answer of DNS to the replica on a host. */
  dns = (_asker: string): readonly string[] => [...this.nodes.keys()]
  readonly clock = { monotonicMs: () => this.time.monotonicMs(), wallMs: () => startMs + this.time.wallMs() }
  private readonly entropy = new SeededRandom(1)

  constructor(options: NodeOptions = {}) {
    super()
    const found = options.discover === undefined ? { discover: 'dns:peers:1', bootstrapExpect: 3 } : {}
    this.usual = { joinSecret, tickMs: 200, electionTimeoutMs: 1_000, ...found, ...options }
    onTestFinished(async () => {
      await this.kill(...this.nodes.keys())
      this.stop()
    })
  }

  /** Starts a replica at `host:1`, on the disk of that host unless another is named. */
  async start(host: string, options: NodeOptions = {}, disk = host): Promise<Node> {
    const files = this.disk(disk)
    const log = (fields: object, message: string) =>
      void this.lines.push(`${host} ${message} ${JSON.stringify(fields)}`)
    const given = { ...this.usual, ...options }
    const node = await openNode({
      name: host,
      dataDir: 'data',
      listen: `${host}:1`,
      sizes: { logSegmentBytes: 64 << 10 },
      logger: { ...silentLogger, info: log, warn: log, error: log },
      foundUntil: given.discover === undefined ? undefined : foundUntil,
      ...given,
      ports: {
        ...this.code,
        clock: this.clock,
        scheduler: this.time,
        random: this.entropy,
        files,
        kv: new MemoryKvFactory(files),
        transport: this.network.transport(host),
        resolve: async () => this.dns(host),
        secrets: simulatedSecrets,
        keys: simulatedKeys,
        certificates: simulatedCertificates(this.entropy),
        sharing: async () => simulatedSharing(),
        ...options.ports,
      },
    })
    this.nodes.set(host, node)
    return node
  }

  /** Starts replicas, and waits until they are ready. */
  async run(...hosts: string[]): Promise<Node[]> {
    const nodes = await Promise.all(hosts.map((host) => this.start(host)))
    await this.ready(...hosts)
    return nodes
  }

  async ready(...hosts: string[]): Promise<void> {
    await Promise.all(hosts.map((host) => this.at(host).ready({ timeoutMs: 60_000 })))
  }

  at(host: string): Node {
    return this.nodes.get(host) as Node
  }

  /** Stops replicas without any handover. */
  async kill(...hosts: string[]): Promise<void> {
    await Promise.all(hosts.map((host) => this.at(host).close({ transfer: false })))
    for (const host of hosts) this.nodes.delete(host)
  }

  /** Kills replicas, and gives their hosts empty disks. */
  async wipe(...hosts: string[]): Promise<void> {
    await this.kill(...hosts)
    for (const host of hosts) this.disks.delete(host)
  }
}
