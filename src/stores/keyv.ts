/** The storage adapter for Keyv. It has the interface of Keyv 5, which Keyv 6 accepts too. */
import { type Clock, NitroError, warnOnce } from '../../base/index.ts'
import type { Store } from '../api/index.ts'
import { Pacer } from '../waiting/index.ts'
import { allUnexpired, leaseMs, unexpired } from './expiry.ts'
import { FailedWrites, isUnreachable, warnOfFailedWrite } from './failed-writes.ts'
import { KeySpace, type PrefixOptions, checkStore, prefixRules } from './key-space.ts'
import { SharedLeases } from './shared-leases.ts'
import { WriteOrder } from './write-order.ts'

/** What Keyv calls. Times to live are in milliseconds. */
export interface KeyvStore {
  readonly opts: object
  namespace?: string | undefined
  on(event: string, listener: unknown): KeyvStore
  get<Value>(key: string): Promise<Value | undefined>
  getMany<Value>(keys: string[]): Promise<(Value | undefined)[]>
  has(key: string): Promise<boolean>
  hasMany(keys: string[]): Promise<boolean[]>
  set(key: string, value: unknown, ttl?: number): Promise<boolean>
  /** Resolves with a boolean for each entry, which Keyv 5 passes on although it declares no result. */
  setMany<Result = boolean[]>(entries: { key: string; value: unknown; ttl?: number }[]): Promise<Result>
  delete(key: string): Promise<boolean>
  /** Resolves with whether the keys existed: one boolean for Keyv 5, and one for each key for Keyv 6. */
  deleteMany<Result = boolean>(keys: string[]): Promise<Result>
  clear(): Promise<void>
  iterator(): AsyncGenerator<[string, string], void>
}

/**
 * Returns a storage adapter for one instance of Keyv 5 or 6. The default prefix is `cache/`. Throws `InvalidArgument`.
 *
 * When `set` or `delete` fails, the store deletes the key's old value. After an outage it does so with its next
 * successful call, for up to 100,000 keys. Until then other processes can read the old values.
 */
export function keyvStore(store: Store, options: PrefixOptions = {}): KeyvStore {
  checkStore(store, 'keyvStore')
  prefixRules.check(options, 'keyvStore')
  return new NitroKeyvStore(new KeySpace(store, options.prefix ?? 'cache/'))
}

/** From this length on, encoding a value costs much more than waiting for a turn. */
const pacedLengthMin = 2048

const sharedMessage = 'another Keyv uses this store; call keyvStore once for each namespace'

/** Keyv 6 leaves namespaces to an adapter only if it has all of these methods. */
class NitroKeyvStore implements KeyvStore {
  /** Keyv 5 offers `iterator` only for the dialects that it knows. */
  readonly opts = { dialect: 'etcd' }
  readonly #root: KeySpace
  readonly #failed: FailedWrites
  readonly #leases: SharedLeases
  readonly #order = new WriteOrder()
  readonly #clock: Clock
  readonly #pacer: Pacer
  #space: KeySpace
  #namespace: string | undefined
  #instances = 0
  #isKeyv6 = false
  #isShared = false

  constructor(root: KeySpace) {
    this.#root = root
    this.#clock = root.time.clock
    this.#pacer = new Pacer(root.time)
    this.#failed = new FailedWrites(root.store, this.#clock)
    this.#leases = new SharedLeases(root.store)
    this.#space = root.within('')
  }

  /** Only Keyv 6 reads this, and nothing else tells the versions apart. */
  get capabilities(): undefined {
    this.#isKeyv6 = true
    return undefined
  }

  get namespace(): string | undefined {
    return this.#namespace
  }

