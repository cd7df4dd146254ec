/** Reads and writes the entries of a cache. The calls on one key take effect in their order, and those that wait share their requests. */
import { type Clock, NitroError, isNitroError, warnOnce } from '../../base/index.ts'
import type { Store } from '../api/index.ts'
import { timeOf } from '../store/index.ts'
import { Pacer, atMost } from '../waiting/index.ts'
import type { CacheBound } from './cache-bound.ts'
import { CacheRoom } from './cache-room.ts'
import { type Call, CallOrder } from './call-order.ts'
import { isUnreachable } from './call-timeout.ts'
import { storedBytes } from './eviction.ts'
import { type Expiring, allUnexpired, contentOf, leaseMs, unescapedForm } from './expiry.ts'
import { FailedWrites } from './failed-writes.ts'
import type { KeySpace } from './key-space.ts'
import type { ListSlots } from './list-slots.ts'
import type { ReadLevel } from './read-level.ts'
import { SharedLeases } from './shared-leases.ts'

interface Put {
  readonly kind: 'set'
  readonly writtenAtMs: number
  readonly content: Expiring<string>
  readonly ttlMs: number | undefined
  readonly bound: CacheBound | undefined
}

type Write = Put | { readonly kind: 'delete'; readonly writtenAtMs: number }
type Input = (Write | { readonly kind: 'get' }) & { readonly list: ListSlots | undefined }
type CacheCall = Call<Input, string | boolean | undefined>

export interface NewEntry {
  readonly key: string
  readonly name: string
  readonly value: unknown
  readonly ttlMs: number | undefined
  /** Undefined for a lasting entry. */
  readonly bound: CacheBound | undefined
}

/** From this length on, encoding a value costs much more than waiting for a turn. */
const pacedLengthMin = 2048
/** A write waits this long for the eviction that it has begun, so that a process which then ends has done its part. */
const evictionWaitMs = 250

export class CacheEntries {
  readonly #store: Store
  readonly #level: ReadLevel
  readonly #clock: Clock
  readonly #pacer: Pacer
  readonly #order: CallOrder
  /** For the keys of long lists, which wait for each other even in a healthy cluster. It shares the turns of the other order. */
  readonly #listOrder: CallOrder
  readonly #failed: FailedWrites
  readonly #leases: SharedLeases
  readonly #evictionWaitMs: number

  constructor(store: Store, timeoutMs: number | undefined, listTimeoutMs: number | undefined, level: ReadLevel) {
    const time = timeOf(store)
    this.#store = store
    this.#level = level
    this.#clock = time.clock
    this.#pacer = new Pacer(time)
    this.#order = new CallOrder(store, timeoutMs)
    this.#listOrder = new CallOrder(store, listTimeoutMs)
    this.#failed = new FailedWrites(store, time.clock)
    this.#leases = new SharedLeases(store)
    this.#evictionWaitMs = Math.min(evictionWaitMs, (timeoutMs ?? Infinity) / 4)
  }

  async get(key: string, list?: ListSlots): Promise<string | undefined> {
    return (await this.#run(key, { kind: 'get', list })) as string | undefined
  }

  /**
   * Resolves with false if a cache with a bound has no room for the value. The key's old value is gone then, and also after a failure.
   * Without a bound, a failure leaves the old value.
   */
  set({ key, name, value, ttlMs, bound }: NewEntry, list?: ListSlots): Promise<boolean> {
    const isLasting = bound === undefined
    return this.#failed.guard(key, { keepsOldValue: isLasting }, async (writtenAtMs) => {
      if (typeof value !== 'string')
        throw new NitroError(
          'InvalidArgument',
          'keyvStore keeps text, so pass it to new Keyv(), and leave the serialization on',
        )
      const expiresAtMs = ttlMs === undefined ? undefined : this.#clock.wallMs() + ttlMs
      const content = { isLasting, name, writtenAtMs, expiresAtMs, value }
      return (await this.#run(key, { kind: 'set', writtenAtMs, content, ttlMs, bound, list })) === true
    })
  }

  delete(key: string, list?: ListSlots): Promise<boolean> {
    return this.#failed.guard(
      key,
      { keepsOldValue: false },
      async (writtenAtMs) => (await this.#run(key, { kind: 'delete', writtenAtMs, list })) === true,
    )
  }

  clear(space: KeySpace): Promise<void> {
    return this.#failed.guardClear(space.prefix, () => this.#order.exclusive(space.prefix, () => space.clear()))
  }

