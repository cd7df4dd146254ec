/** A cluster of servers that a release has founded and written to, for the checks that start this build on its directories. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Client } from '../../../src/client/index.ts'
import { ownerOf } from '../../../src/index.ts'
import { Cluster, ExpectedState, until, writeCounterProgram } from '../../e2e/harness/index.ts'
import { load } from '../builds.ts'
import type { Build, Builds, Protocol } from '../builds.ts'

export interface Founding {
  readonly consensus: Protocol
  /** TLS, which also enables authentication. */
  readonly isEncrypted?: boolean
  /** Further arguments of the founders. */
  readonly args?: readonly string[]
}

const timeoutMs = 60_000
const counterFile = './counter.mjs'
const programs = `
import { writeSync } from 'node:fs'
import counter from ${JSON.stringify(counterFile)}

function spin() {
  writeSync(2, 'spinning\\n')
  for (;;);
}
export default [...counter, { name: 'pages', version: 1, methods: { spin } }]
`

export class ReleasedCluster {
  readonly servers: Cluster
  readonly names: readonly string[]
  private readonly founding: Founding
  readonly promises = new ExpectedState()
  private readonly clients: Client[] = []

  /** Founds the cluster, writes to it, runs `work`, and ends all servers. */
  static async with<T>(
    { released }: Builds,
    directory: string,
    founding: Founding,
    work: (cluster: ReleasedCluster) => Promise<T>,
  ): Promise<T> {
    const { consensus, isEncrypted = false } = founding
    const [module, secret] = [join(directory, 'programs.mjs'), join(directory, 'founding-secret')]
    mkdirSync(directory, { recursive: true })
    writeCounterProgram(join(directory, counterFile))
    writeFileSync(module, programs)
    writeFileSync(secret, '0123456789abcdef'.repeat(4), { mode: 0o600 })
    const servers = await Cluster.make({
      directory,
      founders: consensus === 'bft' ? ['n1', 'n2', 'n3', 'n4'] : ['n1', 'n2', 'n3'],
      args: [
        ...['--programs', module],
        ...(consensus === 'bft' ? ['--consensus', 'bft'] : []),
        ...(isEncrypted ? ['--tls', 'on', '--founding-secret', secret] : []),
      ],
      entering: async () => (isEncrypted ? { owner: await ownerOf(join(directory, 'n1')) } : {}),
    })
    const cluster = new ReleasedCluster(servers, founding)
    try {
      await cluster.start(released, cluster.names, ...(founding.args ?? []))
      const client = await cluster.clientOf(released, 'n1')
      await until('the programs are on', async () => (await client.admin.status()).active.includes('counter 1'))
      await cluster.write(released, 'n1')
      return await work(cluster)
    } finally {
      await cluster.kill(servers.running)
      await servers.close()
    }
  }

  private constructor(servers: Cluster, founding: Founding) {
    this.servers = servers
    this.names = servers.founders
    this.founding = founding
  }

  /** Starts these members with further arguments, and does not wait. */
  launch({ main }: Build, names: readonly string[], ...args: string[]): void {
    for (const name of names) this.servers.start(name, { main, entry: ['--peers', this.servers.peers, ...args] })
  }

  /** Starts these members, and waits until they are ready. */
  async start(build: Build, names: readonly string[], ...args: string[]): Promise<void> {
    this.launch(build, names, ...args)
    await this.ready(names)
  }

  async ready(names: readonly string[]): Promise<void> {
    for (const name of names) await this.servers.server(name).wrote(/"msg":"ready"/)
  }

  /** Kills these members at once, and closes the clients. */
  async kill(names: readonly string[]): Promise<void> {
    await Promise.all(names.map((name) => this.servers.server(name).kill()))
    // A client that closes may wait for its member.
    void Promise.allSettled(this.clients.splice(0).map((client) => client.close()))
  }

  /** A client of this build or of the release, which talks to one member. A client of this build need not work with an old release. */
  async clientOf(build: Build, name: string): Promise<Client> {
    const library = await load(build)
    const { address, dataDir } = this.servers.at(name)
    const login = this.founding.isEncrypted === true ? { owner: await library.ownerOf(dataDir) } : {}
    const options = { endpoints: [address], followLeader: false, timeoutMs, connectTimeoutMs: timeoutMs, ...login }
    const client: Client = await library.connect(options)
    this.clients.push(client)
    return client
  }

  /** Puts keys and calls a method through one member. */
  async write(build: Build, name: string): Promise<void> {
    const client = await this.clientOf(build, name)
    for (let round = 0; round < 10; round++) {
      await this.promises.put(client, `key/${this.promises.written.size}`, `through ${name}`)
      await this.promises.count(client, 'count')
    }
  }

  /** Fails unless each of these members has every acknowledged write once. */
  async expectAllWrites(build: Build, names: readonly string[]): Promise<void> {
    for (const name of names) {
      const { entries } = await (await this.clientOf(build, name)).store.range({ start: 'a', end: 'z' })
      this.promises.verify(name, new Map(entries.map((entry) => [entry.keyText(), entry.text()])))
    }
  }
}
