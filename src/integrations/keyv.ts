/** The storage adapter for Keyv. It has the interface of Keyv 5, which Keyv 4 and 6 accept too. */
import { NitroError, OptionRules, warnOnce } from '../../base/index.ts'
import type { Store } from '../api/index.ts'
import { Fifo, Pacer } from '../waiting/index.ts'
import type { CacheBound } from './cache-bound.ts'
import { CacheEntries, type NewEntry } from './cache-entries.ts'
import { CacheRoom, pollMs } from './cache-room.ts'
import { type TimeoutOptions, timeoutTypes } from './timeout-options.ts'
import { noteLasting } from './eviction.ts'
import { warnOfFailed } from './failed-writes.ts'
import { KeySpace, type PrefixOptions, checkStore, prefixRules } from './key-space.ts'
import { ListSlots, slotsPerList } from './list-slots.ts'
import { readLevel } from './read-level.ts'

/** Options of {@link keyvStore}. */
export interface KeyvStoreOptions extends PrefixOptions, TimeoutOptions {
  /**
   * Keeps the keys and values of this namespace near so many bytes, over all processes, by evicting the entries that were written
   * longest ago. Reads do not keep an entry. Give `Infinity` for lasting data, which you cannot rebuild.
   *
   * A cache with a finite bound also gives way to other data: it evicts once the state takes 80 % of a quota, or of the disk or memory that a
   * majority of the members can give it. Evicted entries stay in the history, so near the end of disk or memory the members shorten that too. If
   * there is no room for an entry even so, `set` deletes the old value and resolves with false. A client needs permission to read and write.
   *
   * An entry that was written with `Infinity` is never evicted, and counts towards no bound, even if a cache shares its namespace. So such
   * entries can fill the cluster, which then refuses other writes too. `clear` deletes all entries of the namespace, of either kind.
   *
   * The key of an expired entry may stay for another tenth of its time to live, because keys share leases.
   */
  readonly maxBytes: number
  /**
   * With `leased`, a member answers reads by itself, and every write of the cluster waits for the members that read this way.
   * Default: `leased` with a finite `maxBytes`, and `linearizable` with `Infinity`.
   */
  readonly consistency?: 'linearizable' | 'leased' | undefined
}

const keyvRules = new OptionRules<KeyvStoreOptions>(
  { ...prefixRules.types, ...timeoutTypes, maxBytes: 'number', consistency: 'string' },
  { strict: true },
)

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
 * Returns a storage adapter for one instance of Keyv 4, 5 or 6. The default prefix is `cache/`. Throws `InvalidArgument`.
 *
 * When `delete` or `clear` fails, or `set` with a finite `maxBytes`, the store deletes the old values. After an outage it does so as soon as the
 * cluster is back, for up to 100,000 keys. Until then other processes can read the old values. With `Infinity`, a failed `set` deletes nothing.
 */
export function keyvStore(store: Store, options: KeyvStoreOptions): KeyvStore {
  checkStore(store, 'keyvStore')
  keyvRules.check(options, 'keyvStore')
  const maxBytes = options?.maxBytes
  if (typeof maxBytes !== 'number')
    throw new NitroError(
      'InvalidArgument',
      'keyvStore needs maxBytes: give the size of the cache, such as 64_000_000, or Infinity for data that must never be evicted',
    )
  if (maxBytes !== Infinity && !(maxBytes >= maxBytesMin && maxBytes <= Number.MAX_SAFE_INTEGER))
    throw new NitroError(
      'InvalidArgument',
      `maxBytes is ${maxBytes}; it must be from ${maxBytesMin} to ${Number.MAX_SAFE_INTEGER}, or Infinity`,
    )
  return new NitroKeyvStore(new KeySpace(store, options.prefix ?? 'cache/'), options)
}

/** In an outage, a page is better rebuilt than kept waiting for its cache. */
const cacheTimeoutMs = 1000

/** A smaller bound holds next to nothing, and was probably meant in another unit. */
const maxBytesMin = 1024