  async *all(space: KeySpace): AsyncGenerator<[string, string], void> {
    await this.#order.settled(space.prefix)
    const entries = allUnexpired<string>(space, 'string', (entry) => this.#failed.hides(entry))
    for (;;) {
      const next = await this.#order.unordered(space.prefix, () => entries.next())
      if (next.done === true) return
      yield next.value
    }
  }

  #run(key: string, input: Input): Promise<string | boolean | undefined> {
    return (input.list === undefined ? this.#order : this.#listOrder).run(key, input, this.#perform)
  }

  readonly #perform = (key: string, calls: readonly CacheCall[]): Promise<void> =>
    calls[0]?.input.list?.run(() => this.#fold(key, calls)) ?? this.#fold(key, calls)

  /** Sends only the last write. The calls before it are answered as if each earlier write had taken effect just before it. */
  async #fold(key: string, calls: readonly CacheCall[]): Promise<void> {
    const lastAt = calls.findLastIndex(({ input }) => input.kind !== 'get')
    const last = calls[lastAt] as Call<Write, boolean> | undefined
    const needsOld = calls[0]?.input.kind === 'get' || (calls[0]?.input.kind === 'delete' && lastAt > 0)
    let current: Expiring<string> | undefined
    let isKept = false
    try {
      if (needsOld) current = await this.#read(key)
      if (last?.input.kind === 'set') isKept = await this.#put(key, last.input)
      else if (last !== undefined) {
        const previous = await this.#remove(key)
        if (!needsOld) current = previous
      }
    } catch (error) {
      if (last === undefined) throw error
      if (calls.length === 1 || isUnreachable(error)) {
        // The next turn may begin before the caller hears of the failure.
        if (last.input.kind === 'delete' || !last.input.content.isLasting)
          this.#failed.note(key, last.input.writtenAtMs)
        throw error
      }
      // A refusal concerns one call, and the others must not depend on it.
      for (const call of calls) await this.#fold(key, [call]).catch((refusal: unknown) => call.reject(refusal))
      return
    }
    for (const [at, call] of calls.entries()) {
      const { input } = call
      const value = (current?.expiresAtMs ?? Infinity) > this.#clock.wallMs() ? current?.value : undefined
      // A write that has failed while it waited is not among these calls.
      if (input.kind === 'get') call.resolve(this.#failed.hidesWrite(key, current?.writtenAtMs) ? undefined : value)
      else {
        current = input.kind === 'set' && (at < lastAt || isKept) ? input.content : undefined
        call.resolve((input.kind === 'set' ? current : value) !== undefined)
      }
    }
  }

  async #read(key: string): Promise<Expiring<string> | undefined> {
    const entry = await this.#failed.get(key, this.#level)
    return entry && contentOf<string>(entry, 'string')
  }

  async #remove(key: string): Promise<Expiring<string> | undefined> {
    const entry = (await this.#store.delete(key, { prev: true })).previous?.[0]
    return entry && contentOf<string>(entry, 'string')
  }

  async #put(key: string, put: Put): Promise<boolean> {
    const { bound, content } = put
    if (bound === undefined) return this.#send(key, put).then(() => true, nameTheOption)
    await bound.brake()
    if (content.value.length >= pacedLengthMin) await this.#pacer.turn()
    const bytes = storedBytes(key, JSON.stringify(content))
    if (bytes <= bound.keptBytes && (await CacheRoom.of(this.#store).admit(bytes, () => this.#send(key, put)))) {
      const work = bound.count(bytes)
      if (work !== undefined) await atMost(timeOf(this.#store).scheduler, this.#evictionWaitMs, work)
      return true
    }
    warnOnce(
      'keyvStore declines',
      () => `a cache has not kept an entry of ${bytes} bytes, because its bound or the cluster leaves no room for it`,
    )
    await this.#store.delete(key)
    return false
  }

  /** Every release reads JSON, so the other form is only for a value that the cluster has refused as JSON. */
  async #send(key: string, { content, ttlMs }: Put): Promise<void> {
    if (content.value.length >= pacedLengthMin) await this.#pacer.turn()
    try {
      await this.#write(key, ttlMs, () => JSON.stringify(content))
    } catch (error) {
      const isTooLarge = isNitroError(error, 'ValueTooLarge') || isNitroError(error, 'RequestTooLarge')
      const text = isTooLarge ? unescapedForm(content) : undefined
      if (text === undefined) throw error
      await this.#write(key, ttlMs, () => text)
    }
  }

  #write(key: string, ttlMs: number | undefined, encode: () => string): Promise<unknown> {
    if (ttlMs === undefined) return this.#store.put(key, encode())
    return this.#leases.write({
      key,
      ttlMs: leaseMs(ttlMs),
      // Made for each attempt, so that a burst does not keep another copy of every value on the heap.
      get text() {
        return encode()
      },
    })
  }
}

function nameTheOption(cause: unknown): never {
  if (!isNitroError(cause, 'NoSpace')) throw cause
  const message = `${cause.message}; with a finite maxBytes, keyvStore evicts its oldest entries`
  throw new NitroError('NoSpace', message, { details: cause.details, executed: cause.executed, cause })
}
