/** The node or client behind a store, for code that is given nothing but the store, as the ready stores are. It is not public. */
import { systemClock, systemScheduler } from '../../base/index.ts'
import type { Timer } from '../../base/index.ts'
import type { Engine, Store } from '../api/index.ts'
import { atMost } from '../waiting/index.ts'
import type { UpdatePorts } from './conditional.ts'
import { type StoreTime, createStoreTime } from './store-time.ts'

/** How long a close waits for the cluster. The calls that are left then fail with `Closed`. */
const finishMs = 1_000

const systemPorts: UpdatePorts = { clock: systemClock, scheduler: systemScheduler }

export class StoreHost {
  /** Undefined for a store of another make, whose cluster cannot be asked. */
  readonly engine: Engine | undefined
  readonly time: StoreTime
  /** Resolves when the calls that have been accepted but not yet sent have ended. It never rejects. */
  finishCalls: (() => Promise<void>) | undefined
  private readonly parts = new Map<unknown, unknown>()
  private readonly timers = new Set<Timer>()
  private isClosed = false

  constructor(engine?: Engine, ports: UpdatePorts = systemPorts) {
    this.engine = engine
    this.time = createStoreTime(ports, (delayMs, run) => this.afterWhileOpen(delayMs, run))
  }

  /** Returns the one result of `create` that all users of this host share. The function is the key, so declare it once. */
  shared<Part>(create: (store: Store) => Part, store: Store): Part {
    if (!this.parts.has(create)) this.parts.set(create, create(store))
    return this.parts.get(create) as Part
  }

  /** A node or client awaits this when it begins to close. */
  drain(): Promise<unknown> | undefined {
    return this.finishCalls && atMost(this.time.scheduler, finishMs, this.finishCalls())
  }

  /** Ends the background timers. */
  close(): void {
    this.isClosed = true
    for (const timer of this.timers) timer.cancel()
    this.timers.clear()
  }

  private afterWhileOpen(delayMs: number, run: () => void): void {
    if (this.isClosed) return
    const timer = this.time.scheduler.after(delayMs, () => {
      this.timers.delete(timer)
      run()
    })
    this.timers.add(timer)
  }
}

/** A store of another make, such as an application's wrapper, has no field for its host. */
const hostsOfOtherStores = new WeakMap<Store, StoreHost>()

/** A store and all proxies of it have the same host. That of a store of another make has the system's time, and never closes. */
export function hostOf(store: Store): StoreHost {
  if ('host' in store && store.host instanceof StoreHost) return store.host
  const host = hostsOfOtherStores.get(store) ?? new StoreHost()
  hostsOfOtherStores.set(store, host)
  return host
}

/** Without a store, it is the system's time. */
export function timeOf(store: Store | undefined): StoreTime {
  return (store === undefined ? new StoreHost() : hostOf(store)).time
}
