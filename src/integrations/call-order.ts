/**
 * Makes the calls of one process on one key take effect in their order, as on one connection to Redis.
 *
 * The store may reorder requests that are in flight together, when it retries them. So a key has one turn at a time. A call on an idle
 * key begins at once. The calls that arrive during a turn wait, and the next turn takes them all, so that they can share a request:
 *
 *     calls   add 1   add 1  add 1  add 1      get
 *     turns   [ add 1                  ][ add 3       ][ get ]
 *
 * A turn whose write has timed out lasts until that write can no longer overtake the next one.
 * All ready stores on one node or client share these turns. An idle key takes no memory, and a call that waits has a deadline.
 * A node or client that closes gives the calls that have been made a moment to end.
 */
import { NitroError, timerMsMax } from '../../base/index.ts'
import type { Timer } from '../../base/index.ts'
import { whenOrdered } from '../api/codec.ts'
import type { Store } from '../api/index.ts'
import { type StoreTime, hostOf, timeOf } from '../store/index.ts'
import { Pacer } from '../waiting/index.ts'
import { CallTimeout, timedOut } from './call-timeout.ts'

/** A call whose turn has come. Only its first outcome counts. */
export interface Call<Input, Result> {
  readonly input: Input
  resolve(result: Result): void
  reject(error: unknown): void
}

/**
 * Carries out one or more calls on a key, with the outcome that they would have one after the other. It must settle each call, or throw,
 * which rejects the rest. The turn lasts until it returns, so it must await all its requests, and never a call of the order on that key.
 */
export type Perform<Input, Result> = (key: string, calls: readonly Call<Input, Result>[]) => Promise<void>

/** As many as the requests that a node or client may have. */
const waitingMax = 65_536
/** A library awaits a few times before it passes a call on, so a call that was made just before a close arrives after it. */
const arrivalSteps = 32

export class CallOrder {
  readonly #turns: Turns
  readonly #time: StoreTime
  readonly #timeout: CallTimeout | undefined
  /** How long a call may wait. Without a limit, the timeouts of successive turns would add up in an outage. */
  readonly #waitMs: number

  /** With `timeoutMs`, every call has that limit, and fails at once in a known outage. Throws `InvalidArgument`. */
  constructor(store: Store, timeoutMs?: number) {
    this.#time = timeOf(store)
    this.#timeout = timeoutMs === undefined ? undefined : new CallTimeout(store, timeoutMs)
    this.#waitMs = timeoutMs ?? Math.min(this.#time.defaultTimeoutMs, timerMsMax)
    this.#turns = hostOf(store).shared(createTurns, store)
  }

