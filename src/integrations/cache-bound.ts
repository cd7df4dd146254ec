/**
 * Keeps one cache near its `maxBytes`, over all processes.
 *
 * They add the bytes that they write to a shared counter. The process that takes the counter past a multiple of an eighth of the bound
 * measures the cache, and evicts it down to seven eighths. So the work depends on what is written, and not on the number of processes.
 * The counter expires, and the process that creates it evicts too. That covers uncounted writes, and an eviction that was cut short.
 */
import { isNitroError, messageOf, warnOnce } from '../../base/index.ts'
import { atMost } from '../waiting/index.ts'
import { isUnreachable } from './call-timeout.ts'
import { Eviction } from './eviction.ts'
import type { KeySpace } from './key-space.ts'

const counterTtlMs = 600_000
const retryMs = 5_000
/** How long a write waits for an eviction that has fallen behind. */
const brakeMs = 1_000

export class CacheBound {
  readonly prefix: string
  readonly maxBytes: number
  /** What an eviction leaves, and so the size of the largest entry. */
  readonly keptBytes: number
  /** False while this client is known to lack the permission. */
  mayEvict = true
  readonly #space: KeySpace
  readonly #eviction: Eviction
  /** It lies outside the keys of the entries. Another bound has another counter, and so takes effect at once. */
  readonly #counterKey: string
  #writtenBytes = 0
  /** Counted ahead of the writes, so that a process can end at any time. */
  #prepaidBytes = 0
  #checkAtMs = -Infinity
  #evicting: Promise<void> | undefined
  /** Whether another eviction became due during the one that is under way. */
  #isBehind = false
  /** Whether an eviction has failed, or may have become due with a count that failed. */
  #isOwed = false

  constructor(space: KeySpace, maxBytes: number) {
    this.prefix = space.prefix
    this.maxBytes = maxBytes
    this.keptBytes = (maxBytes * 7) / 8
    this.#space = space
    this.#eviction = new Eviction(space.store)
    this.#counterKey = `${space.prefix.slice(0, -1)}written-${maxBytes}`
  }

  /** What a write has to wait for, so that writers cannot outrun the eviction. */
  brake(): Promise<unknown> | undefined {
    return this.#isBehind && this.#evicting ? atMost(this.#space.time.scheduler, brakeMs, this.#evicting) : undefined
  }

  /** Counts a write that has taken effect. Returns the work that this has begun, if any, which never rejects. */
  count(bytes: number): Promise<void> | undefined {
    this.#writtenBytes += bytes
    this.#prepaidBytes -= bytes
    if (this.#prepaidBytes >= 0) return undefined
    const added = Math.ceil(Math.min(this.#writtenBytes, this.maxBytes / 64)) - this.#prepaidBytes
    this.#prepaidBytes += added
    return this.#add(added)
  }

  /** Creates the counter anew if it has expired. Called regularly, also in a process that writes nothing. */
  check(): void {
    const nowMs = this.#space.time.clock.monotonicMs()
    if (nowMs < this.#checkAtMs) return
    this.#checkAtMs = nowMs + counterTtlMs
    void this.#add(1)
  }

  /** Evicts in the background, or once more after the eviction that is under way. Never rejects. */
  #evict(): Promise<void> {
    this.#isBehind = this.#evicting !== undefined
    return (this.#evicting ??= this.#evictUntilDone())
  }

  async #add(bytes: number): Promise<void> {
    const { store, time } = this.#space
    const markOf = (sum: number): number => Math.floor((8 * sum) / this.maxBytes)
    try {
      const { value, remainingMs } = await store.add(this.#counterKey, bytes, { ttlMs: counterTtlMs })
      this.mayEvict = true
      if (!this.#isOwed) this.#checkAtMs = time.clock.monotonicMs() + Math.max(remainingMs ?? counterTtlMs, retryMs)
      if (value !== bytes && markOf(value) === markOf(value - bytes) && !this.#isOwed) return
    } catch (error) {
      // At a full quota there is no room for the counter, but entries can be deleted.
      if (!isNitroError(error, 'NoSpace')) return this.#fail(error)
    }
    await this.#evict()
  }

  async #evictUntilDone(): Promise<void> {
    try {
      do {
        this.#isBehind = this.#isOwed = false
        await this.#eviction.run([this.prefix], (bytes) => ({ bytes: bytes - this.keptBytes, keys: 0 }))
      } while (this.#isBehind)
    } catch (error) {
      this.#fail(error)
    }
    this.#evicting = undefined
  }

  #fail(error: unknown): void {
    if (isNitroError(error, 'PermissionDenied')) {
      this.mayEvict = false
      // A client that may only read leaves the eviction to the writers.
      if (this.#writtenBytes === 0) return
    } else {
      this.#isOwed = true
      this.#checkAtMs = this.#space.time.clock.monotonicMs() + retryMs
    }
    warnOfFailedEviction(error)
  }
}

export function warnOfFailedEviction(error: unknown): void {
  if (isUnreachable(error) || isNitroError(error, 'Closed')) return
  warnOnce('keyvStore eviction', () => `a cache could not evict entries: ${messageOf(error)}`)
}
