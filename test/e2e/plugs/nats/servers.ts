/** Runs real NATS servers on loopback, alone or as a cluster. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { connect } from '@nats-io/transport-node'
import { freePorts, until } from '../../harness/index.ts'
import { background } from '../../kubernetes/programs.ts'

export const natsVersion = () => /v(\d\S+)/.exec(execFileSync('nats-server', ['-v'], { encoding: 'utf8' }))[1]

export class NatsServers {
  readonly hosts: readonly string[]
  private readonly directory: string
  private readonly ports: readonly number[]
  private readonly running = new Map<number, ReturnType<typeof background>>()
  private starts = 0

  private constructor(directory: string, ports: readonly number[]) {
    this.directory = directory
    this.ports = ports
    this.hosts = ports.slice(0, ports.length / 2).map((port) => `127.0.0.1:${port}`)
  }

  /** `config` is added to each server's file, and `jetStream` to that block of it. False turns JetStream off. */
  static async start(directory: string, count: number, config = '', jetStream?: string | false) {
    mkdirSync(directory)
    const servers = new NatsServers(directory, await freePorts(2 * count))
    servers.configure(config, jetStream)
    await servers.start()
    return servers
  }

  /**
   * Starts three servers that all belong to JetStream. When they first start together, NATS 2.10 sometimes forms its
   * metadata group of two, and then refuses every stream with three replicas. Such a cluster is made anew.
   */
  static async startCluster(directory: string, config?: string, jetStream?: string) {
    for (let attempt = 1; ; attempt++) {
      const servers = await NatsServers.start(directory, 3, config, jetStream)
      const create = async () =>
        assert.equal(
          (await servers.api('STREAM.CREATE.probe', { name: 'probe', num_replicas: 3, max_bytes: 1024 })).error,
          undefined,
        )
      try {
        await until('a stream gets three replicas', () => create().then(() => true), {
          timeoutMs: 30_000,
          everyMs: 250,
        })
        return servers
      } catch (error) {
        await servers.kill()
        if (attempt === 5) throw error
        rmSync(directory, { recursive: true })
      }
    }
  }

  get address() {
    return `nats://${this.hosts.join()}`
  }

  configure(config: string, jetStream: string | false = 'max_file_store: 8GB') {
    const routes = this.ports.slice(this.hosts.length).map((port) => `127.0.0.1:${port}`)
    for (const [at, host] of this.hosts.entries()) {
      const cluster = `cluster { name: test, listen: "${routes[at]}", routes: ${JSON.stringify(routes.map((one) => `nats://${one}`))} }`
      const lines = [
        `server_name: s${at}`,
        `listen: "${host}"`,
        jetStream ? `jetstream { store_dir: "${join(this.directory, `s${at}`)}", ${jetStream} }` : '',
        routes.length > 1 ? cluster : '',
        config,
      ]
      writeFileSync(join(this.directory, `s${at}.conf`), lines.join('\n'))
    }
  }

  /** Starts the servers that don't run. */
  async start() {
    const stopped = [...this.hosts.keys()].filter((at) => !this.running.has(at))
    await Promise.all(
      stopped.map(async (at) => {
        const log = join(this.directory, `s${at}-${++this.starts}.log`)
        const server = background('nats-server', ['-c', join(this.directory, `s${at}.conf`)], log)
        this.running.set(at, server)
        await until('NATS is ready', () => readFileSync(log, 'utf8').includes('Server is ready'), { why: server.tail })
      }),
    )
  }

  async kill(which: readonly number[] = [...this.running.keys()]) {
    await Promise.all(which.map((at) => this.running.get(at).kill()))
    for (const at of which) this.running.delete(at)
  }

  [Symbol.asyncDispose]() {
    return this.kill()
  }

  signal(at: number, name: NodeJS.Signals) {
    this.running.get(at).signal(name)
  }

  /** Sends one request to JetStream's API, as another program would. */
  async api(subject: string, body?: object) {
    const client = await connect({ servers: [...this.running.keys()].map((at) => this.hosts[at]) })
    try {
      return (await client.request(`$JS.API.${subject}`, JSON.stringify(body) ?? '', { timeout: 5_000 })).json<
        Record<string, never>
      >()
    } finally {
      await client.close()
    }
  }

  /** Waits until a stream has a leader and current replicas, and returns the leader's number. */
  async leaderOf(stream: string) {
    const look = async () => {
      const { leader, replicas } = (await this.api(`STREAM.INFO.${stream}`)).cluster
      return replicas.every(({ current }) => current) && leader
    }
    return Number(
      (await until(`${stream} has a leader and current replicas`, look, { timeoutMs: 180_000, everyMs: 500 })).slice(1),
    )
  }
}
