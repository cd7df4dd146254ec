/**
 * The entries of the cache of Next.js, compressed, in a bounded cache of the store. Each entry says how much of the cluster's history
 * its render has seen, and is compared with the revalidations of its tags when it is read (ADR 0116). A failure is a miss.
 */
import { createHash } from 'node:crypto'
import { deserialize, serialize } from 'node:v8'
import { deflateSync, inflateSync } from 'node:zlib'
import { isNitroError, messageOf, warnOnce } from '../../base/index.ts'
import type { Store } from '../api/index.ts'
import { type CacheBound, CacheEntries, CacheRoom, CallOrder, KeySpace, type ReadLevel } from '../integrations/cache.ts'
import { RenderTimes } from './render-times.ts'
import { type Origin, Revalidations } from './revalidations.ts'

export interface Rendered<Content> {
  readonly content: Content
  readonly tags: readonly string[]
  readonly origin: Origin
}

export interface SharedCacheOptions {
  readonly maxBytes: number
  readonly level: ReadLevel
  /** The clock by which Next.js stamps and ages entries. */
  readonly nowMs: () => number
  readonly revalidationsMax?: number
}

/** In an outage, a page is better rendered than kept waiting for its cache. */
const timeoutMs = 1000

export class SharedCache {
  readonly nowMs: () => number
  readonly renders: RenderTimes
  readonly revalidations: Revalidations
  private readonly space: KeySpace
  private readonly entries: CacheEntries
  private readonly bound: CacheBound
  private readonly order: CallOrder
  private readonly level: ReadLevel

  constructor(store: Store, { level, maxBytes, nowMs, revalidationsMax }: SharedCacheOptions) {
    this.level = level
    this.nowMs = nowMs
    this.renders = new RenderTimes(nowMs)
    this.revalidations = new Revalidations(store, nowMs, revalidationsMax)
    this.space = new KeySpace(store, 'next/entries/')
    this.entries = new CacheEntries(store, timeoutMs, undefined, level)
    this.bound = CacheRoom.of(store).bound(this.space, maxBytes)
    this.order = new CallOrder(store, timeoutMs)
  }

  /** Every read of the cache. `tags` count beside the entry's own, and `fallback` stands in for a missing entry. */
  async read<Content>(
    name: string,
    tags: readonly string[],
    fallback?: () => Promise<Rendered<Content> | undefined>,
  ): Promise<{ content: Content; isStale: boolean } | undefined> {
    try {
      const [text] = await Promise.all([this.entries.get(this.keyOf(name)), this.catchUp()])
      const found =
        text === undefined
          ? await fallback?.()
          : (deserialize(inflateSync(Buffer.from(text, 'base64'))) as Rendered<Content>)
      if (found === undefined) return undefined
      const state = await this.revalidations.stateOf([...found.tags, ...tags], found.origin)
      return state === 'expired' ? undefined : { content: found.content, isStale: state === 'stale' }
    } catch (error) {
      warnOnce(
        `next read ${isNitroError(error) ? error.code : 'error'}`,
        () => `Next.js renders anew while its cache cannot be read: ${messageOf(error)}`,
      )
      return undefined
    }
  }

  /** If the entry cannot be kept, the one that it should have replaced is removed. */
  async write(name: string, rendered: Rendered<unknown>): Promise<void> {
    const value = deflateSync(serialize(rendered), { level: 3 }).toString('base64')
    const entry = { key: this.keyOf(name), name: '', value, ttlMs: undefined, bound: this.bound }
    // `CacheEntries` has warned of a failure, but does not know what the entry is.
    await this.entries.set(entry).catch((error: unknown) => {
      if (!isNitroError(error, 'ValueTooLarge') && !isNitroError(error, 'RequestTooLarge')) return
      const what = `an entry of ${value.length} compressed bytes with the tags ${JSON.stringify(rendered.tags)}`
      warnOnce('next size', () => `Next.js renders ${what} for each request: split it, or raise the setting valueBytes`)
    })
  }

  /** Revalidates a tag, so that a render which begins afterwards counts as newer. Resolves with false if that has not happened yet. */
  revalidateAndRead(tag: string): Promise<boolean> {
    void this.revalidations.add([tag])
    return this.catchUp().then(
      () => true,
      () => false,
    )
  }

  /** Afterwards this node's own copy has every revalidation that any replica had written, or this process had begun, before the call. */
  private catchUp(): Promise<void> {
    const { store, prefix } = this.space
    return this.order.unordered(prefix, async () => {
      await this.revalidations.writtenUnlessFailing()
      const { revision } = await store.range({ start: prefix, end: `${prefix}\0`, countOnly: true, ...this.level })
      this.renders.note(revision)
    })
  }

  /** The name of a function's entry has its arguments, which may be long or secret. */
  private keyOf(name: string): string {
    return this.space.key(createHash('sha256').update(JSON.stringify(name)).digest('base64url'))
  }
}
