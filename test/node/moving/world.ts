/** Members under virtual time whose disks can be started, or copied, on any host. */
import { silentLogger } from '../../../base/index.ts'
import type { Logger } from '../../../base/index.ts'
import type { NodeOptions } from '../../../src/node/index.ts'
import { MemoryFiles } from '../../../src/disk/index.ts'
import { BftWorld } from '../trust/bft-world.ts'
import type { Member } from '../trust/bft-world.ts'

/** Hosts by the names of members. Every member listens on port 1. */
export type Hosts = Readonly<Record<string, string>>

export const peersAt = (hosts: Hosts): Record<string, string> =>
  Object.fromEntries(Object.entries(hosts).map(([name, host]) => [name, `${host}:1`]))

export class MovingWorld extends BftWorld {
  override usual: NodeOptions = { consensus: 'raft' }
  /** The running members, by host. */
  readonly at = new Map<string, Member>()
  /** The warnings of the last process on each host, with their reasons. */
  readonly warnings = new Map<string, string[]>()
  private readonly own = new Map<string, MemoryFiles>()

  /** Starts a member on a host, on its own disk unless another one is given. */
  async start(name: string, host: string, options: NodeOptions = {}, disk?: MemoryFiles): Promise<Member> {
    this.disks.set(host, disk ?? this.diskOf(name))
    const lines: string[] = []
    this.warnings.set(host, lines)
    const logger: Logger = {
      ...silentLogger,
      warn: ({ reason = '' }, message) => void lines.push(`${message} ${String(reason)}`.trim()),
      child: () => logger,
    }
    const node = await this.open(host, { name, logger, ...options })
    this.at.set(host, node)
    return node
  }

  /** Starts the named members, by default all, with `hosts` as their `peers`. */
  async startAll(hosts: Hosts, names = Object.keys(hosts)): Promise<Member[]> {
    const nodes: Member[] = []
    for (const name of names) nodes.push(await this.start(name, hosts[name] as string, { peers: peersAt(hosts) }))
    return nodes
  }

  /** As {@link startAll}, and waits until they serve. */
  async serve(hosts: Hosts, names?: string[]): Promise<Member[]> {
    const nodes = await this.startAll(hosts, names)
    await Promise.all(nodes.map((node) => node.ready({ timeoutMs: 20_000 })))
    return nodes
  }

  /** Stops the members on these hosts, by default all. */
  async halt(hosts = [...this.at.keys()]): Promise<void> {
    await Promise.all(hosts.map((host) => (this.at.get(host) as Member).close({ transfer: false })))
    for (const host of hosts) this.at.delete(host)
  }

  diskOf(name: string): MemoryFiles {
    if (!this.own.has(name)) this.own.set(name, new MemoryFiles())
    return this.own.get(name) as MemoryFiles
  }

  wipe(name: string): void {
    this.own.delete(name)
  }

  /** The member table on a host, as `a=x b=y`, with `!` after each member that is not connected. */
  async table(host: string): Promise<string> {
    const members = await (this.at.get(host) as Member).admin.members()
    return members.map((one) => `${one.name}=${one.address.slice(0, -2)}${one.connected ? '' : '!'}`).join(' ')
  }

  /** Waits until these hosts, by default all, have this table. */
  async expectTable(table: string, hosts = [...this.at.keys()]): Promise<void> {
    let tables: string[] = []
    for (let waitedMs = 0; waitedMs < 15_000; waitedMs += 250) {
      tables = await Promise.all(hosts.map((host) => this.table(host)))
      if (tables.every((one) => one === table)) return
      await this.pass(250)
    }
    throw new Error(`the tables are not ${table}, but ${tables.join(', ')}`)
  }
}
