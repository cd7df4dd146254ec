/**
 * A cluster of complete Nodes and clients in one process, under virtual time.
 *
 * ```ts
 * const three = cluster(3, { seed: 7 })
 * three.startAll()
 * await three.run(2_000)
 * three.crash('n1')
 * ```
 * Time passes only inside methods such as {@link Cluster.run} and {@link Cluster.until}. The same seed always gives the same events:
 * see {@link Cluster.trace}.
 */
import { NitroError, OptionRules, assert, checkObject, present } from '../../../base/index.ts'
import type { Program } from '../../../execution/index.ts'
import type { BasicLogger, Files } from '../../../base/index.ts'
import { MemoryNetwork } from '../../../net/index.ts'
import type { PartitionMode } from '../../../net/index.ts'
import type { Node } from '../../node/index.ts'
import { signChange } from '../../replica/index.ts'
import type { SetChange } from '../../proofs/index.ts'
import { operatorKey } from '../ports/keys.ts'
import { Checkers } from '../checkers/checkers.ts'
import { addBasicCheckers } from '../checkers/basic.ts'
import { History } from '../history/history.ts'
import type { AppProcess, SimulatedAppOptions } from './app-process.ts'
import type { ClientProcess, ClientTraits } from './client-process.ts'
import { SimulatedProcesses } from './simulated-processes.ts'
import type { BasicCheckers } from '../checkers/basic.ts'
import { Violations } from '../checkers/violations.ts'
import type { ClusterClient, ClusterOptions } from './cluster-options.ts'
import type { Damage } from '../disk/damage.ts'
import type { HangingOperations } from '../disk/disk.ts'
import type { KvDamage } from '../disk/faulty-kv.ts'
import { Member, addressOf } from './member.ts'
import type { MemberEntry, MemberContext } from './member.ts'
import { memberContext } from './member-context.ts'
import { NameServer } from '../runtime/name-server.ts'
import { VirtualProcess } from '../runtime/process.ts'
import type { Life } from '../runtime/process.ts'
import { SeededRandom } from '../runtime/random.ts'
import type { DurabilityPoint } from '../disk/durability-points.ts'
import { Trace } from '../runtime/trace.ts'
import { certifyMs } from '../ports/certificates.ts'
import { VirtualTime } from '../runtime/virtual-time.ts'

const clusterRules = new OptionRules<ClusterOptions>(
  {
    seed: 'any',
    programs: 'object',
    limits: 'object',
    sizes: 'object',
    folds: 'object',
    scrubIntervalMs: 'number',
    tickMs: 'number',
    electionTimeoutMs: 'number',
    delayMs: 'object',
    disk: 'object',
    skew: 'number',
    consensus: 'string',
    older: 'object',
    tls: 'string',
    certificateTtlMs: 'number',
    log: 'function',
    keepEvents: 'number',
  },
  {
    unsupported: [
      {
        names: ['liars'],
        advice: 'remove it, and simulate Byzantine members with `npm run sim` in a clone of NitroState',
      },
    ],
  },
)

const defaultDelayMs = [0.2, 3] as const

/**
 * Makes a cluster of `size` nodes with the names n1, n2 and so on. No node runs yet.
 *
 * Methods of programs take no virtual time, so an endless loop hangs the test. All nodes share `process.env` and the
 * variables of your modules. Draws come from a fast fake, whose proofs `verifyDraw` refuses.
 */
export function cluster<const List extends readonly Program[] = readonly Program[]>(
  size: number,
  options: ClusterOptions<List>,
): Cluster<List> {
  checkObject(options, 'what cluster is given beside its size', '{ seed: 1 }')
  return new Cluster(size, options)
}

/** A virtual cluster. Its nodes and clients have typed calls for the programs in its options. */
export class Cluster<List extends readonly Program[] = readonly Program[]> {
  readonly random: SeededRandom
  readonly trace: Trace
  readonly time: VirtualTime
  readonly network: MemoryNetwork
  /** Answers the look-ups of host names, or lets them hang. */
  readonly nameServer: NameServer = new NameServer()
  /** The nodes that should currently be part of the cluster. */
  names: readonly string[]
  readonly consensus: 'raft' | 'bft'
  readonly violations: Violations = new Violations()
  readonly checkers: Checkers = this.makeCheckers()
  /** The operations of clients, if they are recorded (see `recordStore`). */
  readonly history: History = new History(this.checkers)
  /** Gets the lines of the timeline. */
  onNote: ((line: string) => void) | undefined
  /** Signs a change of a BFT cluster's members, at first as the operator who has founded it. */
  signChange = (change: SetChange): Uint8Array => signChange(change, operatorKey.sign)
  /** Names of nodes whose log or identity is permanently lost. They stay down until they are replaced. */
  readonly ruined: Set<string> = new Set()
  /** How long a frame takes in the network without faults. */
  readonly delayMs: readonly [min: number, max: number]
  /** The simulated processes other than nodes: clients and apps. */
  readonly guests: SimulatedProcesses
  protected readonly basicCheckers: BasicCheckers
  private readonly members = new Map<string, Member>()
  private readonly world: MemberContext
  /** How members encrypt; undefined if they don't. */
  readonly tls: ClusterOptions['tls']

