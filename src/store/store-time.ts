/** The time of a store's host. */
import { dateDiffersFromMachine, systemClock } from '../../base/index.ts'
import type { Clock, Scheduler } from '../../base/index.ts'
import type { UpdatePorts } from './conditional.ts'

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

/** While a test fakes `Date`, that is the wall time of every store. */
export function createStoreTime(ports: UpdatePorts, afterWhileOpen: StoreTime['afterWhileOpen']): StoreTime {
  const { clock, scheduler, defaultTimeoutMs = 10_000 } = ports
  const followsDate = (): boolean => clock === systemClock || dateDiffersFromMachine()
  const wallMs = (): number => (followsDate() ? systemClock.wallMs() : Math.floor(clock.wallMs()))
  return {
    clock: { monotonicMs: () => clock.monotonicMs(), wallMs },
    scheduler,
    afterWhileOpen,
    defaultTimeoutMs,
    dateAheadMs: () => (followsDate() ? 0 : systemClock.wallMs() - wallMs()),
  }
}
