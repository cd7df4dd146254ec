/** Starts, stops and inspects a cluster of real server processes on local ports, for end-to-end tests. */
import { mkdirSync, renameSync, rmSync } from 'node:fs'
import { basename, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { Consistency, MemberInfo, NodeStatus } from '../../../src/api/index.ts'
import { isNitroError } from '../../../base/index.ts'
import { connect } from '../../../src/client/index.ts'
import type { Client, ConnectOptions } from '../../../src/client/index.ts'
import { isTooOld } from '../../../src/wire/index.ts'
import { type BftSetup, expectEvidence, isLiar, liar, setUpBft } from './bft-setup.ts'
import { nitrostate } from './cli.ts'
import { isBft } from './consensus.ts'
import type { Patch } from './patched-build.ts'
import { freePorts } from './ports.ts'
import { expect } from './report.ts'
import { checkAtEnd, mainPath } from './run.ts'
import { ServerProcess } from './server-process.ts'
import { hangTimeoutMs, sleep, until, checkRepeatedly } from './wait.ts'

/** A slot for one server: its address, its data directory, and the process that uses them. */
export interface ServerSlot {
  readonly name: string
  readonly address: string
  readonly dataDir: string
  /** The last process started here, running or not. */
  process: ServerProcess | undefined
}

/** Options of {@link Cluster.make}. */
export interface ClusterOptions {
  /** Holds the data directories and logs. */
  readonly directory: string
  /** Names in the `--peers` list. */
  readonly founders: readonly string[]
  /** Further names that get an address. */
  readonly others?: readonly string[]
  /** One port for each server. Default: free ports. */
  readonly ports?: readonly number[]
  /** The IP addresses of the servers that are not on 127.0.0.1. */
  readonly hosts?: Readonly<Record<string, string>>
  /** Further arguments of every server. */
  readonly args?: readonly string[]
  /** Further environment variables of every server. */
  readonly environment?: Readonly<Record<string, string>>
  /** Data directories that are not `directory/NAME`. */
  readonly dataDirs?: Readonly<Record<string, string>>
  /** Provides the credentials of clients, if the cluster requires them. */
  readonly entering?: () => Promise<Pick<ConnectOptions, 'identity' | 'owner'>>
  /** Whether the cluster runs BFT with a liar. Default: whether `--consensus bft` was given. */
  readonly hasLiar?: boolean
  /** With `--consensus bft`: further patches to the liar's build. */
  readonly lies?: readonly Patch[]
}

/** How one start differs from the usual. */
export interface StartOptions {
  /** Start with `--join` and these servers' addresses instead of `--peers`. */
  readonly join?: readonly string[]
  /** Start with these arguments instead of `--peers`. */
  readonly entry?: readonly string[]
  readonly environment?: Readonly<Record<string, string>>
  /** Another executable for this start. */
  readonly main?: string
  readonly wrapper?: readonly string[]
}

/** Short, because a node that does not listen yet is asked again. */
const dialTimeoutMs = 1_000
const statusTimeoutMs = 10_000

/** The server slots, processes and clients of one cluster. */
export class Cluster {
  /** The slots of the honest servers. */
  readonly places: ReadonlyMap<string, ServerSlot>
  /** The names in the `--peers` list, with that of the liar. */
  readonly founders: readonly string[]
  /** The executable that honest servers are started with. */
  main: string = mainPath
  private hasOldClients = false
  private readonly options: ClusterOptions
  private readonly slots: ReadonlyMap<string, ServerSlot>
  private readonly bft: BftSetup | undefined
  private readonly lone = new Map<string, Promise<Client>>()
  private readonly clients = new Set<Client>()
  /** Arguments that take the place of `--peers`. */
  private readonly entries = new Map<string, readonly string[]>()

  /** Takes free ports and makes the directory. Nothing is started. */
  static async make(options: ClusterOptions): Promise<Cluster> {
    mkdirSync(options.directory, { recursive: true })
    const { hasLiar = isBft() } = options
    expect(!hasLiar || options.founders.length >= 3, 'a cluster with a liar needs three honest founders')
    const bft = hasLiar ? await setUpBft(options.directory, options.lies ?? []) : undefined
    const names = [...options.founders, ...(options.others ?? []), ...(bft === undefined ? [] : [liar])]
    const { ports: given = [] } = options
    const ports = given.length >= names.length ? given : [...given, ...(await freePorts(names.length - given.length))]
    return new Cluster(
      options,
      names.map((name, at) => ({
        name,
        address: `${options.hosts?.[name] ?? '127.0.0.1'}:${ports[at]}`,
        dataDir: options.dataDirs?.[name] ?? join(options.directory, name),
        process: undefined,
      })),
      bft,
    )
  }

  private constructor(options: ClusterOptions, slots: readonly ServerSlot[], bft: BftSetup | undefined) {
    this.options = options
    this.bft = bft
    this.slots = new Map(slots.map((slot) => [slot.name, slot]))
    this.places = new Map([...this.slots].filter(([name]) => bft === undefined || !isLiar(name)))
    this.founders = bft === undefined ? options.founders : [...options.founders, liar]
    if (bft === undefined) return
    checkAtEnd(`the honest members in ${basename(options.directory)} have proven that the liar lied`, () =>
      expectEvidence([...this.places.keys()].map((name) => this.logPath(name))),
    )
  }

  private logPath(name: string): string {
    return join(this.options.directory, `${name}.log`)
  }

  /** The slot with this name. */
  at(name: string): ServerSlot {
    const place = this.slots.get(name)
    if (place === undefined) throw new Error(`there is no place ${name}`)
    return place
  }

  /** The process that was last started under this name. */
  server(name: string): ServerProcess {
    const { process } = this.at(name)
    if (process === undefined) throw new Error(`${name} was never started`)
    return process
  }

  /** The names of the honest servers that run. */
  get running(): string[] {
    return [...this.places.values()].filter(({ process }) => process?.running === true).map(({ name }) => name)
  }

  /** The `--peers` list. */
  get peers(): string {
    return this.founders.map((name) => `${name}=${this.at(name).address}`).join(',')
  }

  /** The addresses of the named servers, by default of all honest ones. */
  endpoints(names: readonly string[] = [...this.places.keys()]): string[] {
    return names.map((name) => this.at(name).address)
  }

  /** Starts a server with `--peers`, or with the `join` or `entry` option that it was given now or earlier. */
  start(name: string, options: StartOptions = {}): ServerProcess {
    const place = this.at(name)
    expect(place.process?.running !== true, `${name} runs already`)
    if (options.join !== undefined) this.entries.set(name, ['--join', this.endpoints(options.join).join(',')])
    if (options.entry !== undefined) this.entries.set(name, options.entry)
    // The server may now refuse the client of an old release.
    if (this.hasOldClients) {
      void this.lone.get(name)?.then(
        (client) => this.clients.add(client),
        () => {},
      )
      this.lone.delete(name)
    }
    const process = new ServerProcess({
      args: this.command(name),
      logPath: this.logPath(name),
      main: options.main ?? (this.bft !== undefined && isLiar(name) ? this.bft.liarMain : this.main),
      environment: { ...this.options.environment, ...options.environment },
      ...(options.wrapper === undefined ? {} : { wrapper: options.wrapper }),
    })
    place.process = process
    if (this.bft !== undefined && this.at(liar).process === undefined) this.start(liar)
    return process
  }

  /** Arguments that {@link start} gives to `nitrostate server`. */
  command(name: string): string[] {
    const { address, dataDir } = this.at(name)
    const entry = this.entries.get(name) ?? ['--peers', this.peers]
    const args = ['--name', name, '--data-dir', dataDir, '--listen', address, ...entry, ...(this.options.args ?? [])]
    if (this.bft === undefined) return args
    const needsSecret = this.isEncrypted && args.includes('--peers') && !args.includes('--founding-secret')
    return [...args, ...this.bft.args, ...(needsSecret ? ['--founding-secret', this.bft.foundingSecret] : [])]
  }

  private get isEncrypted(): boolean {
    return this.options.args?.join(' ').includes('--tls on') === true
  }

  /** With `--consensus bft`: the file with the key that signs changes of members. */
  get operatorKey(): string {
    expect(this.bft !== undefined, 'only a cluster of --consensus bft has an operator')
    return this.bft.operatorKey
  }

  /**
   * Runs `nitrostate member VERB` with the operator's key, through an honest member that stays. New members must have
   * been started with `join`; it resolves once they serve.
   */
  async changeMembers(verb: 'add' | 'replace' | 'remove', names: readonly string[], ...more: string[]): Promise<void> {
    const joining = verb === 'remove' ? [] : names
    for (const name of joining) await this.server(name).wrote(/is no member yet/)
    const { address, dataDir } = await until('a member that stays is ready', async () => {
      const all = await Promise.all(this.running.filter((one) => !names.includes(one)).map((one) => this.status(one)))
      const ready = all.find((status) => status?.ready === true)
      return ready && this.at(ready.name)
    })
    const words = verb === 'remove' ? names : names.flatMap((name) => [name, this.at(name).address])
    const login = ['--endpoints', address, ...(this.options.entering === undefined ? [] : ['--data-dir', dataDir])]
    const run = await nitrostate(['member', verb, ...words, '--operator-key', this.operatorKey, ...login, ...more])
    expect(run.code === 0, `member ${verb} ${names.join(' ')}: ${run.err}`)
    if (joining.length > 0) await this.whole(joining)
  }

  /** Makes later starts of this server use `--peers` again. */
  forgetJoin(name: string): void {
    this.entries.delete(name)
  }

  /** Starts some servers and waits until they serve together. */
  async startWhole(names: readonly string[]): Promise<void> {
    for (const name of names) this.start(name)
    await this.whole(names)
  }

  /** Removes a stopped server's data directory. */
  wipe(name: string): void {
    const { dataDir, process } = this.at(name)
    expect(process?.running !== true, `${name} still runs`)
    rmSync(dataDir, { recursive: true, force: true })
  }

  /** Moves a stopped server's data directory aside, as the manual advises. */
  setAside(name: string): string {
    const { dataDir } = this.at(name)
    const aside = `${dataDir}.lost-${performance.now().toFixed(0)}`
    renameSync(dataDir, aside)
    return aside
  }

  /** A client of the whole cluster; closed with it. */
  async client(names: readonly string[] = [...this.places.keys()], timeoutMs = 10_000): Promise<Client> {
    const client = await this.enter({ endpoints: this.endpoints(names), timeoutMs, connectTimeoutMs: hangTimeoutMs })
    this.clients.add(client)
    return client
  }

  /** A client that does not follow the leader, and changes nodes only when it has to. It is closed with the cluster. */
  async reader(): Promise<Client> {
    const client = await this.enter({
      endpoints: this.endpoints(),
      followLeader: false,
      connectTimeoutMs: hangTimeoutMs,
    })
    this.clients.add(client)
    return client
  }

  /** A client that talks to this one node, whoever leads. */
  only(name: string): Promise<Client> {
    let client = this.lone.get(name)
    if (client === undefined) {
      client = this.enter({
        endpoints: [this.at(name).address],
        followLeader: false,
        connectTimeoutMs: dialTimeoutMs,
      })
      this.lone.set(name, client)
      client.catch(() => this.lone.delete(name))
    }
    return client
  }

  /** Servers that are too old for this build's client get that of their own release. */
  private async enter(given: ConnectOptions): Promise<Client> {
    const options = { ...(await this.options.entering?.()), ...given }
    return connect(options).catch(async (error: unknown) => {
      if (!isNitroError(error) || !isTooOld(error)) throw error
      const library = await import(new URL('../index.js', pathToFileURL(this.main)).href)
      this.hasOldClients = true
      return library.connect(options)
    })
  }

  /** A node's status, or undefined if it does not answer. */
  async status(name: string): Promise<NodeStatus | undefined> {
    const { process } = this.at(name)
    if (process?.running !== true || process.isPaused) return undefined
    try {
      const client = await this.only(name)
      const ended = process.ended.then(() => undefined)
      return await Promise.race([client.admin.status({ timeoutMs: statusTimeoutMs }), ended])
    } catch {
      return undefined
    }
  }

  /** The current term, once the running servers have a leader. */
  async term(): Promise<number> {
    const leader = await this.whole(this.running)
    return (await until(`${leader} tells its term`, () => this.status(leader))).term
  }

  /** The member table as the node has it. */
  async members(name: string): Promise<readonly MemberInfo[]> {
    const client = await this.only(name)
    return client.admin.members({ timeoutMs: statusTimeoutMs })
  }

  /**
   * Waits until all of these nodes serve and follow one leader among them; resolves with its name. With `--consensus
   * bft` each counts as its own leader, and it resolves with the first name.
   */
  whole(names: readonly string[], timeoutMs = hangTimeoutMs): Promise<string> {
    return until(
      `${names.join(', ')} serve under one leader`,
      async () => {
        for (const name of names) expect(this.server(name).running, () => this.dead(name))
        const all = await Promise.all(names.map((name) => this.status(name)))
        const [first] = all
        if (first === undefined || !names.includes(first.leader)) return undefined
        const follows = (one: NodeStatus): boolean => one.leader === (this.bft === undefined ? first.leader : one.name)
        return all.every((one) => one?.ready === true && follows(one)) ? first.leader : undefined
      },
      { timeoutMs, why: () => this.tails(names) },
    )
  }

  /** Waits until the node is a voter and serves. */
  async voter(name: string, others: readonly string[], timeoutMs = hangTimeoutMs): Promise<void> {
    await until(
      `${name} is a voter`,
      async () => {
        const [asked] = others
        const members = await this.members(asked as string)
        return members.some((one) => one.name === name && one.role === 'voter' && one.incarnation !== '')
      },
      { timeoutMs, why: () => this.tails([name]) },
    )
    await this.whole([name, ...others], timeoutMs)
  }

  /** Waits until all these nodes are at the same index, and compares their state hashes there. */
  async hashesAgree(names: readonly string[], timeoutMs = hangTimeoutMs): Promise<string> {
    const seen = await until(
      `${names.join(', ')} stand at one index`,
      async () => {
        const hashes = await Promise.all(
          names.map(async (name) => (await this.only(name)).admin.hash({ timeoutMs: statusTimeoutMs })),
        )
        return hashes.every((one) => one.index === hashes[0]?.index) ? hashes : undefined
      },
      { timeoutMs, why: () => this.tails(names) },
    )
    const [first] = seen
    expect(
      seen.every((one) => one.hash === first?.hash),
      () => `hashes differ at index ${first?.index}: ${seen.map((one) => `${one.name} ${one.hash}`).join(', ')}`,
    )
    return `index ${first?.index}, hash ${first?.hash.slice(0, 8)}`
  }

  /** Watches that none of these nodes becomes leader for `ms`, and that at the end none of them knows one. */
  async nobodyLeads(names: readonly string[], ms = 10_000): Promise<string> {
    const looks = await checkRepeatedly(ms, async () => {
      for (const name of names) {
        const status = await this.status(name)
        expect(status?.role !== 'leader', () => `${name} leads in term ${status?.term}\n${this.tails(names)}`)
      }
    })
    for (const name of names) {
      const status = await this.status(name)
      expect(status === undefined || status.leader === '', `${name} follows ${status?.leader}`)
    }
    return `looked ${looks} times in ${ms / 1000} s`
  }

  /** Every key and value that one node answers with; by default from its own applied state. */
  async contents(name: string, consistency: Consistency = 'committed'): Promise<Map<string, string>> {
    const client = await this.only(name)
    const found = new Map<string, string>()
    for await (const entry of client.store.entries({ consistency })) {
      found.set(entry.keyText(), entry.text())
    }
    return found
  }

  private dead(name: string): string {
    const { exited } = this.server(name)
    return `${name} has ended (code ${exited?.code}, signal ${exited?.signal}):\n${this.server(name).tail()}`
  }

  /** The last lines that these servers wrote. */
  tails(names: readonly string[]): string {
    return names.map((name) => `--- ${name}\n${this.at(name).process?.tail(6) ?? '(never started)'}`).join('\n')
  }

  /** Closes clients and ends all processes. */
  async close(): Promise<void> {
    const lone = await Promise.allSettled(this.lone.values())
    const connected = lone.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []))
    await Promise.allSettled([...connected, ...this.clients].map((client) => client.close()))
    const started = [...this.slots.values()].flatMap(({ process }) => (process === undefined ? [] : [process]))
    for (const server of started) server.resume()
    await Promise.race([Promise.all(started.map((server) => server.stop())), sleep(5_000)])
    await Promise.all(started.map((server) => server.kill()))
  }
}
