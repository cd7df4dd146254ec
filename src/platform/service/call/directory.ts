/** The services that an app calls. Each is followed from its first call on, until it has not been called for a time. */
import { NitroError, asNitroError, timerMsMax } from '../../../../base/index.ts'
import type { Scheduler, Timer } from '../../../../base/index.ts'
import type { MessagePlace } from '../codecs/codec.ts'
import { endpointName, serviceName } from '../definition/names.ts'
import type { Following, Instances, Source } from '../discovery/discovery.ts'
import { instanceAt, listed } from '../discovery/fixed.ts'
import { Callees } from './callees.ts'
import type { Connections } from './connection.ts'

const sweepMs = 30_000
const idleMs = 600_000
/** Names without instances are mistakes, which should cost little. */
const emptyIdleMs = 30_000
/** While calls wait for an instance, this often somebody looks whether one can be reached. */
const pollMs = 100
/** Spellings of endpoints that are remembered for a service. */
const routesMax = 1_000

/** An endpoint as its calls need it. */
export interface Route {
  readonly service: Service
  readonly input: MessagePlace
  readonly output: MessagePlace
}

/** Waits until there may be an instance to call. */
export interface InstanceWaiter {
  retry(): void
  stopped(reason: unknown): void
}

interface DirectoryPorts {
  readonly scheduler: Scheduler
  readonly nowMs: () => number
  readonly connections: Connections
  readonly source: () => Promise<Source>
}

/** One service. */
class Service {
  /** Canonical. */
  readonly name: string
  readonly callees: Callees
  /** When it was last called. */
  usedMs = 0
  /** When the registry last had other instances; -Infinity for lists of other sources. */
  changedMs = -Infinity
  private readonly ports: DirectoryPorts
  private readonly routes = new Map<string, Route>()
  private readonly waiters = new Set<InstanceWaiter>()
  private following: Following | undefined
  /** Stands for one following, until that ends. */
  private opening: object | undefined
  /** The callees are those that the source has listed. */
  private isKnown = false
  private poll: Timer | undefined

  constructor(name: string, ports: DirectoryPorts) {
    this.name = name
    this.ports = ports
    this.callees = new Callees(ports.connections)
    this.callees.onChange = () => this.wake()
  }

  /** Throws `InvalidArgument` if this is no name of an endpoint. */
  route(typed: string): Route {
    const known = this.routes.get(typed)
    if (known !== undefined) return known
    const place = { service: this.name, endpoint: endpointName(this.name, typed) }
    const route: Route = {
      service: this,
      input: { ...place, side: 'input' },
      output: { ...place, side: 'output' },
    }
    if (this.routes.size === routesMax) this.routes.clear()
    this.routes.set(typed, route)
    return route
  }

  /** The present list; undefined before the first answer of the source, which is asked then. */
  get listed(): Instances | undefined {
    if (this.opening === undefined) this.open()
    return this.isKnown ? this.following?.now : undefined
  }

  private open(): void {
    const opening = {}
    this.opening = opening
    this.follow(opening).catch((error: unknown) => {
      if (this.opening !== opening) return
      this.end()
      const reason = asNitroError(error)
      for (const waiter of this.takeWaiters()) waiter.stopped(reason)
    })
  }

  private async follow(opening: object): Promise<void> {
    const source = await this.ports.source()
    if (this.opening !== opening) return
    const following = source.follow(this.name, () => this.changed())
    this.following = following
    await following.first
    if (this.opening === opening) this.changed()
  }

  private changed(): void {
    const now = this.following?.now
    if (now === undefined) return
    this.isKnown = true
    if (now.revision > 0) this.changedMs = this.ports.nowMs()
    this.callees.update(now.instances)
  }

  /** Calls the waiter when instances or lines have changed, and several times a second. */
  wait(waiter: InstanceWaiter): void {
    this.waiters.add(waiter)
    this.poll ??= this.ports.scheduler.after(pollMs, () => {
      this.poll = undefined
      this.wake()
    })
  }

