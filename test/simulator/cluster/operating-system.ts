/**
 * The simulated operating system under a runner. Its process table has the programs of services, their child processes,
 * the processes that hold locks, and unrelated processes ("strangers").
 *
 * Pids are reused quickly. A stranger often gets the pid of a service that has just died, and after a reboot also its
 * start time.
 */
import { isNitroError } from '../../../base/index.ts'
import type { ExitStatus, ProcessIdentity, Processes, SpawnOptions } from '../../../src/platform/runner/index.ts'
import type { RunnerFact } from '../checkers/runners/facts.ts'
import { codeVariable, crashesLate, isSound } from '../checkers/runners/desired-state.ts'
import type { SeenMachine } from '../checkers/runners/desired-state.ts'
import type { ClientProcess } from '../../../src/testing/cluster/client-process.ts'
import type { Cluster } from '../../../test/simulator/cluster/cluster.ts'
import { VirtualProcess } from '../../../src/testing/runtime/process.ts'
import type { Life } from '../../../src/testing/runtime/process.ts'
import type { SeededRandom } from '../../../src/testing/runtime/random.ts'

/** The name of the simulation's single (singleton) service. */
export const singleName = 'ledger'

const tagVariable = 'NITROSTATE_APP_INSTANCE'
const lockTtlMs = 10_000

type Exit = Pick<ExitStatus, 'code' | 'signal'>
const killed: Exit = { code: null, signal: 'SIGKILL' }

interface Process {
  readonly mark: ProcessIdentity
  readonly group: number
  readonly role: 'program' | 'helper' | 'lock' | 'stranger'
  /** Undefined for a stranger. */
  readonly start: SpawnOptions | undefined
  readonly onEnd: ((exit: Exit) => void)[]
  isReady: boolean
}

export class OperatingSystem {
  /** Counts reboots, from 1. */
  boot = 1
  private readonly name: string
  private readonly cluster: Cluster
  private readonly random: SeededRandom
  /** The pool of clients for processes that hold locks. A client that is not running is free. */
  private readonly clients: readonly ClientProcess[]
  private readonly kernel: VirtualProcess
  private readonly table = new Map<number, Process>()
  private ticks = 0

  constructor(name: string, cluster: Cluster, clients: readonly ClientProcess[]) {
    this.name = name
    this.cluster = cluster
    this.random = cluster.random.split(`processes of ${name}`)
    this.clients = clients
    this.kernel = new VirtualProcess(name, cluster.time)
    for (const client of clients) client.kill()
  }

  /**
   * The port for one life of the runner. `onStart` is called when a process has started and the runner does not know of
   * it yet.
   */
  port(life: Life, onStart: () => void): Processes {
    const { table } = this
    const signal = (isHit: (one: Process) => boolean, send: (one: Process) => void): void => {
      for (const one of [...table.values()].filter(isHit)) {
        if (one.role !== 'stranger') send(one)
        else this.tell({ kind: 'stranger hit', machine: this.name, pid: one.mark.pid })
      }
    }
    const kill = (one: Process): void => this.end(one, killed)
    return {
      start: async (start) => {
        const leader = start.lock === undefined ? this.program(start) : this.underLock(start, start.lock)
        const ended = new Promise<Exit>((resolve) =>
          leader.onEnd.push((exit) => life.enter('exit', 1, () => resolve(exit))),
        )
        onStart()
        await new Promise<void>((resolve) => life.enter('spawn', 0.5, resolve))
        return { mark: leader.mark, ended }
      },
      markOf: (pid) => table.get(pid)?.mark,
      tagged: () => [...table.values()].map((one) => ({ pid: one.mark.pid, tag: tagOf(one) })),
      holdsLock: (group) => this.programOf(group) !== undefined,
      askToEnd: (group) =>
        signal(
          (one) => one.group === group,
          (one) => {
            // A lock ends with its program.
            if (one.role === 'lock' && this.programOf(group) !== undefined) return
            this.later(one, this.random.between(5, 1_500), () => this.end(one, { code: 0, signal: null }))
          },
        ),
      killGroup: (group) => signal((one) => one.group === group, kill),
      kill: (pid) => signal((one) => one.mark.pid === pid, kill),
      usage: () => new Map(),
    }
  }

  /** Whether this is a process of a service, and it runs. */
  runs(mark: ProcessIdentity): boolean {
    return this.table.get(mark.pid)?.mark === mark
  }

  /** Whether a program runs under a lock. */
  get holdsLock(): boolean {
    return [...this.table.values()].some(({ role, start }) => role === 'program' && start?.lock !== undefined)
  }

  answers(port: number): boolean {
    return [...this.table.values()].some(({ isReady, start }) => isReady && start?.environment['PORT'] === String(port))
  }

  /** The running service instances, without unrelated processes. */
  starts(): SeenMachine['starts'] {
    const byTag = new Map<string, SeenMachine['starts'][number]>()
    for (const one of this.table.values()) {
      if (one.start === undefined || byTag.get(tagOf(one))?.isReady === true) continue
      byTag.set(tagOf(one), { service: serviceOf(one.start), code: codeOf(one.start), isReady: one.isReady })
    }
    return [...byTag.values()]
  }

