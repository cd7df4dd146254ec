/** Starts the processes of the scenario `read-leases`, gives them orders, and collects what they have seen. */
import { once } from 'node:events'
import { createServer } from 'node:net'
import type { AddressInfo, Socket } from 'node:net'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { TestProcess, expect, freePorts, root, until, within } from '../harness/index.ts'
import type { Sighting } from './history.ts'
import { Network, host, sourceOf } from './network.ts'

interface Roles {
  readonly leader: number
  readonly followers: readonly number[]
  /** The followers that hold a lease. */
  readonly holders: readonly number[]
}

const program = join(root, 'test/e2e/read-leases/replica.mjs')
const patienceMs = 90_000

export class Replicas {
  readonly voters: number
  readonly members: Set<number>
  readonly network = new Network()
  readonly processes: TestProcess[] = []
  readonly history: Sighting[] = []
  /** How many reads were taken under a lease. */
  leasedReads = 0
  private readonly options: object[] = []
  private readonly sockets: Socket[] = []
  private readonly answers = new Map<number, (answer: unknown) => void>()
  private orders = 0

  /** The replicas are numbered from 0, and the voters come first. */
  static async start(directory: string, voters: number, learners: number): Promise<Replicas> {
    const replicas = new Replicas(voters, learners)
    const all = [...replicas.members]
    const ports = await freePorts(all.length)
    const addresses = await Promise.all(all.map((at) => replicas.network.relay(at, ports[at])))
    const peers = Object.fromEntries(addresses.slice(0, voters).map((address, at) => [`n${at}`, address]))
    for (const at of all) {
      replicas.options.push({
        name: `n${at}`,
        listen: `${host}:${ports[at]}`,
        advertise: addresses[at],
        dataDir: join(directory, `n${at}`),
        ...(at < voters ? { peers } : { join: Object.values(peers), learner: true }),
      })
    }
    await Promise.all(all.slice(0, voters).map((at) => replicas.open(at)))
    for (const at of all.slice(voters)) {
      const code = await replicas.ask(0, 'admin', 'addMember', `n${at}`, addresses[at], { learner: true })
      expect(code === 'ok', `n${at} was not added: ${String(code)}`)
      await replicas.open(at)
    }
    await Promise.all(all.map((at) => replicas.ask(at, 'begin')))
    await replicas.allWrite()
    return replicas
  }

  private constructor(voters: number, learners: number) {
    this.voters = voters
    this.members = new Set(Array.from({ length: voters + learners }, (_, at) => at))
  }

  /** Starts the process of a replica, which connects back when its node is ready. */
  async open(at: number): Promise<void> {
    const server = createServer({ noDelay: true })
    await once(server.listen(0, host), 'listening')
    const { port } = server.address() as AddressInfo
    const given = { at, keys: this.options.length, host, port, source: sourceOf(at), options: this.options[at] }
    const child = new TestProcess(process.execPath, [program, join(root, 'dist/src/index.js'), JSON.stringify(given)])
    this.processes[at] = child
    const connecting = Promise.race([once(server, 'connection'), child.ended.then(() => [])])
    const [socket] = await within(patienceMs, `n${at} is ready`, connecting).finally(() => server.close())
    expect(socket !== undefined, () => `n${at} has ended: ${child.tail()}`)
    this.sockets[at] = socket.on('error', () => undefined)
    createInterface({ input: socket })
      .on('line', (line) => this.take(at, line))
      .on('error', () => undefined)
  }

  ask(at: number, order: string, ...args: unknown[]): Promise<unknown> {
    const id = ++this.orders
    this.send(at, { id, order, args })
    return within(patienceMs, `n${at} carries out ${order}`, new Promise((resolve) => this.answers.set(id, resolve)))
  }

  roles(): Promise<Roles> {
    return until('one replica leads', async () => {
      const members = [...this.members]
      const statuses = await Promise.all(members.map((at) => this.ask(at, 'holdersIfLeader')))
      const leaders = members.filter((_, place) => Array.isArray(statuses[place]))
      const names: unknown[] = statuses.flat()
      const followers = members.filter((at) => at !== leaders[0])
      const holders = followers.filter((at) => names.includes(`n${at}`))
      return leaders.length === 1 && { leader: leaders[0], followers, holders }
    })
  }

  /** Resolves when every member has written once more. */
  async allWrite(): Promise<void> {
    const from = this.history.length
    const hasWritten = (at: number): boolean =>
      this.history.slice(from).some(({ replica, kind }) => replica === at && kind === 'write')
    await until('every member writes', () => [...this.members].every(hasWritten))
  }

  async close(): Promise<void> {
    await Promise.all(this.processes.map((one) => one.kill()))
    this.network.close()
  }

  private send(at: number, message: object): void {
    this.sockets[at]?.write(`${JSON.stringify(message)}\n`)
  }

  private take(at: number, line: string): void {
    // A kill may cut the last line short.
    if (!line.endsWith(';')) return
    const { id, answer, seen = [], leased = 0, hasWritten } = JSON.parse(line.slice(0, -1))
    this.answers.get(id)?.(answer)
    this.answers.delete(id)
    this.history.push(...seen)
    this.leasedReads += leased
    // A read is most likely to be stale right after a write elsewhere.
    if (hasWritten)
      for (const other of this.processes.keys()) if (other !== at) this.send(other, { order: 'read', args: [at] })
  }
}
