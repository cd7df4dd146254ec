/**
 * Test fixture: apps with streams on a virtual cluster. Each runs in a simulated process that the test can kill, pause
 * or partition.
 */
import { silentLogger } from '../../../base/index.ts'
import type { LogFields, Logger, MetricName } from '../../../base/index.ts'
import type { Client } from '../../../src/client/index.ts'
import { createApp } from '../../../src/platform/service/index.ts'
import type { App, AppOptions, Event, From, Stream } from '../../../src/platform/service/index.ts'
import type { ClientProcess } from '../../../src/testing/cluster/client-process.ts'
import { cluster } from '../../simulator/cluster/cluster.ts'
import type { Cluster, ClusterOptions } from '../../simulator/cluster/cluster.ts'

/** One incarnation of an app's process. */
export interface AppInstance {
  readonly app: App
  readonly client: Client
  readonly process: ClientProcess
  /** Never resolves once the process is killed. */
  readonly pause: (ms: number) => Promise<void>
}

/** `flagsUpTo` holds the first member back. */
type FixtureOptions = Partial<ClusterOptions> & { readonly flagsUpTo?: number }

export class StreamFixture {
  readonly world: Cluster
  readonly log: string[] = []
  readonly metrics = new Map<MetricName, number>()
  private processCount = 0

  private constructor(world: Cluster) {
    this.world = world
  }

  static async begin(size = 1, seed = 1, { flagsUpTo, ...options }: FixtureOptions = {}): Promise<StreamFixture> {
    const world = cluster(size, { seed, ...options })
    world.member('n1').flagsUpTo = flagsUpTo
    world.startAll()
    await world.until(() => world.converged(), 10_000)
    await world.run(1_000)
    return new StreamFixture(world)
  }

  get nowMs(): number {
    return this.world.clock.nowMs()
  }

  startApp(options: AppOptions = {}): Promise<AppInstance> {
    return this.answer(this.live(this.process(), options))
  }

  /** An app whose process is started again a second after each death. */
  async startRestartingApp(setUp: (instance: AppInstance) => unknown): Promise<ClientProcess> {
    const process = this.process()
    process.onStart = () => void this.live(process, {}).then(setUp, () => this.kill(process))
    setUp(await this.answer(this.live(process, {})))
    return process
  }

  /** Never resolves, so that a handler which awaits this goes no further. */
  kill(process: ClientProcess): Promise<never> {
    process.kill()
    this.outside.life.scheduler.after(1_000, () => process.start())
    return new Promise(() => undefined)
  }

  answer<T>(promise: Promise<T>): Promise<T> {
    return this.world.answer(promise)
  }

  async until(isSo: () => boolean, limitMs = 60_000): Promise<void> {
    if (await this.world.until(isSo, limitMs)) return
    throw new Error(`not so after ${limitMs} ms: ${String(isSo)}\n${this.log.join('\n')}`)
  }

  read<T>(stream: Stream<never, T>, from: From = 'earliest'): Promise<Event<T>[]> {
    const all = async (): Promise<Event<T>[]> => {
      const events: Event<T>[] = []
      for await (const event of stream.read({ from })) events.push(event)
      return events
    }
    return this.answer(all())
  }

  async values<T>(stream: Stream<never, T>, from?: From): Promise<T[]> {
    return (await this.read(stream, from)).map(({ value }) => value)
  }

  private lasting: ClientProcess | undefined
  private get outside(): ClientProcess {
    return (this.lasting ??= this.process())
  }

  private process(): ClientProcess {
    return this.world.mortalClient(`app${++this.processCount}`, [], { followLeader: true })
  }

  private async live(process: ClientProcess, options: AppOptions): Promise<AppInstance> {
    const { clock, scheduler, random } = process.ports
    const client = await process.connect()
    const tell = (fields: LogFields, message: string): void =>
      void this.log.push(`${message}: ${String(fields['reason'])}`)
    const logger: Logger = { ...silentLogger, warn: tell, error: tell, child: () => logger }
    const set = (name: MetricName, value: number): void => void this.metrics.set(name, value)
    const add = (name: MetricName, amount = 1): void => set(name, (this.metrics.get(name) ?? 0) + amount)
    const app = createApp({
      cluster: client,
      namespace: 'shop',
      logger,
      metrics: { set, add, observe() {} },
      ...options,
      ports: { clock, scheduler, random },
    })
    return { app, client, process, pause: (ms) => new Promise((resolve) => void scheduler.after(ms, resolve)) }
  }
}

export const upTo = (count: number): number[] => Array.from({ length: count }, (_, at) => at)