/**
 * Keyv awaits more often before it passes on a `set` than before a `get` or `delete`, which would so overtake a `set` that was not awaited.
 * These are the further steps that make all calls take as many as the slowest. Those of Keyv 5 also suit Keyv 4.
 */
const catchUpSteps = {
  keyv5: { read: 3, set: 2, setMany: 0, delete: 3, deleteMany: 3, clear: 3 },
  keyv6: { read: 4, set: 2, setMany: 0, delete: 4, deleteMany: 2, clear: 5 },
}

type CallKind = keyof typeof catchUpSteps.keyv5

/** A longer list is handed over in several steps, so that it does not hold the event loop. */
const keysPerStep = 200

const sharedMessage = 'another Keyv uses this store; call keyvStore once for each namespace'

/** Keyv 6 leaves namespaces to an adapter only if it has all of these methods. */
class NitroKeyvStore implements KeyvStore {
  /** Keyv 5 offers `iterator` only for the dialects that it knows. Keyv 4 knows others, and also looks for them in `url`. */
  readonly opts = { dialect: 'etcd', url: 'tiered' }
  /** Keyv 4 takes its first argument for options, and would keep its entries in a `Map` if they had no store. */
  readonly store = this
  readonly #root: KeySpace
  readonly #entries: CacheEntries
  readonly #maxBytes: number
  readonly #pacer: Pacer
  readonly #errorListeners: ((error: unknown) => void)[] = []
  /** The calls that wait while a long list is handed over. */
  readonly #held = new Fifo<() => void>()
  #isHolding = false
  #space: KeySpace
  #namespace: string | undefined
  #instances = 0
  #isKeyv6 = false
  #isShared = false

  constructor(root: KeySpace, { maxBytes, timeoutMs, consistency }: KeyvStoreOptions) {
    this.#root = root
    const defaultMs = maxBytes === Infinity ? undefined : cacheTimeoutMs
    const level = readLevel(consistency ?? (maxBytes === Infinity ? 'linearizable' : 'leased'))
    this.#entries = new CacheEntries(root.store, timeoutMs ?? defaultMs, timeoutMs ?? undefined, level)
    this.#maxBytes = maxBytes
    this.#pacer = new Pacer(root.time)
    this.#space = root.within('')
  }

  /** The field `store` would make it circular. */
  toJSON(): object {
    return { opts: this.opts }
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
    this.#noteIfLasting()
  }

