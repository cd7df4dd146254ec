/**
 * Makes the caches with a finite `maxBytes` of one node or client give way to all other data, whatever their bounds are.
 *
 * The level is the share that live data takes of the fullest limit: a quota, or the room that disk or memory gives the state. Above 80 %
 * the oldest entries of these caches are evicted, down to 70 %. No entry is written that would take the level, with the history, above
 * 85 %. A process reads the level again whenever it has written 1/128 of a limit, so many processes together cannot fill the rest.
 * It also reads it regularly, because other data may grow while the caches are idle.
 */
import { isNitroError, warnOnce } from '../../base/index.ts'
import type { ReadOptions, Store } from '../api/index.ts'
import { type StoreSpace, type StoreTime, hostOf, spaceOf, timeOf } from '../store/index.ts'
import { atMost } from '../waiting/index.ts'
import { CacheBound, warnOfFailedEviction } from './cache-bound.ts'
import { Eviction, type Size } from './eviction.ts'
import type { KeySpace } from './key-space.ts'
import { SpaceReading } from './space-reading.ts'

const levels = { afterEviction: 0.7, evicts: 0.8, declines: 0.85 }
const shareBetweenReadings = 1 / 128
/** A larger entry would displace most others. */
const entryShareMax = 1 / 4
export const pollMs = 500
/** How long a write waits for an eviction to make room. */
const evictionWaitMs = 2_000

interface Waiter {
  readonly bytes: number
  readonly write: () => Promise<unknown>
  readonly resolve: (isWritten: boolean | Promise<boolean>) => void
  readonly reject: (error: unknown) => void
}

const createRoom = (store: Store): CacheRoom => new CacheRoom(store)

export class CacheRoom {
  readonly #space: StoreSpace | undefined
  readonly #time: StoreTime
  readonly #eviction: Eviction
  /** By prefix. */
  readonly #bounds = new Map<string, CacheBound>()
  readonly #waiting = new Set<Waiter>()
  readonly #inFlight = new Set<Promise<unknown>>()
  #reading = SpaceReading.unlimited
  /** The share of a limit that may be written before the next reading. It is negative if even a write without a share has to wait. */
  #credit = -1
  /** Whether the latest eviction has found entries, and has not failed. */
  #hasEvictable = true
  #evicting: Promise<void> | undefined

  static of(store: Store): CacheRoom {
    return hostOf(store).shared(createRoom, store)
  }

