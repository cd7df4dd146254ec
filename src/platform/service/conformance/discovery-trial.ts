/** What one test of the conformance suite for discovery works with: apps' sources of instances, and waiting for them. */
import { isDeepStrictEqual, inspect } from 'node:util'
import { hex, silentLogger, systemClock, systemRandom, systemScheduler } from '../../../../base/index.ts'
import type { Clock, Scheduler } from '../../../../base/index.ts'
import { inTime, pause } from '../../../waiting/index.ts'
import type { Discovery, Instance, InstanceWatch, Registration, Source } from '../discovery/discovery.ts'

/** A registry for one test. */
export interface DiscoveryFixture {
  /** The adapter. The suite opens it once for each app that it plays. */
  readonly discovery: Discovery
  /** With `lists` other than `registered`: makes these the only addresses of `greeter` or `greeter-2`. */
  publish?(service: string, addresses: readonly string[]): unknown
  /** With `outages`: makes the registry unreachable. */
  stop?(): unknown
  /** With `outages`: ends the outage. */
  start?(): unknown
  /** Called at the end of the test. */
  close?(): unknown
  /** Replaces the system's clock and timers. */
  readonly time?: Clock & Scheduler
}

/** A watch, and the list as of its last notification. */
export interface Follower {
  readonly watch: InstanceWatch
  instances: readonly Instance[]
  notifications: number
}

/** Only a test that fails waits this long. */
const patienceMs = 120_000
const pollMs = 100

export class DiscoveryTrial {
  readonly fixture: DiscoveryFixture
  /** Differs for each test, so that tests can share a registry. */
  readonly namespace = `test-${hex(systemRandom.bytes(6))}`
  private readonly clock: Clock
  private readonly scheduler: Scheduler
  private readonly sources = new Set<Source>()
  /** The timers of crashed apps. They run at the end, so that those apps can be closed. */
  private held: (() => void)[] | undefined = []
  private readonly registrations = new Map<string, Registration>()

  constructor(fixture: DiscoveryFixture) {
    this.fixture = fixture
    this.clock = fixture.time ?? systemClock
    this.scheduler = fixture.time ?? systemScheduler
  }

  /** Opens the adapter for another app. Its timers stop when `isCrashed` says so. */
  open(namespace: string = this.namespace, isCrashed: () => boolean = () => false): Source {
    const scheduler: Scheduler = {
      after: (delayMs, run) => {
        let isCancelled = false
        const due = (): void => void (isCancelled || run())
        const timer = this.scheduler.after(delayMs, () => (isCrashed() && this.held ? void this.held.push(due) : due()))
        return {
          cancel() {
            isCancelled = true
            timer.cancel()
          },
        }
      },
      endOfTurn: (run) => this.scheduler.endOfTurn(run),
    }
    const ports = { clock: this.clock, scheduler, random: systemRandom, logger: silentLogger, namespace }
    const source = this.fixture.discovery.open(ports)
    this.sources.add(source)
    return source
  }

  async register(instances: readonly Instance[], source: Source = this.open()): Promise<Registration> {
    if (source.register === undefined) throw new Error('the adapter has no register; set the option lists')
    return this.inTime('register', source.register(instances))
  }

  /** Makes these the only instances of a service, in the way that the adapter supports. */
  async set(service: string, addresses: readonly string[]): Promise<void> {
    if (this.fixture.publish !== undefined) return void (await this.fixture.publish(service, addresses))
    const wanted = new Map(addresses.map((address) => [`${service} ${address}`, address]))
    for (const [key, registration] of this.registrations) {
      if (!key.startsWith(`${service} `) || wanted.delete(key)) continue
      this.registrations.delete(key)
      await registration.close()
    }
    for (const [key, address] of wanted) this.registrations.set(key, await this.register([exampleAt(service, address)]))
  }

  /** Follows a service as another app would, and waits for the first list. */
  async follow(service: string, source: Source = this.open()): Promise<Follower> {
    let hasReturned = false
    const watch: InstanceWatch = source.follow(service, () => {
      if (!hasReturned) throw new Error('follow has called changed before it returned')
      follower.instances = watch.now?.instances ?? []
      follower.notifications++
    })
    const follower: Follower = { watch, instances: [], notifications: 0 }
    hasReturned = true
    await this.inTime(`the first list of ${service}`, watch.first)
    if (watch.now === undefined) throw new Error('first has resolved, but now is undefined')
    follower.instances = watch.now.instances
    return follower
  }

  /** Waits until the follower has been told of exactly these addresses. */
  sees(follower: Follower, addresses: readonly string[]): Promise<void> {
    return this.until('the addresses', () => addressesOf(follower.instances), [...addresses].sort())
  }

  async until(what: string, look: () => unknown, expected: unknown): Promise<void> {
    const endMs = this.clock.monotonicMs() + patienceMs
    for (let found = await look(); !isDeepStrictEqual(found, expected); found = await look()) {
      if (this.clock.monotonicMs() > endMs)
        throw new Error(`${what}: ${inspect(found)} instead of ${inspect(expected)}`)
      await this.pass(pollMs)
    }
  }

  pass(ms: number): Promise<void> {
    return pause(this.scheduler, ms)
  }

  async end(source: Source): Promise<void> {
    this.sources.delete(source)
    await this.inTime('close', source.close())
  }

  async close(): Promise<void> {
    const { held = [] } = this
    this.held = undefined
    for (const run of held) run()
    try {
      await Promise.all([...this.sources].map((source) => this.end(source)))
    } finally {
      await this.fixture.close?.()
    }
  }

  private inTime<T>(what: string, work: Promise<T>): Promise<T> {
    return inTime(this.scheduler, patienceMs, work, undefined, () => new Error(`${what} took over ${patienceMs} ms`))
  }
}

export function exampleAt(service: string, address: string): Instance {
  return { id: hex(systemRandom.bytes(8)), service, address, user: undefined, version: '1.0.0', metadata: {} }
}

export function addressesOf(instances: readonly Instance[]): readonly string[] {
  return instances.map(({ address }) => address).sort()
}
