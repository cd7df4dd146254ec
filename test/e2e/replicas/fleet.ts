/** Stands in for an orchestrator: gives replicas their addresses and directories, and keeps their DNS records. */
import { randomBytes } from 'node:crypto'
import { mkdirSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { MemberInfo } from '../../../src/api/index.ts'
import { type Report, expect, freePorts, until } from '../harness/index.ts'
import type { Network } from '../partitions/network.ts'
import { type Kind, type Options, Replica } from './replica.ts'

export type Case = (report: Report, fleet: Fleet, isShort: boolean) => Promise<void>

/** A cluster in which all running replicas are members, and three of them vote. */
export interface Settled {
  readonly clusterId: string
  readonly leader: Replica
  /** The two other voters. */
  readonly followers: readonly Replica[]
  readonly learners: readonly Replica[]
  readonly members: readonly MemberInfo[]
}

/** The unused hosts of a real network, for replicas that do not share this process's loopback addresses. */
interface Hosts {
  readonly network: Network
  readonly hosts: string[]
}

export class Fleet {
  /** The replicas that have a DNS record. */
  replicas: Replica[] = []
  readonly options: Options
  readonly directory: string
  readonly port: number
  readonly name: string
  readonly secret = randomBytes(16).toString('hex')
  private readonly kind: Kind
  private readonly all: Replica[] = []
  private lastHost = 1
  private readonly real: Hosts | undefined

  static async make(directory: string, kind: Kind, real?: Hosts): Promise<Fleet> {
    mkdirSync(directory)
    const [port] = await freePorts(1)
    return new Fleet(directory, kind, port, real)
  }

  private constructor(directory: string, kind: Kind, port: number, real: Hosts | undefined) {
    this.real = real
    this.directory = directory
    this.kind = kind
    this.port = port
    this.name = `peers-${port}.test`
    const foundUntil = new Date(Date.now() + 86_400_000).toISOString()
    this.options = { discover: `dns:${this.name}:${port}`, joinSecret: this.secret, bootstrapExpect: 3, foundUntil }
  }

  nextHost(): string {
    return this.real?.hosts.shift() ?? `127.0.0.${++this.lastHost}`
  }

  /** Adds replicas with empty directories and publishes their addresses, but does not start them. */
  add(count: number, options: Options = {}): Replica[] {
    const added = Array.from({ length: count }, () => {
      const host = this.nextHost()
      const replica = new Replica(this.kind, join(this.directory, host), host, this.port, {
        ...this.options,
        ...options,
      })
      replica.wrapper = this.real?.network.wrapper(host) ?? []
      return replica
    })
    this.all.push(...added)
    this.replicas = [...this.replicas, ...added]
    this.publish()
    return added
  }

  /** Starts new replicas, and waits only until they are ready. */
  async grow(count: number, options: Options = {}): Promise<void> {
    await Promise.all(this.add(count, options).map((replica) => replica.start().ready()))
  }

  /** Stops replicas at the same time, and then deletes their records and directories. */
  async retire(replicas: readonly Replica[]): Promise<void> {
    await Promise.all(replicas.map((replica) => replica.stop()))
    await this.destroy(replicas)
  }

  /** Kills replicas at the same time, and deletes their records and directories. */
  async destroy(replicas: readonly Replica[]): Promise<void> {
    await Promise.all(replicas.map((replica) => replica.wipe()))
    this.replicas = this.replicas.filter((replica) => !replicas.includes(replica))
    this.publish()
  }

  /** Sets the DNS answer for everybody, or the answer that only `asker` gets. */
  publish(answer: readonly Replica[] = this.replicas, asker?: Replica): void {
    const path = join(process.env['E2E_DNS'] ?? '', asker === undefined ? this.name : `${this.name}@${asker.host}`)
    writeFileSync(`${path}.new`, answer.map(({ host }) => host).join('\n'))
    renameSync(`${path}.new`, path)
  }

  /** Waits until these replicas are ready members of one cluster, at their addresses, and hold all of its three votes. */
  async settled(replicas: readonly Replica[] = this.replicas): Promise<Settled> {
    await Promise.all(replicas.map((replica) => replica.ready()))
    const why = (): string => replicas.map((replica) => replica.tail()).join('\n')
    return until('one cluster with three voters', () => expectSettled(replicas), { everyMs: 500, why })
  }

  /** The lines with this text in the logs of all processes so far. */
  linesWith(text: string): string[] {
    const lines = this.all.flatMap(({ processes }) => processes.flatMap(({ stderr }) => stderr.split('\n')))
    return lines.filter((line) => line.includes(text))
  }

  expectSecretHidden(): void {
    const lines = this.linesWith(this.secret)
    expect(lines.length === 0, lines.join('\n'))
  }

  /** Kills all processes, and keeps their files. */
  async clear(): Promise<void> {
    await Promise.all(this.all.flatMap(({ processes }) => processes.map((one) => one.kill())))
    this.replicas = []
  }
}

async function expectSettled(replicas: readonly Replica[]): Promise<Settled> {
  const members = await replicas[0].asOwner((client) => client.admin.members())
  const table = members.map(({ name, address, role }) => `${name} ${address} ${role}`).join(', ')
  const voters = members.filter(({ role }) => role !== 'learner')
  expect(voters.length === 3 && voters.every(({ connected }) => connected), table)
  const statuses = await Promise.all(replicas.map((replica) => replica.status()))
  const [{ clusterId }] = statuses
  for (const [at, status] of statuses.entries()) {
    const { address } = replicas[at]
    expect(status.clusterId === clusterId, `${address} belongs to another cluster`)
    expect(status.ready, `${address} waits: ${status.waiting}`)
    const isListed = members.some((member) => member.name === status.name && member.address === address)
    expect(isListed, `${status.name} ${address} is not among ${table}`)
  }
  const withRole = (role: string): Replica[] => replicas.filter((_, at) => statuses[at].role === role)
  const [[leader], followers] = [withRole('leader'), withRole('follower')]
  expect(leader !== undefined && followers.length === 2, `the roles are ${statuses.map(({ role }) => role).join(', ')}`)
  return { clusterId, leader, followers, learners: withRole('learner'), members }
}
