/** The time of a store, for code that is given nothing but the store. */
import { dateDiffersFromMachine, systemClock, systemScheduler } from '../../base/index.ts'
import type { Clock, Scheduler, Timer } from '../../base/index.ts'
import type { Store } from '../api/index.ts'
import type { UpdatePorts } from './conditional.ts'
import { EngineStore } from './store.ts'

export interface StoreTime {
  readonly clock: Clock
  readonly scheduler: Scheduler
  /** A timer for background work, which must not keep the process alive once the node or client has closed. */
  readonly afterWhileOpen: (delayMs: number, run: () => void) => void
  /** How far `Date` is ahead of the clock. Frameworks make and read their dates by `Date`, even under virtual time. */
  readonly dateAheadMs: () => number
  /** How long a request may take unless it has a limit of its own. */
  readonly defaultTimeoutMs: number
}

/** The background timers of each engine. */
const timersOfEngines = new WeakMap<object, Set<Timer> | 'closed'>()

/** A store of another make has the system's time. While a test fakes `Date`, that is the wall time of every store. */
export function timeOf(store: Store | undefined): StoreTime {
  const ports: Pick<UpdatePorts, 'clock' | 'scheduler' | 'defaultTimeoutMs'> =
    store instanceof EngineStore ? EngineStore.portsOf(store) : { clock: systemClock, scheduler: systemScheduler }
  const { clock, scheduler, defaultTimeoutMs = 10_000 } = ports
  const followsDate = (): boolean => clock === systemClock || dateDiffersFromMachine()
  const wallMs = (): number => (followsDate() ? systemClock.wallMs() : Math.floor(clock.wallMs()))
  return {
    clock: { monotonicMs: () => clock.monotonicMs(), wallMs },
    scheduler,
    afterWhileOpen: (delayMs, run) => afterWhileOpen(store, scheduler, delayMs, run),
    defaultTimeoutMs,
    dateAheadMs: () => (followsDate() ? 0 : systemClock.wallMs() - wallMs()),
  }
}

function afterWhileOpen(store: Store | undefined, scheduler: Scheduler, delayMs: number, run: () => void): void {
  if (!(store instanceof EngineStore)) return void scheduler.after(delayMs, run)
  const engine = EngineStore.engineOf(store)
  const timers = timersOfEngines.get(engine) ?? new Set()
  if (timers === 'closed') return
  const timer = scheduler.after(delayMs, () => {
    timers.delete(timer)
    run()
  })
  timersOfEngines.set(engine, timers.add(timer))
}

/** Call when the node or client of this store has closed. */
export function endBackgroundTimers(store: Store): void {
  if (!(store instanceof EngineStore)) return
  const engine = EngineStore.engineOf(store)
  const timers = timersOfEngines.get(engine) ?? []
  if (timers !== 'closed') for (const timer of timers) timer.cancel()
  timersOfEngines.set(engine, 'closed')
}
