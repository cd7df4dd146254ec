/**
 * A simulated machine with a runner (the supervisor of deployed services). The host and the planner are the product's
 * code; OS processes, their records and the installation of releases are simulated.
 */
import { NitroError, isNitroError, silentMetrics } from '../../../base/index.ts'
import type { Logger, Metrics } from '../../../base/index.ts'
import type { Client } from '../../../src/client/index.ts'
import { placedKey, runPlanner, startHost } from '../../../src/platform/runner/index.ts'
import type { InstanceRecord, Machine, Preparer } from '../../../src/platform/runner/index.ts'
import { machineName, plannerWallMs } from '../checkers/runners/leader-plans.ts'
import { codeVariable } from '../checkers/runners/desired-state.ts'
import type { ClientProcess } from '../../../src/testing/cluster/client-process.ts'
import type { Cluster } from '../../../test/simulator/cluster/cluster.ts'
import type { ProcessTraits } from '../../../src/testing/cluster/simulated-processes.ts'
import { OperatingSystem } from './operating-system.ts'

/** Lock processes for a single service: one for the instance that is ending, one for the next, and one for a stray. */
const lockProcesses = 3
const retryMs = 500
const firstPort = 20_000

export class RunnerMachine {
  readonly name: string
  readonly labels: Readonly<Record<string, string>>
  readonly runner: ClientProcess
  readonly system: OperatingSystem
  /** The names of all its processes that use the network. */
  readonly names: readonly string[]
  isPlanner = false
  /** Pending faults, triggered by the next start of a process and by the next write of the planner. */
  readonly atNext: { start?: (() => void) | undefined; write?: (() => void) | undefined } = {}
  private readonly number: number
  private readonly cluster: Cluster
  private readonly logger: Logger
  private readonly records = new Map<string, InstanceRecord>()
  private readonly installed = new Set<string>()
  private lastId: string | undefined

  /** The first two machines have the label `zone=a`. The runner does not run yet. */
  constructor(number: number, cluster: Cluster, traits: ProcessTraits) {
    const name = machineName(number)
    const { guests } = cluster
    const locks = Array.from({ length: lockProcesses }, (_, at) => guests.client(`${name}l${at + 1}`, traits))
    this.name = name
    this.number = number
    this.cluster = cluster
    this.labels = { zone: number <= 2 ? 'a' : 'b' }
    this.logger = guests.logger(name)
    this.runner = guests.client(name, traits)
    this.system = new OperatingSystem(name, cluster, locks)
    this.names = [name, ...locks.map((one) => one.name)]
    this.runner.kill()
    this.runner.onStart = () => void this.live()
    cluster.machines.push(this)
  }

  /** Resumes or starts the runner, and cancels the pending faults. */
  wake(): void {
    this.atNext.start = undefined
    this.atNext.write = undefined
    this.runner.resume()
    this.runner.start()
  }

  killRunner(): void {
    this.runner.kill()
    this.isPlanner = false
  }

  powerOff(): void {
    this.killRunner()
    this.system.powerOff()
  }

  private async live(): Promise<void> {
    const { name, cluster, logger, labels, system } = this
    const client = await this.connected()
    const { clock, scheduler, random } = this.runner.ports
    const recorded = [...this.records.values()]
    const running = recorded.filter(({ mark }) => system.runs(mark)).length
    const machine = this.machine()
    if (running > 0) cluster.coverage.hit('runner: process adopted', running)
    if (recorded.some(({ mark }) => !system.runs(mark) && machine.processes.markOf(mark.pid) !== undefined)) {
      cluster.coverage.hit('runner: pid of a record given out again')
    }
    let adopted = 0
    const metrics: Metrics = {
      ...silentMetrics,
      add(metric) {
        if (metric === 'nitrostate_runner_adoptions_total') adopted++
        if (metric === 'nitrostate_runner_strays_total') cluster.coverage.hit('runner: stray killed')
      },
      set: (metric, value) => {
        if (metric === 'nitrostate_runner_is_planner') this.isPlanner = value === 1
      },
    }
    const { entered } = startHost({
      client,
      machine,
      preparer: this.preparer(),
      clock,
      scheduler,
      random,
      logger,
      metrics,
      name,
      host: { memoryMb: 4_096, labels, node: '24.0.0', address: `${name}:1` },
      apps: { listen: '127.0.0.1', advertise: '127.0.0.1' },
    })
    cluster.checkers.told({ kind: 'runner began', machine: name, running, adopted })
    try {
      await entered
    } catch (error) {
      if (!isNitroError(error)) throw error
      // The process ends, and the system starts it again.
      cluster.note(name, `the runner ends: ${error.message}`)
      this.killRunner()
      return this.runner.start()
    }
    const txn = (): ReturnType<Client['store']['txn']> => {
      this.strike('write')
      return client.store.txn()
    }
    await runPlanner({
      host: name,
      scheduler,
      logger,
      metrics,
      signal: new AbortController().signal,
      client: {
        sync: client.sync,
        admin: client.admin,
        store: { follow: client.store.follow.bind(client.store), txn },
      },
      clock: { monotonicMs: () => clock.monotonicMs(), wallMs: () => plannerWallMs(this.number, cluster.time.nowMs) },
    })
  }

  private async connected(): Promise<Client> {
    for (;;) {
      try {
        return await this.runner.connect()
      } catch (error) {
        if (!isNitroError(error)) throw error
        await this.pause(retryMs)
      }
    }
  }

  private machine(): Machine {
    const { records, system, lastId: formerId } = this
    const id = `${this.name}boot${system.boot}`
    this.lastId = id
    return {
      id,
      formerId,
      environment: {},
      processes: system.port(this.runner.life, () => this.strike('start')),
      records: {
        all: () => [...records.values()],
        write: (record) => void records.set(placedKey(record.place), record),
        remove: (place) => void records.delete(placedKey(place)),
      },
      probes: {
        freePort(taken) {
          let port = firstPort
          while (taken.has(port) || system.answers(port)) port++
          return Promise.resolve(port)
        },
        responds: () => Promise.resolve(true),
        answering: (port) => Promise.resolve(system.answers(port) ? `127.0.0.1:${port}` : undefined),
      },
      openLog: () => ({ say() {}, flush() {}, begin() {}, lastLines: () => [], close() {} }),
    }
  }

  private preparer(): Preparer {
    return {
      prepare: async ({ release }) => {
        const code = release.env[codeVariable] ?? ''
        await this.pause(this.installed.has(code) ? 1 : 300)
        if (code.startsWith('unbuildable')) throw new NitroError('BuildFailed', `${code} can't be installed`)
        this.installed.add(code)
        return { directory: code, command: ['node', '.'], environment: release.env }
      },
      keepOnly: () => Promise.resolve(),
    }
  }

  private strike(moment: keyof RunnerMachine['atNext']): void {
    const fault = this.atNext[moment]
    this.atNext[moment] = undefined
    fault?.()
  }

  private pause(ms: number): Promise<void> {
    return new Promise((resolve) => void this.runner.life.scheduler.after(ms, resolve))
  }
}