  constructor(size: number, options: ClusterOptions<List>) {
    clusterRules.check(options, 'cluster')
    const { delayMs = defaultDelayMs } = options
    this.consensus = options.consensus ?? 'raft'
    this.tls = options.tls
    this.random = new SeededRandom(options.seed)
    this.trace = new Trace(options.keepEvents)
    this.delayMs = delayMs
    this.time = new VirtualTime(this.random.split('order'), this.trace)
    const { clock, scheduler } = new VirtualProcess('network', this.time).begin()
    this.network = new MemoryNetwork({
      clock,
      scheduler,
      random: this.random.split('network'),
      delayMs: { min: delayMs[0], max: delayMs[1] },
      keepaliveMs: 5_000,
    })
    const founders = Array.from({ length: size }, (_, i) => `n${i + 1}`)
    this.names = founders
    this.world = this.makeContext(options)
    this.basicCheckers = addBasicCheckers(this.checkers, this.consensus, this.world.exempt)
    this.guests = new SimulatedProcesses(this, this.world)
    const peers = Object.fromEntries(founders.map((name) => [name, addressOf(name)]))
    for (const name of founders) this.make(name, { peers })
  }

  /** The constructor calls this, before the fields of a subclass are set. */
  protected makeCheckers(): Checkers {
    return new Checkers(this.violations)
  }

  /** The constructor calls this, before the fields of a subclass are set. */
  protected makeContext(options: ClusterOptions): MemberContext {
    return memberContext(this, options, () => true)
  }

  /** Adds a note for readers of the run to the trace and to the timeline. */
  note(name: string, what: string): void {
    this.trace.add(this.time.nowMs, name, 'note', undefined, what)
    this.onNote?.(`${this.time.nowMs.toFixed(1).padStart(9)} ms  ${name.padEnd(8)} ${what}`)
  }

  /** Removes a node's directory. Whatever its process does then, the old member must not come back. */
  wipe(name: string): void {
    this.member(name).wipe()
    this.ruined.add(name)
    this.checkers.damaged(name)
  }

  private make(name: string, entry: MemberEntry): void {
    this.members.set(name, new Member(name, this.world, this.random.split(name), entry))
  }

  /**
   * Adds a node that will join, but does not start it. Its name must never have been used. An encrypted cluster
   * requires an invite.
   */
  add(name: string, invite?: string): void {
    assert(!this.members.has(name), () => `${name} was used before`)
    this.make(name, invite === undefined ? { join: this.names.map(addressOf) } : { invite })
    this.names = [...this.names, name]
  }

  /** Takes a node out of the simulated cluster. From then on it may end by itself, and all actions on it have no effect. */
  release(name: string): void {
    this.names = this.names.filter((one) => one !== name)
  }

  /** The simulator's view of a node: its process, its disk, and the faults that hit it. */
  member(name: string): Member {
    return present(this.members.get(name), name)
  }

  /** Runs a function on the disk of a node that is down, as an operator at its console would. Lets time pass. */
  async prepare(name: string, run: (files: Files, life: Life) => Promise<void>): Promise<void> {
    await this.answer(this.member(name).prepare(run))
  }

  /** Starts a new process in place of a lost or damaged node. The leader must have been asked to replace the member before. */
  replace(name: string, invite?: string): void {
    this.ruined.delete(name)
    this.member(name).replace(this.names.filter((one) => one !== name).map(addressOf), invite)
  }

  /** The node with this name, while it runs and is open; otherwise undefined. */
  node(name: string): Node<List> | undefined {
    return this.member(name).node as Node<List> | undefined
  }

  /** Whether a node's process is running. */
  isRunning(name: string): boolean {
    return this.member(name).running
  }

