/** A BFT cluster with TLS, of three honest members and one that lies, and the steps that its owner and its operator take. */
import { mkdirSync } from 'node:fs'
import { fromHex } from '../../../base/index.ts'
import { connect, ownerOf } from '../../../src/index.ts'
import type { Client, ConnectOptions } from '../../../src/index.ts'
import { Cluster, liar, until } from '../harness/index.ts'
import { hangTimeoutMs } from '../harness/wait.ts'
import { Machine } from '../trust/machine.ts'
import { Liar, lyingPatches } from './liar.ts'

export const honest: readonly string[] = ['n1', 'n2', 'n3']

export interface HostileClusterOptions {
  readonly directory: string
  /** Names of members that join later. */
  readonly others?: readonly string[]
  /** Further arguments of every server. */
  readonly args?: readonly string[]
}

export class HostileCluster {
  readonly cluster: Cluster
  readonly liar: Liar
  /** In hexadecimal. */
  readonly clusterId: string
  /** The machine of a user with the role root, who signs. */
  readonly admin: Machine
  private readonly directory: string
  private readonly clients: Client[] = []

  static async start({ directory, others = [], args = [] }: HostileClusterOptions): Promise<HostileCluster> {
    mkdirSync(directory, { recursive: true })
    const cluster: Cluster = await Cluster.make({
      directory,
      founders: honest,
      others,
      hasLiar: true,
      lies: await lyingPatches(directory),
      args: ['--tls', 'on', ...args],
      entering: async () => ({ owner: await ownerOf(cluster.at('n1').dataDir) }),
    })
    try {
      await cluster.startWhole(honest)
      const owner = await cluster.only('n1')
      await until('the cluster has users', () => owner.auth.userGet('root'))
      const { clusterId } = await owner.admin.status()
      const client = await until('the liar serves', () => cluster.only(liar))
      const started = new HostileCluster(directory, cluster, clusterId, await Liar.at(client, fromHex(clusterId)))
      await owner.auth.roleAdd('app')
      await owner.auth.roleGrantPermission('app', { access: 'readwrite', key: 'app/', rangeEnd: 'app0' })
      await started.admin.ok(['login', (await owner.trust.invite({ user: 'admin', role: 'root' })).invite])
      return started
    } catch (error) {
      await cluster.close()
      throw error
    }
  }

  private constructor(directory: string, cluster: Cluster, clusterId: string, lying: Liar) {
    this.directory = directory
    this.cluster = cluster
    this.clusterId = clusterId
    this.liar = lying
    this.admin = new Machine(directory, 'admin')
  }

  /** Lets the administrator invite a user, who may read and write below `app/`. */
  invite(user: string): Promise<string> {
    return this.admin.invite(`invite --user ${user} --role app --verify`)
  }

  /** Invites a user and logs it in. Resolves with its identity file. */
  async identity(user: string): Promise<string> {
    const laptop = new Machine(this.directory, user)
    await laptop.ok(['login', await this.invite(user)])
    return laptop.identityFile
  }

  /** A client that is given only the named members. It is closed with the cluster. */
  async connect(names: readonly string[], options: ConnectOptions): Promise<Client> {
    const endpoints = this.cluster.endpoints(names)
    const client = await connect({ endpoints, timeoutMs: hangTimeoutMs, connectTimeoutMs: hangTimeoutMs, ...options })
    this.clients.push(client)
    return client
  }

  /** Gives the operator's order. */
  requireSignatures(...more: string[]): Promise<string> {
    return this.admin.ok(['auth', 'require-signatures', '--operator-key', this.cluster.operatorKey, '--yes', ...more])
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.allSettled(this.clients.map((client) => client.close()))
    await this.cluster.close()
  }
}
