/**
 * Carries out the calls that share a turn on the key of a session. It reads the key once, applies the calls in memory, and writes only
 * the last value, on the condition that nobody has written since the read. No call has an outcome before that write has succeeded.
 */
import { type Clock, isNitroError } from '../../base/index.ts'
import type { Store } from '../api/index.ts'
import { key as keyTest, timeOf } from '../store/index.ts'
import { Pacer } from '../waiting/index.ts'
import type { Call, Perform } from './call-order.ts'
import { isUnreachable } from './call-timeout.ts'
import { type Expiring, unexpired } from './expiry.ts'
import type { ReadLevel } from './read-level.ts'
import type { ExpiringWrite, SharedLeases } from './shared-leases.ts'

/** The value that replaces a destroyed session. */
export const destroyed = ''

/** What a call finds under its key. */
export interface Found {
  /** A key with a value may outlast its session. */
  readonly key: 'missing' | 'destroyed' | 'value'
  /** When the key was last written. Undefined if that write belongs to this turn. */
  readonly revision?: number | undefined
  /** Gives a new copy of the record, unless the session has ended. */
  record(): Expiring<object> | undefined
}

export interface Decision {
  readonly write?: ExpiringWrite
  /** Runs when the decision has become final. It returns the call's result, or throws its error. */
  readonly finish?: () => unknown
}

export interface SessionCall {
  /** It may run more than once, and only its last decision counts. */
  decide(found: Found): Decision
  /** The call never writes. */
  readonly isRead?: boolean
  /** Saves the read for a call without a result that has its turn alone. Resolves with false if it has not carried out the call. */
  withoutRead?(): Promise<boolean>
}

type Calls = readonly Call<SessionCall, unknown>[]

/** Other processes that keep writing the key could defeat the condition for ever, whereas most single calls need none of its kind. */
const attemptsMax = 8
const callsPerStep = 100

export class SessionTurns {
  readonly #store: Store
  readonly #leases: SharedLeases
  readonly #level: ReadLevel
  readonly #clock: Clock
  readonly #pacer: Pacer

  /** `level` is for the turns that only read. */
  constructor(store: Store, leases: SharedLeases, level: ReadLevel) {
    const time = timeOf(store)
    this.#store = store
    this.#level = level
    this.#leases = leases
    this.#clock = time.clock
    this.#pacer = new Pacer(time)
  }

  readonly perform: Perform<SessionCall, unknown> = async (key, calls) => {
    if (calls.length > 1 && (await this.#together(key, calls))) return
    for (const call of calls) {
      try {
        if (call.input.withoutRead !== undefined && (await call.input.withoutRead())) call.resolve(undefined)
        else while (!(await this.#attempt(key, [call])));
      } catch (error) {
        if (isUnreachable(error)) throw error
        call.reject(error)
      }
    }
  }

  /** Resolves with false if nothing was written. The calls then run one by one, so that an error rejects only the call that causes it. */
  async #together(key: string, calls: Calls): Promise<boolean> {
    try {
      for (let attempt = 0; attempt < attemptsMax; attempt++) if (await this.#attempt(key, calls)) return true
    } catch (error) {
      if (isUnreachable(error) || (isNitroError(error) && error.executed !== 'no')) throw error
    }
    return false
  }

  /** Resolves with false if another process has written the key meanwhile. */
  async #attempt(key: string, calls: Calls): Promise<boolean> {
    const entry = await this.#store.get(key, calls.every(({ input }) => input.isRead) ? this.#level : undefined)
    let found: Found = {
      key: entry === undefined ? 'missing' : entry.value.length === 0 ? 'destroyed' : 'value',
      revision: entry?.modRevision,
      record: () => unexpired(entry, 'object', this.#clock),
    }
    let last: ExpiringWrite | undefined
    const finishes: (() => void)[] = []
    for (const call of calls) {
      if (finishes.length % callsPerStep === callsPerStep - 1) await this.#pacer.turn()
      const { write, finish } = call.input.decide(found)
      finishes.push(() => settle(call, finish))
      if (write === undefined) continue
      last = write
      found = this.#after(write)
    }
    if (last !== undefined) {
      const conditions = [keyTest(key).mod.eq(entry?.modRevision ?? 0)]
      if ((await this.#leases.write({ ...last, conditions })) === undefined) return false
    }
    for (const finish of finishes) finish()
    return true
  }

  #after({ text }: ExpiringWrite): Found {
    if (text === destroyed) return { key: 'destroyed', record: () => undefined }
    const record = (): Expiring<object> | undefined => {
      const stored = JSON.parse(text) as Expiring<object>
      return (stored.expiresAtMs ?? Infinity) > this.#clock.wallMs() ? stored : undefined
    }
    return { key: 'value', record }
  }
}

function settle(call: Calls[number], finish: Decision['finish']): void {
  try {
    call.resolve(finish?.())
  } catch (error) {
    call.reject(error)
  }
}
