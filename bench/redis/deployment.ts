/**
 * The processes of one system: three replicas of the application, and Redis's servers if it has any. They are suspended
 * between their turns, so that each system pays for its own background work.
 */
import { randomBytes } from 'node:crypto'
import { mkdtemp } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { cpuTime, deviceWrittenBytes } from '../cluster/proc.ts'
import { freePorts } from '../cluster/process.ts'
import { WorkerProcess } from '../harness/worker-process.ts'
import { replicaCount } from './messages.ts'
import type { Backend, RelayReply, Reply, Request } from './messages.ts'
import { startRedis } from './server.ts'
import type { AppendFsync, RedisServer } from './server.ts'

export type Replica = WorkerProcess<Request, Reply>

export type System = { readonly title: string } & (
  | { readonly kind: 'node'; readonly root: string }
  | { readonly kind: 'redis'; readonly appendfsync: AppendFsync; readonly replicas: number }
)

export interface Usage {
  readonly cpuUs: number
  /** What the disk has written, for whichever process. */
  readonly diskBytes: number
}

const program = fileURLToPath(new URL('replica.js', import.meta.url))
const relayProgram = fileURLToPath(new URL('relay.js', import.meta.url))

export class Deployment {
  readonly system: System
  readonly delayMs: number
  readonly replicas: readonly Replica[] = Array.from({ length: replicaCount }, () => new WorkerProcess(program, []))
  private readonly directory: string
  private readonly servers: RedisServer[] = []
  private readonly relays: WorkerProcess<never, RelayReply>[] = []

  /** `delayMs` is added in each direction between members, between Redis's servers, and between the application and Redis. */
  constructor(system: System, directory: string, delayMs: number) {
    this.delayMs = delayMs
    this.system = system
    this.directory = directory
    // A suspended process would not notice that this one has ended.
    process.once('exit', this.kill)
  }

  async open(): Promise<void> {
    const backends = await this.startBackends()
    await Promise.all(
      this.replicas.map((one, at) => one.ask({ kind: 'open', backend: backends[at] as Backend }, 'open')),
    )
    this.signal('SIGSTOP')
  }

  async turn<T>(work: () => Promise<T>): Promise<T> {
    this.signal('SIGCONT')
    const result = await work()
    this.signal('SIGSTOP')
    return result
  }

  usage(): Usage {
    const seconds = this.pids.reduce((sum, pid) => sum + cpuTime(pid).total, 0)
    return { cpuUs: 1e6 * seconds, diskBytes: deviceWrittenBytes(this.directory) }
  }

  async close(): Promise<void> {
    process.off('exit', this.kill)
    this.kill()
    await Promise.all([
      ...[...this.replicas, ...this.relays].map(({ ended }) => ended),
      ...this.servers.map(({ server }) => server.stop()),
    ])
  }

  /** Returns one backend for each replica. */
  private async startBackends(): Promise<Backend[]> {
    const { system, directory } = this
    if (system.kind === 'node') {
      const ports = await freePorts(replicaCount)
      const discover = (await this.routesTo(ports)).map((port) => `127.0.0.1:${port}`)
      const [joinSecret, folder] = [randomBytes(32).toString('hex'), await mkdtemp(join(directory, 'nitrostate-'))]
      return ports.map((port, at) => {
        const own = { dataDir: join(folder, String(at)), listen: `127.0.0.1:${port}`, advertise: discover[at] }
        return { kind: 'node', root: system.root, options: { discover, joinSecret, ...own } }
      })
    }
    const primary = await startRedis(directory, system.appendfsync)
    this.servers.push(primary)
    const [port = 0] = await this.routesTo([primary.port])
    for (let at = 0; at < system.replicas; at++)
      this.servers.push(await startRedis(directory, system.appendfsync, port))
    return this.replicas.map(() => ({ kind: 'redis', port, waits: system.replicas > 0 }))
  }

  /** Returns the ports by which others reach these. */
  private async routesTo(ports: readonly number[]): Promise<readonly number[]> {
    if (this.delayMs === 0) return ports
    const relay = new WorkerProcess<never, RelayReply>(relayProgram, [this.delayMs, ...ports].map(String))
    this.relays.push(relay)
    return (await relay.next('relaying')).ports
  }

  /** A relay stands for the network, so its processor time does not count. */
  private get pids(): number[] {
    return [...this.replicas, ...this.servers.map(({ server }) => server)].map(({ pid }) => pid)
  }

  private readonly kill = (): void => this.signal('SIGKILL')

  private signal(signal: NodeJS.Signals): void {
    for (const worker of [...this.replicas, ...this.relays]) worker.signal(signal)
    for (const { server } of this.servers) server.signal(signal)
  }
}
