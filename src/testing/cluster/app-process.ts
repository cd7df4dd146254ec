/**
 * Runs an app as a simulated process of a virtual cluster. After each start it connects and creates the app again, as a
 * real process does.
 */
import { NitroError, OptionRules, isNitroError, withChild } from '../../../base/index.ts'
import type { BasicLogger, Logger } from '../../../base/index.ts'
import type { Client } from '../../client/index.ts'
import { createApp } from '../../platform/service/index.ts'
import type { App, AppOptions } from '../../platform/service/index.ts'
import type { ClientProcess } from './client-process.ts'
import type { Loopback } from '../runtime/loopback.ts'
import type { Life } from '../runtime/process.ts'

/** `createApp` checks the other options when the app starts. */
const simulatedRules = new OptionRules<Pick<SimulatedAppOptions, 'setUp'>>({ setUp: 'function' })

type AdapterOption = 'discovery' | 'records' | 'broadcasts' | 'streams'

/** Adapters are objects here, because an address would lead out of the simulation. */
type AdapterObjects = { readonly [Name in AdapterOption]?: Exclude<AppOptions[Name], string> }

/** Options of an app in a virtual cluster, which gives it its connection and its ports. */
export interface SimulatedAppOptions<Log extends BasicLogger = Logger>
  extends Omit<AppOptions<Log>, 'cluster' | 'ports' | AdapterOption>, AdapterObjects {
  /**
   * Registers the app's handlers each time its process starts: `(app) => app.handle({ ... })`. Time is virtual, so
   * handlers must take their timers and their clock from `life`.
   */
  readonly setUp?: ((app: App, life: Life) => unknown) | undefined
}

/** How long a process waits before it tries again to reach the cluster. */
const retryMs = 100

interface PendingStop {
  readonly promise: Promise<void>
  readonly resolve: () => void
}

/** An app that can be started, stopped, killed, paused and cut off, as a node can. */
export class AppProcess {
  readonly name: string
  private readonly process: ClientProcess
  private readonly machine: Loopback
  private readonly logger: Logger
  private readonly options: SimulatedAppOptions<BasicLogger>
  private opened: { readonly app: App; readonly client: Client } | undefined
  private starting: Promise<App> | undefined
  private rejectStart: (error: NitroError) => void = () => undefined
  private ended: PendingStop | undefined

  constructor(process: ClientProcess, machine: Loopback, logger: Logger, options: SimulatedAppOptions<BasicLogger>) {
    simulatedRules.check(options, 'app')
    this.name = process.name
    this.process = process
    this.machine = machine
    this.logger = logger
    this.options = options
  }

  /** The app that the process is running now. Throws `Closed` while there is none. */
  get app(): App {
    if (this.opened !== undefined) return this.opened.app
    throw new NitroError('Closed', `${this.name} does not run; begin with await cluster.answer(${this.name}.start())`)
  }

  /** Where the app listens; undefined while it does not. */
  get address(): string | undefined {
    return this.opened?.app.address
  }

  /** Whether the process runs; it may be paused. */
  get running(): boolean {
    return this.starting !== undefined
  }

  /** The name of the app's own service, from its options. */
  get service(): string | undefined {
    return this.options.name
  }

  get paused(): boolean {
    return this.process.paused
  }

  /**
   * Starts the process, unless it runs. Resolves with the app when others can call it, which may take until the cluster answers. Rejects as
   * `start` of the app does, and with `Closed` if the process is killed before.
   */
  start(): Promise<App> {
    const starting = this.ended?.promise.then(() => this.start()) ?? this.starting ?? this.begin()
    // Callers need not await the start; `running` shows whether it has failed.
    starting.catch(() => undefined)
    return starting
  }

  private begin(): Promise<App> {
    this.process.start()
    this.starting = new Promise<App>((resolve, reject) => {
      this.rejectStart = reject
      this.open().then(resolve, (error: unknown) => {
        reject(error)
        this.kill()
      })
    })
    return this.starting
  }

  private async open(): Promise<App> {
    const { setUp, ...options } = this.options
    const logger = withChild(options.logger ?? this.logger)
    const client = await this.connect()
    const { clock, scheduler, random, transport } = this.process.ports
    const app = createApp({
      ...options,
      logger,
      cluster: client,
      ports: {
        clock,
        scheduler,
        random,
        transport: this.machine.transport(this.name, transport),
        host: { environment: {}, logger, readFile: () => Promise.resolve(undefined), onEnd: () => () => undefined },
      },
    })
    this.opened = { app, client }
    await setUp?.(app, this.process.life)
    await app.start()
    return app
  }

  private async connect(): Promise<Client> {
    for (;;) {
      try {
        return await this.process.connect()
      } catch (error) {
        if (!isNitroError(error) || !error.retryable) throw error
        await new Promise<void>((resolve) => void this.process.life.scheduler.after(retryMs, resolve))
      }
    }
  }

  /** Ends the process as SIGTERM does: the app drains, so no call is lost. Resolves when the process has ended. */
  stop(): Promise<void> {
    if (this.ended !== undefined || !this.running) return this.ended?.promise ?? Promise.resolve()
    let resolve = (): void => undefined
    const promise = new Promise<void>((run) => (resolve = run))
    this.ended = { promise, resolve }
    this.process.life.enter('signal', 0, () => void this.end())
    return promise
  }

  private async end(): Promise<void> {
    try {
      await this.opened?.app.close()
      await this.opened?.client.close()
    } catch (error) {
      this.logger.error({ reason: String(error) }, 'an app ended with an error')
    }
    this.kill()
  }

  /** Kills the process: no more code of this life runs. */
  kill(): void {
    if (!this.running) return
    this.process.kill()
    this.machine.left(this.name)
    this.starting = undefined
    this.opened = undefined
    this.rejectStart(new NitroError('Closed', `${this.name} ended before its app had started`))
    this.ended?.resolve()
    this.ended = undefined
  }

  /** Pauses the process, as SIGSTOP does, while its clocks go on. */
  pause(): void {
    if (this.running) this.process.pause()
  }

  resume(): void {
    this.process.resume()
  }
}