  /** Each Keyv subscribes once, before it sets its namespace. */
  on(event: string, listener: unknown): this {
    if (event === 'error' && typeof listener === 'function') this.#errorListeners.push(listener as () => void)
    // A cache that is never called has to give way too. Its namespace is not known yet.
    if (this.#instances++ === 0 && this.#maxBytes !== Infinity)
      this.#root.time.afterWhileOpen(pollMs, () => this.#bound())
    this.#noteIfLasting()
    return this
  }

  async get<Value>(name: string): Promise<Value | undefined> {
    const key = this.#key(name)
    return (await this.#inOrder('read', () => this.#entries.get(key)).catch(this.#failRead)) as Value | undefined
  }

  async has(key: string): Promise<boolean> {
    return (await this.get(key)) !== undefined
  }

  async set(key: string, value: unknown, ttl?: number | string): Promise<boolean> {
    const entry = this.#newEntry(key, value, ttl)
    return this.#inOrder('set', () => this.#entries.set(entry))
  }

  async delete(name: string): Promise<boolean> {
    const key = this.#key(name)
    return this.#inOrder('delete', () => this.#entries.delete(key))
  }

  async getMany<Value>(names: string[]): Promise<(Value | undefined)[]> {
    const keys = names.map((name) => this.#key(name))
    const values = await this.#each('read', keys, (key, list) => this.#entries.get(key, list)).catch(this.#failRead)
    return values as (Value | undefined)[]
  }

  async hasMany(keys: string[]): Promise<boolean[]> {
    return (await this.getMany(keys)).map((value) => value !== undefined)
  }

  async setMany<Result>(given: { key: string; value: unknown; ttl?: number }[]): Promise<Result> {
    const entries = given.map(({ key, value, ttl }) => this.#newEntry(key, value, ttl))
    return (await this.#each('setMany', entries, (entry, list) => this.#entries.set(entry, list))) as Result
  }

  async deleteMany<Result>(names: string[]): Promise<Result> {
    const keys = names.map((name) => this.#key(name))
    const existed = await this.#each('deleteMany', keys, (key, list) => this.#entries.delete(key, list))
    return (this.#isKeyv6 ? existed : existed.every(Boolean)) as Result
  }

  async clear(): Promise<void> {
    if (this.#isShared) throw new NitroError('InvalidArgument', sharedMessage)
    const space = this.#space
    await this.#inOrder('clear', () => this.#entries.clear(space))
  }

  async *iterator(): AsyncGenerator<[string, string], void> {
    const space = this.#space
    await this.#inOrder('clear', () => Promise.resolve())
    yield* this.#entries.all(space)
  }

  /** Runs `begin` in the order in which the application has made its calls. */
  async #inOrder<T>(kind: CallKind, begin: () => Promise<T>): Promise<T> {
    const steps = this.#instances === 0 ? 0 : catchUpSteps[this.#isKeyv6 ? 'keyv6' : 'keyv5'][kind]
    for (let step = 0; step < steps; step++) await Promise.resolve()
    return this.#isHolding ? new Promise((resolve) => this.#held.push(() => resolve(begin()))) : begin()
  }

  #newEntry(name: string, value: unknown, ttl: number | string | undefined): NewEntry {
    // A time to live from the environment is a text.
    return { key: this.#key(name), name, value, ttlMs: ttl ? Number(ttl) : undefined, bound: this.#bound() }
  }

  /** Keyv reports the other failures itself, and Keyv 6 also this one. */
  readonly #failRead = (error: unknown): never => {
    if (!this.#isKeyv6) {
      warnOfFailed('read', error)
      for (const listener of this.#errorListeners) listener(error)
    }
    throw error
  }

  /** Waits until the namespace is settled: Keyv 5 begins with a default, and Keyv 6 may set none. */
  #noteIfLasting(): void {
    if (this.#maxBytes === Infinity) void Promise.resolve().then(() => noteLasting(this.#space))
  }

  #bound(): CacheBound | undefined {
    return this.#maxBytes === Infinity ? undefined : CacheRoom.of(this.#root.store).bound(this.#space, this.#maxBytes)
  }

  /** Ends only when all keys have had their call, because a key that was left out would keep its old value. */
  #each<T, R>(kind: CallKind, items: readonly T[], call: (item: T, list?: ListSlots) => Promise<R>): Promise<R[]> {
    return this.#inOrder(kind, async () => {
      const list = items.length > slotsPerList ? new ListSlots(this.#pacer) : undefined
      const steps: Promise<PromiseSettledResult<R>[]>[] = []
      for (let at = 0; at < items.length; at += keysPerStep) {
        if (at > 0) {
          this.#isHolding = true
          await this.#pacer.turn()
        }
        steps.push(Promise.allSettled(items.slice(at, at + keysPerStep).map((item) => call(item, list))))
      }
      if (steps.length > 1) this.#release()
      return (await Promise.all(steps)).flat().map((outcome) => {
        if (outcome.status === 'rejected') throw outcome.reason
        return outcome.value
      })
    })
  }

  /** One of the calls may be another long list. */
  #release(): void {
    this.#isHolding = false
    while (!this.#isHolding && !this.#held.isEmpty) this.#held.shift()?.()
  }

  #key(name: string): string {
    if (this.#isShared && !name.startsWith(`${this.#namespace}:`))
      throw new NitroError('InvalidArgument', sharedMessage)
    return this.#space.key(name)
  }
}