  constructor(store: Store) {
    this.#space = spaceOf(store)
    this.#time = timeOf(store)
    this.#eviction = new Eviction(store)
    if (this.#space !== undefined) this.#time.afterWhileOpen(pollMs, () => void this.#poll())
  }

  /** From now on the entries of this key space may be evicted, until the node or client is closed. */
  bound(space: KeySpace, maxBytes: number): CacheBound {
    let bound = this.#bounds.get(space.prefix)
    if (bound?.maxBytes !== maxBytes) this.#bounds.set(space.prefix, (bound = new CacheBound(space, maxBytes)))
    return bound
  }

  /** Runs `write` once there is room for its bytes. Resolves with false if the caches cannot make room. */
  admit(bytes: number, write: () => Promise<unknown>): Promise<boolean> {
    if (this.#waiting.size === 0 && this.#shareOf(bytes) <= this.#credit) return this.#send(bytes, write)
    return new Promise((resolve, reject) => {
      this.#waiting.add({ bytes, write, resolve, reject })
      if (this.#waiting.size === 1) void this.#serve()
    })
  }

  #shareOf(bytes: number): number {
    return this.#reading.shareOf(bytes)
  }

  async #send(bytes: number, write: () => Promise<unknown>): Promise<boolean> {
    this.#credit -= this.#shareOf(bytes)
    const written = write()
    this.#inFlight.add(written)
    try {
      await written
      return true
    } catch (error) {
      if (!isNitroError(error, 'NoSpace')) throw error
      this.#credit = -1
      return false
    } finally {
      this.#inFlight.delete(written)
    }
  }

  async #serve(): Promise<void> {
    try {
      // The loop also visits the waiters that are added meanwhile.
      for (const waiter of this.#waiting) {
        const { bytes, write, resolve } = waiter
        const hasRoom = this.#shareOf(bytes) <= this.#credit || (await this.#renewCredit(bytes))
        this.#waiting.delete(waiter)
        resolve(hasRoom && this.#send(bytes, write))
        if (this.#reading.levelWithHistory > levels.declines) this.#endWaits((other) => other.resolve(false))
      }
    } catch (error) {
      this.#endWaits(({ reject }) => reject(error))
    }
  }

  #endWaits(end: (waiter: Waiter) => void): void {
    this.#waiting.forEach(end)
    this.#waiting.clear()
  }

  /** Resolves with whether there is room for so many bytes. */
  async #renewCredit(bytes: number): Promise<boolean> {
    await Promise.allSettled(this.#inFlight)
    await this.#read()
    if (this.#shareOf(bytes) > entryShareMax) return false
    // Other processes may be about to write as much.
    const needed = 2 * this.#shareOf(bytes)
    const fits = (): boolean => this.#reading.level + needed <= levels.declines
    const { clock, scheduler } = this.#time
    const untilMs = clock.monotonicMs() + evictionWaitMs
    // Other processes may take the room that an eviction has made.
    for (let leftMs = evictionWaitMs; !fits() && leftMs > 0; leftMs = untilMs - clock.monotonicMs()) {
      await atMost(scheduler, leftMs, this.#evict(levels.declines - needed))
      await this.#read()
      if (!this.#hasEvictable) break
    }
    if (this.#reading.level > levels.evicts) void this.#evict()
    // Members take seconds to shorten the history, and a page should not wait that long for its cache.
    const hasRoom = this.#reading.levelWithHistory + needed <= levels.declines
    this.#credit = hasRoom ? shareBetweenReadings : -1
    return hasRoom
  }

  async #read(options?: ReadOptions): Promise<SpaceReading> {
    if (this.#space !== undefined) this.#reading = await SpaceReading.of(this.#space, options)
    if (this.#reading.levelWithHistory > levels.declines) this.#credit = -1
    return this.#reading
  }

  async #poll(): Promise<void> {
    try {
      const { level } = await this.#read({ consistency: 'committed' })
      if (level > levels.evicts) void this.#evict()
      for (const bound of this.#bounds.values()) bound.check()
    } catch (error) {
      if (isNitroError(error, 'Closed')) return
    }
    this.#time.afterWhileOpen(pollMs, () => void this.#poll())
  }

  /** Joins the eviction that is under way, if there is one. Never rejects. */
  #evict(levelMax: number = 1): Promise<void> {
    const prefixes = [...this.#bounds.values()].filter(({ mayEvict }) => mayEvict).map(({ prefix }) => prefix)
    return (this.#evicting ??= this.#eviction
      .run(prefixes, (bytes) => this.#excess(bytes, Math.min(levelMax, levels.afterEviction)))
      .catch((error: unknown) => {
        this.#hasEvictable = false
        warnOfFailedEviction(error)
      })
      .finally(() => (this.#evicting = undefined)))
  }

  /** It is read after the caches were measured, so that it leaves out what other processes have evicted by then. */
  async #excess(cachedBytes: number, target: number): Promise<Size> {
    this.#hasEvictable = cachedBytes > 0
    if (cachedBytes === 0) return { bytes: 0, keys: 0 }
    const reading = await this.#read()
    if (reading.level > target)
      warnOnce(
        'keyvStore room',
        () =>
          'a cache evicts entries to leave room for other data: lower maxBytes or maxCacheBytes, or give the cluster more space',
      )
    return reading.level === Infinity ? { bytes: cachedBytes / 2, keys: 0 } : reading.excessOver(target)
  }
}