  /** How often nodes have lost power or were killed so far. */
  get crashes(): number {
    let sum = 0
    for (const member of this.members.values()) sum += member.crashes
    return sum
  }

  isPaused(name: string): boolean {
    return this.member(name).process.paused
  }

  /** Sets the programs with which a node is started next. */
  install(name: string, programs: readonly Program[]): void {
    this.member(name).programs = programs
  }

  /** Starts a node with the current content of its disk. */
  start(name: string): void {
    this.member(name).start()
  }

  startAll(): void {
    for (const name of this.names) this.start(name)
  }

  /** Cuts a node's power. Its data that was not synced is lost or torn, and its connections break. */
  crash(name: string): void {
    this.member(name).crash()
  }

  /** Kills a node's process. Its written data survives, whether it was synced or not. */
  kill(name: string): void {
    this.member(name).kill()
  }

  /** Asks a node to stop cleanly. Its process ends when that is done. */
  stop(name: string, patienceMs = 10_000): void {
    this.member(name).stop(patienceMs)
  }

  /** Makes the next sync of a running node fail. The node must then end by itself. */
  failDisk(name: string): void {
    this.member(name).failDisk()
  }

  /** Makes the operations of a node's disk hang until {@link resumeDisk}, or only its syncs. The process goes on. */
  hangDisk(name: string, operations: HangingOperations = 'all'): void {
    this.member(name).disk.hang(operations)
  }

  /** Undoes {@link hangDisk}. The operations that hang are completed. */
  resumeDisk(name: string): void {
    this.member(name).disk.resume()
  }

  /** Corrupts the next record that a node reads from its state. The node must notice that and get a correct copy. */
  rotState(name: string): void {
    this.member(name).disk.rotState()
    this.checkers.damaged(name)
  }

  /** Damages the state of a node. The damage takes effect when the state is opened next. */
  damageState(name: string, damage: KvDamage): void {
    this.member(name).disk.damageState(damage)
    this.checkers.damaged(name)
  }

  /** Damages one of the node's files that `choose` accepts. Returns its path, or undefined if there was nothing to damage. */
  damageFile(
    name: string,
    damage: Damage,
    choose: (path: string) => boolean,
    random = this.random,
  ): string | undefined {
    const path = this.member(name).disk.damageFile(damage, random, choose)
    if (path !== undefined) this.checkers.damaged(name)
    return path
  }

  /** Crashes a node at the `count`-th durability point from now on, or the `count`-th with the name `point`. 0 cancels that. */
  crashAtPoint(name: string, count: number, point?: DurabilityPoint): void {
    this.member(name).crashAtPoint(count, point)
  }

  /** Crashes a node if it is running, and starts it. */
  restart(name: string): void {
    this.crash(name)
    this.start(name)
  }

  /** Pauses a node, while everything else goes on. */
  pause(name: string): void {
    this.member(name).pause()
  }

  resume(name: string): void {
    this.member(name).resume()
  }

  /** Cuts a node off from all other hosts, including clients, in the given direction. */
  isolate(name: string, mode: PartitionMode, direction: 'in' | 'out' | 'both' = 'both'): void {
    for (const other of this.hosts()) {
      if (other === name) continue
      if (direction !== 'in') this.network.block(name, other, mode)
      if (direction !== 'out') this.network.block(other, name, mode)
    }
  }

  /** Stops traffic between two groups of hosts in both directions. `cut` breaks connections, `blackhole` lets them hang. */
  partition(some: string | readonly string[], others: string | readonly string[], mode: PartitionMode = 'cut'): void {
    for (const one of listOf(some)) for (const other of listOf(others)) this.network.partition(one, other, mode)
  }

  /** Heals the whole network, or only the routes between two groups of hosts. */
  heal(some?: string | readonly string[], others: string | readonly string[] = this.hosts()): void {
    if (some === undefined) this.network.healAll()
    else
      for (const one of listOf(some))
        for (const other of listOf(others)) if (one !== other) this.network.heal(one, other)
  }

  /** Undoes {@link isolate}. */
  rejoin(name: string): void {
    for (const other of this.hosts()) if (other !== name) this.network.heal(name, other)
  }

  /**
   * The virtual time from which clients accept the certificates of all members whose clocks {@link healAll} has
   * corrected.
   */
  certifiedMs = 0

