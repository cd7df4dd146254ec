/** Three replicas of the shop, or of another program with its settings, as processes, which are deployed and killed as a platform would do it. */
import { randomBytes } from 'node:crypto'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { type Client, connect, ownerOf } from '../../../src/index.ts'
import { TestProcess, expect, freePorts, root, until } from '../harness/index.ts'
import type { Network } from '../partitions/network.ts'

type Settings = Readonly<Record<string, string>>

/** The hosts that a `Network` needs for the replicas. */
export const replicaHosts = ['r0', 'r1', 'r2']

/** One process of a replica. It gets requests while `isServing`. */
export interface Instance {
  readonly process: TestProcess
  readonly port: number
  isServing: boolean
}

export class Deployment {
  private readonly instances: Instance[] = []
  private readonly processes: TestProcess[] = []
  private readonly replicas: Settings[]
  private readonly program: string
  private readonly network: Network | undefined

  private constructor(replicas: Settings[], program: string, network: Network | undefined) {
    this.network = network
    this.program = program
    this.replicas = replicas
  }

  /** Without a `network`, the replicas listen on loopback. */
  static async start(
    directory: string,
    settings: Settings,
    program = 'examples/shop/replica.ts',
    network?: Network,
  ): Promise<Deployment> {
    const hosts = replicaHosts.map((name) => network?.addresses[name] ?? '127.0.0.1')
    const peers = (await freePorts(3)).map((port, at) => `${hosts[at]}:${port}`)
    const secrets = { JOIN_SECRET: randomBytes(32).toString('hex'), COOKIE_SECRET: randomBytes(32).toString('hex') }
    const common = { ...secrets, DISCOVER: peers.join(','), PROXIES: '1', ...settings }
    const replicas = (await freePorts(3)).map((port, at) => {
      return {
        ...common,
        HOST: hosts[at],
        PORT: String(port),
        PEER_LISTEN: peers[at],
        DATA_DIR: join(directory, `r${at}`),
      }
    })
    const deployment = new Deployment(replicas, program, network)
    await Promise.all(replicas.map((_, at) => deployment.startReplica(at)))
    return deployment
  }

  get dataDirs(): string[] {
    return this.replicas.map(({ DATA_DIR }) => DATA_DIR)
  }

  get serving(): Instance[] {
    return this.instances.filter(({ isServing }) => isServing)
  }

  /** The lines that all processes have logged, also those that have ended. */
  get log(): string[] {
    return this.processes.flatMap(({ err }) => err.split('\n').slice(0, -1))
  }

  async startReplica(at: number): Promise<void> {
    const settings = this.replicas[at]
    const [command, ...words] = [...(this.network?.wrapper(replicaHosts[at]) ?? []), process.execPath]
    const child = new TestProcess(command, [...words, this.program], {
      cwd: root,
      environment: { ...process.env, ...settings },
      logPath: `${settings['DATA_DIR']}.log`,
    })
    this.processes.push(child)
    const port = Number(settings['PORT'])
    const probe = `http://${settings['HOST']}:${port}/readyz`
    const isOver = async () => !child.running || (await fetch(probe, { method: 'HEAD' })).ok
    await until(`replica ${at} is ready`, isOver, { timeoutMs: 120_000, why: () => child.tail() })
    expect(child.running, () => `replica ${at} has ended:\n${child.tail(30)}`)
    this.instances[at] = { process: child, port, isServing: true }
  }

  /** Restarts each replica as soon as the one before it is ready. Requests that are under way are not waited for. */
  async roll(): Promise<void> {
    for (const at of this.instances.keys()) {
      await this.stopReplica(at)
      await this.startReplica(at)
    }
  }

  /** Adds a replica that is not listed, and so joins as a learner. */
  async scaleUp(): Promise<void> {
    const [port, peer] = await freePorts(2)
    const [first] = this.replicas
    const at = this.replicas.length
    const DATA_DIR = join(first['DATA_DIR'], `../r${at}`)
    this.replicas.push({ ...first, PORT: String(port), PEER_LISTEN: `127.0.0.1:${peer}`, DATA_DIR })
    await this.startReplica(at)
  }

  async scaleDown(): Promise<void> {
    await this.stopReplica(this.replicas.length - 1)
    this.replicas.pop()
    this.instances.pop()
  }

  async stopReplica(at: number): Promise<void> {
    const instance = this.instances[at]
    instance.isServing = false
    instance.process.signal('SIGTERM')
    const { code } = await instance.process.end()
    expect(code === 0, () => `replica ${at} has ended with ${code}:\n${instance.process.tail()}`)
  }

  /** Kills all replicas, and deletes their directories. */
  async loseAll(): Promise<void> {
    for (const instance of this.instances) instance.isServing = false
    await Promise.all(this.instances.map((instance) => instance.process.kill()))
    for (const { DATA_DIR } of this.replicas) rmSync(DATA_DIR, { recursive: true })
  }

  /** Returns the number of the replica that led. */
  async killLeader(): Promise<number> {
    const leader = await until('a replica leads', async () => {
      for (const at of this.replicas.keys()) {
        await using client = await this.connect(at)
        if ((await client.admin.status()).role === 'leader') return at
      }
      return undefined
    })
    this.instances[leader].isServing = false
    await this.instances[leader].process.kill()
    return leader
  }

  /** Connects to one replica's node as the owner of the cluster. */
  async connect(at = 0): Promise<Client> {
    const { PEER_LISTEN, DATA_DIR } = this.replicas[at]
    return connect({ endpoints: [PEER_LISTEN], owner: await ownerOf(DATA_DIR), followLeader: false })
  }

  async valuesOf<T>(prefix: string): Promise<Map<string, T>> {
    await using client = await this.connect()
    const values = new Map<string, T>()
    for await (const { id, value } of client.store.collection<T>(prefix).list()) values.set(id, value)
    return values
  }

  expectNoErrors(): void {
    const errors = this.log.filter((line) => /^\{"level":[56]0|^\w*Error\b/.test(line))
    expect(errors.length === 0, `${errors.length} errors, the first:\n${errors.slice(0, 3).join('\n')}`)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.processes.map((child) => child.kill()))
  }
}