  /**
   * Runs a call after all earlier calls on its key, reads included. Successive calls share a turn if their `perform` is the same
   * function, so create one for all kinds of calls, and only once. A call whose time ends before its turn is never performed.
   */
  run<Input, Result>(key: string, input: Input, perform: Perform<Input, Result>): Promise<Result> {
    return new Promise((resolve, reject) => {
      const turns = this.#turns
      this.#timeout?.checkReachable()
      const mustWait = turns.isBusy(key)
      if (mustWait && turns.waiting >= waitingMax)
        throw new NitroError('Overloaded', `${waitingMax} calls wait for earlier calls on their keys`, {
          executed: 'no',
        })
      const call = new PendingCall(input, perform, resolve, reject, mustWait ? turns.pacer : undefined)
      const expire = (): void => call.reject(timedOut(this.#waitMs, turns.drop(key, call) ? 'no' : 'maybe'))
      call.timer =
        this.#timeout?.start(key, expire) ?? (mustWait ? this.#time.scheduler.after(this.#waitMs, expire) : undefined)
      turns.add(key, call)
    })
  }

  /** Runs `work`, such as a `clear`, after all earlier calls on keys with this prefix, and before all later ones. */
  exclusive<Result>(prefix: string, work: () => Promise<Result>): Promise<Result> {
    return this.#limited(prefix, () => this.#inTime((begin) => this.#turns.exclusive(prefix, () => begin().then(work))))
  }

  /** Resolves when the earlier calls on keys with this prefix have ended, so that a listing sees them. Later calls do not wait. */
  settled(prefix: string): Promise<void> {
    return this.#limited(prefix, () => this.#inTime((begin) => this.#turns.reach(prefix).then(begin)))
  }

  /** Gives only the time limit to work that needs no turn, such as reading a page of a listing. */
  unordered<Result>(key: string, work: () => Promise<Result>): Promise<Result> {
    return this.#limited(key, work)
  }

  /** Limits the wait for earlier calls. `enqueue` calls `begin` once they have ended, which rejects if that is too late. */
  #inTime<Result>(enqueue: (begin: () => Promise<void>) => Promise<Result>): Promise<Result> {
    return new Promise((resolve, reject) => {
      const { clock, scheduler } = this.#time
      let untilMs = clock.monotonicMs() + this.#waitMs
      const timer = scheduler.after(this.#waitMs, () => {
        untilMs = -Infinity
        reject(timedOut(this.#waitMs, 'no'))
      })
      const begin = async (): Promise<void> => {
        timer.cancel()
        if (clock.monotonicMs() >= untilMs) throw timedOut(this.#waitMs, 'no')
      }
      enqueue(begin).then(resolve, reject)
    })
  }

  #limited<Result>(key: string, work: () => Promise<Result>): Promise<Result> {
    return new Promise((resolve, reject) => {
      this.#timeout?.checkReachable()
      const result = work()
      const timer = this.#timeout?.start(key, () => reject(timedOut(this.#waitMs, 'maybe')))
      void result.then(resolve, reject).finally(() => timer?.cancel())
    })
  }
}

/** What waits for a turn. */
interface Waiter {
  perform(key: string, calls: readonly Waiter[]): Promise<unknown>
  reject(error: unknown): void
}

class PendingCall<Input, Result> implements Call<Input, Result>, Waiter {
  readonly input: Input
  readonly perform: Waiter['perform']
  timer: Timer | undefined
  readonly #resolve: (result: Result) => void
  readonly #reject: (error: unknown) => void
  /** One answer may settle thousands of calls that waited, and their callers must not all run in one step. */
  readonly #pacer: Pacer | undefined

  constructor(
    input: Input,
    perform: Perform<Input, Result>,
    resolve: (result: Result) => void,
    reject: (error: unknown) => void,
    pacer: Pacer | undefined,
  ) {
    this.input = input
    this.perform = perform as unknown as Waiter['perform']
    this.#resolve = resolve
    this.#reject = reject
    this.#pacer = pacer
  }

  resolve(result: Result): void {
    this.#settle(this.#resolve, result)
  }

  reject(error: unknown): void {
    this.#settle(this.#reject, error)
  }

  #settle<T>(settle: (outcome: T) => void, outcome: T): void {
    this.timer?.cancel()
    if (this.#pacer === undefined) settle(outcome)
    else this.#pacer.run(() => settle(outcome))
  }
}

/** Holds up the keys with a prefix until some exclusive work has ended. */
interface Barrier {
  /** Never rejects. */
  readonly ended: Promise<unknown>
  /** The keys whose lines wait for it. All other calls on its prefix end before it does. */
  readonly heldKeys: Set<string>
}

function createTurns(store: Store): Turns {
  const turns = new Turns(new Pacer(timeOf(store)))
  hostOf(store).finishCalls = async () => {
    for (let step = 0; step < arrivalSteps; step++) await Promise.resolve()
    await turns.reach('')
  }
  return turns
}

class Turns {
  readonly pacer: Pacer
  /** The size of all lines. */
  waiting = 0
  /** Each key that has a turn under way, with the line of those who wait, in their order. */
  readonly #lines = new Map<string, Set<Waiter> | undefined>()
  /** The latest barrier of each prefix, which ends after the earlier ones. */
  readonly #barriers = new Map<string, Barrier>()

  constructor(pacer: Pacer) {
    this.pacer = pacer
  }

  isBusy(key: string): boolean {
    if (this.#lines.has(key)) return true
    for (const prefix of this.#barriers.keys()) if (key.startsWith(prefix)) return true
    return false
  }

  add(key: string, waiter: Waiter): void {
    for (const [prefix, { ended, heldKeys }] of this.#barriers) {
      if (!key.startsWith(prefix) || heldKeys.has(key)) continue
      heldKeys.add(key)
      this.#append(
        key,
        step(() => ended),
      )
    }
    this.#append(key, waiter)
  }

  /** Returns whether the waiter was still in its line. */
  drop(key: string, waiter: Waiter): boolean {
    if (this.#lines.get(key)?.delete(waiter) !== true) return false
    this.waiting--
    return true
  }

  /** Resolves when all that is now under way or waiting on a prefix has ended. */
  async reach(prefix: string): Promise<void> {
    const earlier: Promise<unknown>[] = []
    for (const [other, { ended }] of this.#barriers)
      if (prefix.startsWith(other) || other.startsWith(prefix)) earlier.push(ended)
    for (const key of this.#barriers.get(prefix)?.heldKeys ?? this.#lines.keys()) {
      if (key.startsWith(prefix))
        earlier.push(
          new Promise<void>((arrive) =>
            this.#append(
              key,
              step(async () => arrive()),
            ),
          ),
        )
    }
    await Promise.all(earlier)
  }

  exclusive<Result>(prefix: string, work: () => Promise<Result>): Promise<Result> {
    const result = this.reach(prefix).then(work)
    const lift = (): void => {
      if (this.#barriers.get(prefix) === barrier) this.#barriers.delete(prefix)
    }
    const barrier: Barrier = { ended: result.catch(whenOrdered).then(lift), heldKeys: new Set() }
    this.#barriers.set(prefix, barrier)
    return result
  }

  #append(key: string, waiter: Waiter): void {
    if (!this.#lines.has(key)) return void this.#serve(key, waiter)
    this.#lines.set(key, (this.#lines.get(key) ?? new Set<Waiter>()).add(waiter))
    this.waiting++
  }

  async #serve(key: string, first: Waiter): Promise<void> {
    this.#lines.set(key, undefined)
    for (let turn = [first]; turn[0] !== undefined; turn = this.#nextTurn(key)) {
      try {
        await turn[0].perform(key, turn)
      } catch (error) {
        for (const waiter of turn) waiter.reject(error)
        await whenOrdered(error)
      }
    }
    this.#lines.delete(key)
  }

  #nextTurn(key: string): Waiter[] {
    const turn: Waiter[] = []
    for (const waiter of this.#lines.get(key) ?? []) {
      if (waiter.perform !== (turn[0] ?? waiter).perform) break
      this.drop(key, waiter)
      turn.push(waiter)
    }
    return turn
  }
}

/** A turn of its own, which no caller awaits. */
function step(work: () => Promise<unknown>): Waiter {
  return { perform: () => work(), reject: () => {} }
}