  /** Heals the network and disks. Resumes and starts all clients and apps, and all nodes or only the nodes in `names`. */
  healAll(names: readonly string[] = this.names): void {
    this.network.healAll()
    this.nameServer.resume()
    for (const from of this.hosts())
      for (const to of this.hosts()) if (from !== to) this.network.delay(from, to, ...this.delayMs)
    for (const name of this.names) {
      this.member(name).mendDisk()
      this.member(name).mischief = undefined
      // Certificates have a validity period, so no peer accepts an encrypted member whose clock is wrong by days.
      if (this.tls !== undefined && this.member(name).process.correctWallClock())
        this.certifiedMs = this.time.nowMs + certifyMs
    }
    for (const name of names) {
      this.resume(name)
      this.start(name)
    }
    this.guests.wake()
  }

  /** The names of all clients and apps. */
  get clientNames(): readonly string[] {
    return this.guests.names
  }

  /** The names of all processes: nodes, clients and apps. */
  hosts(): string[] {
    return [...this.members.keys(), ...this.guests.names]
  }

  /**
   * Makes a client process. It also knows the addresses of the nodes `extra`, which may be added later. With `followLeader` false,
   * the client stays with the node that answers it.
   */
  client(name: string, extra: readonly string[] = [], followLeader = true): ClusterClient<List> {
    return this.guests.client(name, { extra, followLeader }) as ClientProcess<List>
  }

  /** Makes a client that faults can hit as they hit nodes. */
  mortalClient(name: string, extra: readonly string[], traits: Omit<ClientTraits, 'endpoints'>): ClientProcess<List> {
    return this.guests.mortalClient(name, { ...traits, extra }) as ClientProcess<List>
  }

  /** Clients that faults can hit. */
  get mortals(): ClientProcess[] {
    return this.guests.mortals
  }

  /**
   * Makes the process of an app. It does not run yet: `start()` connects it to the cluster, and `setUp` gives it its handlers.
   * Apps listen on ports of 127.0.0.1; the network can be cut between any two of them, and between an app and the nodes.
   */
  app(name: string, options?: SimulatedAppOptions): AppProcess
  /** Makes the process of an app whose logger may lack `child`, such as `console`. */
  app(name: string, options: SimulatedAppOptions<BasicLogger>): AppProcess
  app(name: string, options: SimulatedAppOptions<BasicLogger> = {}): AppProcess {
    return this.guests.app(name, options, {})
  }

  /** The name of the leader. If several nodes believe that they lead, it is the one in the highest term. */
  leader(): string | undefined {
    return this.leaderExcept([])
  }

  protected leaderExcept(ignored: readonly string[]): string | undefined {
    let best: { readonly name: string; readonly term: number } | undefined
    for (const [name, { node }] of this.members) {
      const status = ignored.includes(name) ? undefined : node?.status()
      if (status?.role === 'leader' && status.term > (best?.term ?? 0)) best = { name, term: status.term }
    }
    return best?.name
  }

  /** Whether all nodes run, and are at the same index with the same state. */
  converged(): boolean {
    const seen = new Set<string>()
    for (const name of this.names) {
      const node = this.node(name)
      if (node === undefined) return false
      const { ready, appliedIndex, stateHash, commitIndex } = node.status()
      if (!ready || appliedIndex !== commitIndex) return false
      seen.add(`${appliedIndex} ${stateHash}`)
    }
    return seen.size === 1
  }

  /** Virtual time, in milliseconds since the run began. */
  readonly clock = {
    nowMs: (): number => this.time.nowMs,
    /** Lets time pass. */
    advance: (durationMs: number): Promise<void> => this.run(durationMs),
  }

  /**
   * Lets time pass until a promise is settled, and resolves with its value. Throws the reason of its rejection, or `Timeout` if the
   * promise is not settled after `limitMs`.
   */
  async answer<T>(promise: Promise<T>, limitMs = 60_000): Promise<T> {
    let settled = false
    const done = (): void => {
      settled = true
    }
    promise.then(done, done)
    if (await this.until(() => settled, limitMs)) return promise
    throw new NitroError('Timeout', `no answer within ${limitMs} ms of virtual time`, { executed: 'maybe' })
  }

  /** Lets `durationMs` of virtual time pass. */
  async run(durationMs: number): Promise<void> {
    await this.time.run(this.time.nowMs + durationMs)
  }

  /** Lets time pass until `enough` returns true, at most `limitMs`. Resolves with whether it did. */
  until(enough: () => boolean, limitMs: number): Promise<boolean> {
    return this.time.run(this.time.nowMs + limitMs, enough)
  }
}

function listOf(hosts: string | readonly string[]): readonly string[] {
  return typeof hosts === 'string' ? [hosts] : hosts
}