  /** Kills the leader of one group, and leaves the rest to the runner. Returns whether there was one. */
  killOne(random: SeededRandom, role: 'program' | 'lock'): boolean {
    const leaders = [...this.table.values()].filter((one) => one.role === role && one.group === one.mark.pid)
    if (leaders.length > 0) this.end(random.pick(leaders), killed)
    return leaders.length > 0
  }

  /** Ends all processes. After the next boot, strangers have some of their pids and start times. */
  powerOff(): void {
    const marks = [...this.table.values()].map(({ mark }) => mark)
    for (const one of [...this.table.values()]) this.end(one, killed)
    this.table.clear()
    this.boot++
    for (const { pid, start } of marks) if (this.random.chance(0.4)) this.stranger(pid, start)
  }

  private program(start: SpawnOptions, group?: number): Process {
    const { random } = this
    const one = this.spawn('program', start, group)
    const code = codeOf(start)
    if (start.place.name === singleName) {
      const who = { service: serviceOf(start), process: `${one.mark.pid} of ${this.name}` }
      this.tell({ kind: 'single began', ...who })
      one.onEnd.push(() => this.tell({ kind: 'single ended', ...who }))
    } else if (random.chance(0.3)) this.spawn('helper', start, one.group)
    if (crashesLate(code)) this.later(one, random.between(4_000, 8_000), () => this.end(one, { code: 1, signal: null }))
    if (isSound(code) || crashesLate(code)) this.later(one, random.between(50, 1_000), () => (one.isReady = true))
    else if (code.startsWith('exits'))
      this.later(one, random.between(20, 500), () => this.end(one, { code: 1, signal: null }))
    return one
  }

  /** Simulates `nitrostate lock` with a command that dies with it. */
  private underLock(start: SpawnOptions, name: string): Process {
    const client = this.clients.find(({ running }) => !running)
    if (client === undefined) throw new Error('no more processes can be started')
    const holder = this.spawn('lock', start)
    client.start()
    holder.onEnd.push(() => {
      client.kill()
      const program = this.programOf(holder.group)
      if (program !== undefined) this.end(program, killed)
    })
    const hold = async (): Promise<Exit> => {
      const { sync } = await client.connect()
      await using lock = await sync.lock(name, { ttlMs: lockTtlMs, label: this.name })
      const program = this.program(start, holder.group)
      const ended = new Promise<Exit>((resolve) =>
        program.onEnd.push((exit) => client.life.enter('exit', 1, () => resolve(exit))),
      )
      lock.signal.addEventListener('abort', () => {
        if (this.runs(program.mark)) this.cluster.coverage.hit('runner: single service lost its lock')
        this.end(program, killed)
      })
      return await ended
    }
    client.life.enter('spawn', 1, () => {
      void hold().then(
        (exit) => this.end(holder, exit),
        (error: unknown) => {
          if (!isNitroError(error)) throw error
          this.end(holder, { code: 1, signal: null })
        },
      )
    })
    return holder
  }

  private programOf(group: number): Process | undefined {
    return [...this.table.values()].find((one) => one.group === group && one.role === 'program')
  }

  private spawn(
    role: Process['role'],
    start: SpawnOptions | undefined,
    group?: number,
    as?: Omit<ProcessIdentity, 'boot'>,
  ): Process {
    let pid = as?.pid ?? 2
    while (this.isTaken(pid)) pid++
    const mark = { pid, start: as?.start ?? String(++this.ticks), boot: String(this.boot) }
    const one = { mark, group: group ?? pid, role, start, onEnd: [], isReady: false }
    this.table.set(pid, one)
    if (start !== undefined)
      this.cluster.note(this.name, `${role} ${pid} of ${start.place.name}, ${codeOf(start)}, begins`)
    return one
  }

  /** A pid is not given out while a group has it. */
  private isTaken(pid: number): boolean {
    return [...this.table.values()].some(({ mark, group }) => mark.pid === pid || group === pid)
  }

  private stranger(pid: number, start = String(++this.ticks)): void {
    if (this.isTaken(pid)) return
    const one = this.spawn('stranger', undefined, undefined, { pid, start })
    this.later(one, this.random.between(5_000, 60_000), () => this.table.delete(pid))
  }

  private end(one: Process, exit: Exit): void {
    if (!this.runs(one.mark)) return
    const { pid } = one.mark
    this.table.delete(pid)
    if (one.role !== 'stranger') this.cluster.note(this.name, `${one.role} ${pid} ends`)
    for (const each of one.onEnd) each(exit)
    if (one.group === pid && this.random.chance(0.5)) this.stranger(pid)
  }

  private later(one: Process, delayMs: number, run: () => void): void {
    this.kernel.outside(delayMs, () => {
      if (this.runs(one.mark)) run()
    })
  }

  private tell(fact: RunnerFact): void {
    this.cluster.checkers.told(fact)
  }
}

/** Unrelated processes carry the tag of a service from another runner's directory. */
const tagOf = ({ start }: Process): string => start?.environment[tagVariable] ?? 'other/default/shop/1/0'
const codeOf = ({ environment }: SpawnOptions): string => environment[codeVariable] ?? ''
const serviceOf = ({ place }: SpawnOptions): string => `${place.namespace}/${place.name}`