  set namespace(namespace: string | undefined) {
    if (this.#instances > 1 && namespace !== this.#namespace) {
      if (this.#isKeyv6) throw new NitroError('InvalidArgument', sharedMessage)
      // The test suite of Keyv 5 requires that the last Keyv works. Calls that may come from another are refused.
      this.#isShared = true
      warnOnce('keyvStore', () => sharedMessage)
    }
    this.#namespace = namespace
    this.#space = this.#root.within(namespace ?? '')
  }

  /** Each Keyv subscribes once, before it sets its namespace. There are no events, since a call that fails rejects. */
  on(): this {
    this.#instances++
    return this
  }

  async get<Value>(key: string): Promise<Value | undefined> {
    return unexpired<Value>(await this.#failed.get(this.#key(key)), 'string', this.#clock)?.value
  }

  async has(key: string): Promise<boolean> {
    return (await this.get(key)) !== undefined
  }

  async set(name: string, value: unknown, ttl?: number | string): Promise<boolean> {
    const key = this.#key(name)
    await this.#failed.guard(key, (writtenAtMs) => {
      if (typeof value !== 'string')
        throw new NitroError(
          'InvalidArgument',
          'keyvStore keeps text, so pass it to new Keyv(), and leave the serialization on',
        )
      // A time to live from the environment is a text.
      const expiresAtMs = ttl ? this.#clock.wallMs() + Number(ttl) : undefined
      const send = (method: 'write' | 'writeAlone'): Promise<unknown> => {
        const encode = (): string => JSON.stringify({ name, writtenAtMs, expiresAtMs, value })
        if (!ttl) return this.#root.store.put(key, encode())
        return this.#leases[method]({
          key,
          ttlMs: leaseMs(Number(ttl)),
          // Made for each attempt, so that a burst does not keep another copy of every value on the heap.
          get text() {
            return encode()
          },
        })
      }
      return this.#order.write(
        key,
        () => (value.length < pacedLengthMin ? send('write') : this.#pacer.turn().then(() => send('write'))),
        () => send('writeAlone'),
      )
    })
    return true
  }

  async delete(name: string): Promise<boolean> {
    const key = this.#key(name)
    const { previous } = await this.#failed.guard(key, () =>
      this.#order.after(key, () => this.#root.store.delete(key, { prev: true })),
    )
    return unexpired(previous?.[0], 'string', this.#clock) !== undefined
  }

  async getMany<Value>(keys: string[]): Promise<(Value | undefined)[]> {
    return inBatches(this.#pacer, keys, (key) => this.get<Value>(key))
  }

  async hasMany(keys: string[]): Promise<boolean[]> {
    return inBatches(this.#pacer, keys, (key) => this.has(key))
  }

  async setMany<Result>(entries: { key: string; value: unknown; ttl?: number }[]): Promise<Result> {
    return (await this.#writeAll(entries, ({ key, value, ttl }) => this.set(key, value, ttl))) as Result
  }

  async deleteMany<Result>(keys: string[]): Promise<Result> {
    const existed = await this.#writeAll(
      keys.map((key) => ({ key })),
      ({ key }) => this.delete(key),
    )
    return (this.#isKeyv6 ? existed : existed.every(Boolean)) as Result
  }

  async clear(): Promise<void> {
    if (this.#isShared) throw new NitroError('InvalidArgument', sharedMessage)
    const space = this.#space
    await this.#order
      .afterAll(() => space.clear())
      .catch((error: unknown) => {
        warnOfFailedWrite(error)
        throw error
      })
  }

  iterator(): AsyncGenerator<[string, string], void> {
    return allUnexpired(this.#space, 'string', (entry) => this.#failed.hides(entry))
  }

  /** Goes on after an error, because a key that was left out would keep its old value. In an outage the rest fail at once. */
  async #writeAll<T extends { key: string }>(
    items: readonly T[],
    write: (item: T) => Promise<boolean>,
  ): Promise<boolean[]> {
    let first: unknown
    let outage: unknown
    const results = await inBatches(this.#pacer, items, async (item) => {
      try {
        return await (outage === undefined
          ? write(item)
          : this.#failed.guard<boolean>(this.#key(item.key), () => Promise.reject(outage)))
      } catch (error) {
        first ??= error
        if (isUnreachable(error)) outage = error
        return false
      }
    })
    if (first !== undefined) throw first
    return results
  }

  #key(name: string): string {
    if (this.#isShared && !name.startsWith(`${this.#namespace}:`))
      throw new NitroError('InvalidArgument', sharedMessage)
    return this.#space.key(name)
  }
}

const batchSize = 100

/** Bounds the requests in flight, so that a long list does not overload the member. */
async function inBatches<T, R>(pacer: Pacer, items: readonly T[], call: (item: T) => Promise<R>): Promise<R[]> {
  const results: R[] = []
  for (let at = 0; at < items.length; at += batchSize) {
    if (at > 0) await pacer.turn()
    results.push(...(await Promise.all(items.slice(at, at + batchSize).map(call))))
  }
  return results
}