  leave(waiter: InstanceWaiter): void {
    this.waiters.delete(waiter)
    if (this.waiters.size > 0) return
    this.poll?.cancel()
    this.poll = undefined
  }

  private wake(): void {
    if (this.waiters.size > 0) for (const waiter of this.takeWaiters()) waiter.retry()
  }

  private takeWaiters(): readonly InstanceWaiter[] {
    const waiters = [...this.waiters]
    this.waiters.clear()
    return waiters
  }

  isIdle(nowMs: number): boolean {
    const patienceMs = this.callees.all.length === 0 ? emptyIdleMs : idleMs
    return this.waiters.size === 0 && nowMs - this.usedMs > patienceMs
  }

  close(reason: unknown): void {
    const waiters = this.takeWaiters()
    this.poll?.cancel()
    this.end()
    for (const waiter of waiters) waiter.stopped(reason)
  }

  /** Ends following. The next call begins it anew. */
  end(): void {
    this.following?.close()
    this.following = undefined
    this.opening = undefined
    this.isKnown = false
    this.callees.close()
  }
}

export class Directory {
  private readonly ports: DirectoryPorts
  private readonly byTyped = new Map<string, Service>()
  private timer: Timer | undefined
  private isClosed = false

  constructor(ports: DirectoryPorts) {
    this.ports = ports
  }

  /** Throws `InvalidArgument` if this is no name of a service, `Closed`. */
  service(typed: string): Service {
    return this.byTyped.get(typed) ?? this.add(typed, serviceName(typed), this.ports)
  }

  /** The service as it is at one address, whatever instances are listed. */
  at(address: string, typed: string): Service {
    const place = `${address} ${typed}`
    const known = this.byTyped.get(place)
    if (known !== undefined) return known
    const name = serviceName(typed)
    return this.add(
      place,
      `${address} ${name}`,
      { ...this.ports, source: () => Promise.resolve(listed(() => [instanceAt(name, address)])) },
      name,
    )
  }

  private add(typed: string, key: string, ports: DirectoryPorts, name = key): Service {
    if (this.isClosed) throw new NitroError('Closed', 'the app was closed')
    const service = this.byTyped.get(key) ?? new Service(name, ports)
    service.usedMs = this.ports.nowMs()
    this.byTyped.set(key, service)
    this.byTyped.set(typed, service)
    this.timer ??= this.ports.scheduler.after(sweepMs, () => this.sweep())
    return service
  }

  /** The present instances. Rejects with `Unavailable` if the source does not answer in time, and with what it refuses. */
  list(typed: string, timeoutMs: number): Promise<Instances> {
    return new Promise((resolve, reject) => {
      const service = this.service(typed)
      service.usedMs = this.ports.nowMs()
      const timer = this.ports.scheduler.after(Math.min(timeoutMs, timerMsMax), () => {
        service.leave(waiter)
        reject(
          new NitroError('Unavailable', `the instances of ${service.name} are not known: their source does not answer`),
        )
      })
      const waiter: InstanceWaiter = {
        retry() {
          const { listed } = service
          if (listed === undefined) return service.wait(waiter)
          timer.cancel()
          resolve(listed)
        },
        stopped(reason) {
          timer.cancel()
          reject(reason)
        },
      }
      waiter.retry()
    })
  }

  private sweep(): void {
    const nowMs = this.ports.nowMs()
    for (const [typed, service] of this.byTyped) {
      if (!service.isIdle(nowMs)) continue
      service.end()
      this.byTyped.delete(typed)
    }
    this.ports.connections.sweep(nowMs)
    this.timer = this.ports.scheduler.after(sweepMs, () => this.sweep())
  }

  close(reason: unknown): void {
    this.isClosed = true
    this.timer?.cancel()
    for (const service of this.byTyped.values()) service.close(reason)
    this.byTyped.clear()
  }
}
