/** What one test of the conformance suites for broadcasts and streams works with: adapters, apps, and waiting for them. */
import { inspect, isDeepStrictEqual } from 'node:util'
import { hex, silentLogger, systemClock, systemRandom, systemScheduler } from '../../../../base/index.ts'
import type { BasicLogger, Clock, Scheduler } from '../../../../base/index.ts'
import { inTime, pause } from '../../../waiting/index.ts'
import { repeatedWithin } from '../adapter-requests.ts'
import type { App, AppOptions } from '../api.ts'
import { createApp } from '../app.ts'
import { systemHost } from '../host.ts'
import type { TestFunction } from './test-function.ts'

/** A broker for one test. Tests can share a broker, because each has a namespace of its own. */
export interface MessagingFixture<Adapter> {
  /** Makes the adapter of one more app. If it has a method `close`, that is called at the end of the test. */
  adapter(): Adapter | Promise<Adapter>
  /** Further options for the apps of the test. */
  readonly options?: AppOptions<BasicLogger>
  /** Called at the end of the test. */
  close?(): unknown
  /** Replaces the system's clock and timers. */
  readonly time?: Clock & Scheduler
}

export type Cases<Adapter> = Readonly<Record<string, (trial: MessagingTrial<Adapter>) => Promise<void>>>

/** Only a test that fails waits this long. */
const patienceMs = 120_000
const pollMs = 50

export function declareCases<Adapter>(
  test: TestFunction,
  factory: () => MessagingFixture<Adapter> | Promise<MessagingFixture<Adapter>>,
  cases: Cases<Adapter>,
): void {
  for (const [name, run] of Object.entries(cases)) test(name, async () => new MessagingTrial(await factory()).run(run))
}

export class MessagingTrial<Adapter> {
  readonly namespace: string = `test-${hex(systemRandom.bytes(6))}`
  readonly clock: Clock
  readonly scheduler: Scheduler
  private readonly fixture: MessagingFixture<Adapter>
  private readonly ending = new AbortController()
  private readonly apps: App[] = []
  private readonly adapters: Adapter[] = []

  constructor(fixture: MessagingFixture<Adapter>) {
    this.fixture = fixture
    this.clock = fixture.time ?? systemClock
    this.scheduler = fixture.time ?? systemScheduler
  }

  /** Aborts at the end of the test. */
  get signal(): AbortSignal {
    return this.ending.signal
  }

  async adapter(): Promise<Adapter> {
    const adapter = await this.fixture.adapter()
    this.adapters.push(adapter)
    return adapter
  }

  /** An app with an adapter of its own in this option. The process's variables don't apply to it. */
  async app(option: 'broadcasts' | 'streams', namespace: string = this.namespace): Promise<App> {
    const { clock, scheduler, fixture } = this
    const app = createApp({
      logger: silentLogger,
      timeoutMs: patienceMs / 2,
      ...fixture.options,
      namespace,
      [option]: await this.adapter(),
      ports: { clock, scheduler, host: { ...systemHost, environment: {} }, ...fixture.options?.ports },
    })
    this.apps.push(app)
    return app
  }

  /** Repeats a request as an app would. */
  ask<T>(request: () => Promise<T>): Promise<T> {
    return repeatedWithin(this.scheduler, { timeoutMs: patienceMs / 2, signals: [this.signal] }, request)
  }

  async until(what: string, look: () => unknown, expected: unknown = true): Promise<void> {
    const endMs = this.clock.monotonicMs() + patienceMs / 2
    for (let found = await look(); !isDeepStrictEqual(found, expected); found = await look()) {
      if (this.clock.monotonicMs() > endMs)
        throw new Error(`${what}: ${inspect(found)} instead of ${inspect(expected)}`)
      await this.pass(pollMs)
    }
  }

  async pass(ms: number): Promise<void> {
    await pause(this.scheduler, ms, this.signal)
    this.signal.throwIfAborted()
  }

  async run(test: (trial: this) => Promise<void>): Promise<void> {
    try {
      await inTime(
        this.scheduler,
        patienceMs,
        test(this),
        undefined,
        () => new Error(`the test took over ${patienceMs} ms`),
      )
    } finally {
      this.ending.abort()
      await Promise.allSettled(this.apps.map((app) => app.close()))
      await Promise.allSettled(this.adapters.map(async (one) => (Object(one) as { close?(): unknown }).close?.()))
      await this.fixture.close?.()
    }
  }
}

export const upTo = (count: number): number[] => Array.from({ length: count }, (_, at) => at)

/** Has whatever could end a header, a subject or a quotation. */
export const awkwardText = ' a.b *>\r\nNats-Msg-Id: 1\0"%41 ü🙂 '
