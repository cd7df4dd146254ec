/**
 * Sets up a test cluster with TLS and authentication, using the commands that operators type: one machine founds it,
 * and the others join by invite. With `--consensus bft`, all found it together.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Client } from '../../../src/client/index.ts'
import { ownerOf } from '../../../src/index.ts'
import { Cluster, isBft, until } from '../harness/index.ts'
import type { Patch } from '../harness/index.ts'
import { Machine } from './machine.ts'

export const names: readonly string[] = ['n1', 'n2', 'n3']

export interface SecureClusterOptions {
  readonly directory: string
  /** Further arguments of every server. */
  readonly args?: readonly string[]
  /** Further environment variables of every server. */
  readonly environment?: Readonly<Record<string, string>>
  /** Addresses that members advertise in place of their listen addresses. */
  readonly advertised?: Readonly<Record<string, (cluster: Cluster) => Promise<string>>>
  /** With `--consensus bft`: further patches to the liar's build. */
  readonly lies?: readonly Patch[]
}

export class SecureCluster {
  readonly cluster: Cluster
  /** The machine of the first member, where its owner types. */
  readonly owner: Machine
  readonly directory: string
  /** The invite of the other members, as text. Empty on BFT. */
  invite = ''

  /** Starts three voters. */
  static async start({
    directory,
    args = [],
    environment = {},
    advertised = {},
    lies = [],
  }: SecureClusterOptions): Promise<SecureCluster> {
    const entering = async (): Promise<{ owner: Awaited<ReturnType<typeof ownerOf>> }> => ({
      owner: await ownerOf(cluster.at('n1').dataDir),
    })
    const [first = '', ...others] = names
    const cluster: Cluster = await Cluster.make({
      directory,
      ...(isBft() ? { founders: names, lies } : { founders: [first], others }),
      args: ['--tls', 'on', ...args],
      environment,
      entering,
    })
    const closed = new SecureCluster(cluster, directory)
    try {
      await (isBft() ? closed.foundTogether(advertised) : closed.begin(advertised))
      return closed
    } catch (error) {
      await cluster.close()
      throw error
    }
  }

  private constructor(cluster: Cluster, directory: string) {
    this.cluster = cluster
    this.directory = directory
    this.owner = new Machine(directory, 'owner')
  }

  private async begin(advertised: NonNullable<SecureClusterOptions['advertised']>): Promise<void> {
    const { cluster, owner } = this
    const [first = '', ...others] = names
    cluster.start(first, { entry: [] })
    await until('the first member makes invites', async () => {
      this.invite = await owner.invite(`invite --uses 2 ${this.asOwner}`)
      return true
    })
    const file = join(this.directory, 'invite')
    writeFileSync(file, this.invite, { mode: 0o600 })
    for (const name of others) {
      const address = await advertised[name]?.(cluster)
      cluster.start(name, {
        entry: ['--invite', `@${file}`, ...(address === undefined ? [] : ['--advertise', address])],
      })
    }
    await cluster.whole(names)
  }

  private async foundTogether(advertised: NonNullable<SecureClusterOptions['advertised']>): Promise<void> {
    const { cluster } = this
    const addresses = new Map<string, string>()
    for (const name of cluster.founders)
      addresses.set(name, (await advertised[name]?.(cluster)) ?? cluster.at(name).address)
    const peers = [...addresses].map((pair) => pair.join('=')).join(',')
    // The liar goes first, or it would start with the usual list.
    for (const [name, address] of [...addresses].toReversed())
      cluster.start(name, { entry: ['--peers', peers, '--advertise', address] })
    await cluster.whole(names)
    await until('the cluster has users', () => this.owner.ok(`user get root ${this.asOwner}`))
  }

  /** The option by which a command acts for the owner. */
  get asOwner(): string {
    return `--data-dir ${this.cluster.at('n1').dataDir}`
  }

  /** Makes a role that may do everything below a prefix. */
  async role(role: string, prefix: string): Promise<void> {
    await this.owner.ok(`role add ${role} ${this.asOwner}`)
    await this.owner.ok(`role grant-permission ${role} readwrite ${prefix} --prefix ${this.asOwner}`)
  }

  /** An invited person, logged in on a laptop. */
  async laptop(user: string, role: string): Promise<Machine> {
    const laptop = new Machine(this.directory, user)
    await laptop.ok(`login ${await this.owner.invite(`invite --user ${user} --role ${role} ${this.asOwner}`)}`)
    return laptop
  }

  /** A client with the rights of the owner. */
  root(): Promise<Client> {
    return this.cluster.client()
  }
}
