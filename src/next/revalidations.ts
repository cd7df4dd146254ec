/**
 * The latest revalidations of each tag, which all builds share. They lie outside the cache, so that eviction cannot undo them.
 *
 *     next/tags/=TAG/expired   the tag's entries from before this key's revision must not be served
 *     next/tags/=TAG/stale     those may be served while they are rendered again, until `expiresAtMs`
 *     next/tags/floor          stands for all keys that were deleted to bound the table: every tag has expired at its revision
 */
import { isNitroError, messageOf, warnOnce } from '../../base/index.ts'
import type { Store } from '../api/index.ts'
import { Eviction, KeySpace } from '../integrations/cache.ts'
import { key as keyTest, put } from '../store/index.ts'
import { atMost, pause } from '../waiting/index.ts'

/** The revision that a render has seen, or for a prerendered page the time at which its build began. */
export type Origin = { readonly revision: number } | { readonly builtAtMs: number }

interface Revalidation {
  /** Only in the floor. It comes first and has a fixed width, so that values compare as revisions do. */
  readonly revision?: string
  readonly atMs: number
  /** Only for stale entries. Null stands for never. */
  readonly expiresAtMs?: number | null
}

const floorKey = 'next/tags/floor'
/** A build knows no revision, so only here clocks are compared. A revalidation this long before a build still expires its pages. */
const clockMarginMs = 86_400_000
/** Long enough for an election. A revalidation goes on in the background afterwards. */
const waitMs = 5000
const retryMs = 500
const putsPerRequest = 100
const ownCopy = { consistency: 'committed' } as const

export class Revalidations {
  private readonly space: KeySpace
  private readonly nowMs: () => number
  private readonly keysMax: number
  /** The revalidations that the next write will store, by key. */
  private batch: Map<string, Revalidation> | undefined
  private lastWrite = Promise.resolve()
  private failure: unknown
  private putsUntilCount = 0

  constructor(store: Store, nowMs: () => number, keysMax: number = 50_000) {
    this.space = new KeySpace(store, 'next/tags/')
    this.nowMs = nowMs
    this.keysMax = keysMax
  }

  /** Revalidates tags. With `expireSeconds`, their entries are stale for so long. It never gives up while the node is open. */
  async add(tags: readonly string[], expireSeconds: number = 0): Promise<void> {
    if (this.batch === undefined) {
      const batch = (this.batch = new Map())
      this.lastWrite = this.lastWrite.then(() => this.write(batch))
    }
    const atMs = this.nowMs()
    for (const tag of tags) {
      if (expireSeconds <= 0) this.batch.set(`${this.space.key(tag)}/expired`, { atMs })
      else this.batch.set(`${this.space.key(tag)}/stale`, { atMs, expiresAtMs: atMs + expireSeconds * 1000 })
    }
    if (this.failure === undefined) await atMost(this.space.time.scheduler, waitMs, this.lastWrite)
  }

  /** Resolves when the revalidations that this process has begun are in the cluster. */
  written(): Promise<void> {
    return this.lastWrite
  }

  /** As {@link written}, but throws the reason if a write has to be repeated. */
  async writtenUnlessFailing(): Promise<void> {
    if (this.failure !== undefined) throw this.failure
    await this.lastWrite
  }

  /** Reads the node's own copy, which the caller must have brought up to date. */
  async stateOf(tags: readonly string[], origin: Origin): Promise<'fresh' | 'stale' | 'expired'> {
    if (tags.length === 0) return 'fresh'
    const { space } = this
    const ranges = [...new Set(tags)].map((tag) => space.store.range({ prefix: `${space.key(tag)}/`, ...ownCopy }))
    const entries = (await Promise.all(ranges)).flatMap((range) => range.entries)
    // The floor rises before keys are deleted, so it is read after them.
    const floor = await space.store.get(floorKey, ownCopy)
    let state: 'fresh' | 'stale' = 'fresh'
    for (const entry of floor === undefined ? entries : [...entries, floor]) {
      const { revision = entry.modRevision, atMs, expiresAtMs } = entry.json<Revalidation>()
      const isLater = 'revision' in origin ? +revision > origin.revision : atMs > origin.builtAtMs - clockMarginMs
      if (!isLater) continue
      if (expiresAtMs === undefined || (expiresAtMs ?? Infinity) <= this.nowMs()) return 'expired'
      state = 'stale'
    }
    return state
  }

  private async write(batch: ReadonlyMap<string, Revalidation>): Promise<void> {
    const { store, time } = this.space
    this.batch = undefined
    const puts = [...batch].map(([key, revalidation]) => put(key, JSON.stringify(revalidation)))
    while (puts.length > 0) {
      try {
        await store
          .txn()
          .then(...puts.slice(0, putsPerRequest))
          .commit()
        puts.splice(0, putsPerRequest)
        this.failure = undefined
      } catch (error) {
        this.failure = error
        if (isNitroError(error, 'Closed')) return
        warnOnce('next revalidation', () => `a revalidation of Next.js is repeated until it works: ${messageOf(error)}`)
        await pause(time.scheduler, retryMs)
      }
    }
    this.putsUntilCount -= batch.size
    if (this.putsUntilCount > 0) return
    this.putsUntilCount = this.keysMax / 50
    // The next count tries again.
    this.prune().catch(() => undefined)
  }

  /** Replaces the older half of a full table with the floor. */
  private async prune(): Promise<void> {
    const { store, prefix } = this.space
    const { count } = await store.range({ prefix, countOnly: true, ...ownCopy })
    if (count <= this.keysMax) return
    const excess = { bytes: 0, keys: count - this.keysMax / 2 }
    await new Eviction(store).run(
      [prefix],
      () => excess,
      async ({ key, modRevision }) => {
        const atMs = (await store.get(key))?.json<Revalidation>().atMs ?? this.nowMs()
        const floor = JSON.stringify({ revision: String(modRevision).padStart(16, '0'), atMs } satisfies Revalidation)
        await store.txn().if(keyTest(floorKey).value.gt(floor)).else(put(floorKey, floor)).commit()
      },
    )
  }
}
