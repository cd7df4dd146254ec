/**
 * Keeps a cache from serving a value that the application has tried to replace or delete. Such a value is deleted as soon as the
 * cluster allows, and counts as missing in this process until then. Values carry the time of their write, so later ones are spared.
 */
import { type Clock, isNitroError, messageOf, warnOnce } from '../../base/index.ts'
import type { Entry, Store } from '../api/index.ts'
import { del, key as keyTest, timeOf } from '../store/index.ts'
import { CallOrder, type Perform } from './call-order.ts'
import { isUnreachable } from './call-timeout.ts'
import { contentOf } from './expiry.ts'
import { endOf } from './key-space.ts'
import type { ReadLevel } from './read-level.ts'

/** Bounds the memory in a long outage. */
const keysMax = 100_000

/** The entries that are read, and deleted side by side, to complete a `clear`. */
const pageEntries = 100

const retryPauseMs = 1000

export class FailedWrites {
  private readonly store: Store
  private readonly clock: Clock
  private readonly order: CallOrder
  /** For each key, when its last failed write began. */
  private readonly failedAtMs = new Map<string, number>()
  /** For each prefix, when its last failed `clear` began. */
  private readonly clearedAtMs = new Map<string, number>()
  private lastMs = 0
  private isSweeping = false
  private isRetryPlanned = false

  constructor(store: Store, clock: Clock) {
    this.store = store
    this.clock = clock
    this.order = new CallOrder(store)
  }

  /** Runs a write of a key. A value that it puts must be JSON with the field `writtenAtMs`. With `keepsOldValue`, a failure is only reported. */
  async guard<T>(
    key: string,
    { keepsOldValue }: { readonly keepsOldValue: boolean },
    write: (writtenAtMs: number) => Promise<T>,
  ): Promise<T> {
    const atMs = this.nextTime()
    try {
      const result = await write(atMs)
      void this.sweep()
      return result
    } catch (error) {
      warnOfFailed('write', error)
      if (keepsOldValue) throw error
      this.note(key, atMs)
      if (isTransient(error)) this.planRetry()
      else await this.remove(key, atMs).catch(() => {})
      throw error
    }
  }

  /** Runs the deletion of all keys with a prefix. */
  async guardClear(prefix: string, clear: () => Promise<void>): Promise<void> {
    const atMs = this.nextTime()
    try {
      await clear()
    } catch (error) {
      warnOfFailed('write', error)
      if (!isTransient(error)) throw error
      this.clearedAtMs.set(prefix, Math.max(atMs, this.clearedAtMs.get(prefix) ?? 0))
      this.planRetry()
      throw error
    }
  }

  /** Hides the values that were written before a write which has failed. */
  note(key: string, atMs: number): void {
    const before = this.failedAtMs.get(key)
    if (before !== undefined || this.failedAtMs.size < keysMax) this.failedAtMs.set(key, Math.max(atMs, before ?? 0))
  }

  /** Reads a key, unless a failed write should have replaced its value. The caller must have the key's turn. */
  async get(key: string, level: ReadLevel): Promise<Entry | undefined> {
    const entry = await this.store.get(key, level)
    const isHidden = entry !== undefined && this.hides(entry)
    void this.sweep()
    return isHidden ? undefined : entry
  }

  /** Whether a failed write should have replaced this entry. */
  hides(entry: Entry): boolean {
    const atMs = this.isEmpty ? 0 : this.failureTimeOf(entry.keyText())
    return atMs > 0 && isOlder(entry, atMs)
  }

  /** As {@link hides}, for a value that was not read from the store. */
  hidesWrite(key: string, writtenAtMs: number = 0): boolean {
    return writtenAtMs < this.failureTimeOf(key)
  }

  private get isEmpty(): boolean {
    return this.failedAtMs.size + this.clearedAtMs.size === 0
  }

  /** Keeps the writes of one millisecond in order. */
  private nextTime(): number {
    return (this.lastMs = Math.max(this.clock.wallMs(), this.lastMs + 0.001))
  }

  /** When the last failed write of a key began, or 0. */
  private failureTimeOf(key: string): number {
    let latest = this.failedAtMs.get(key) ?? 0
    for (const [prefix, atMs] of this.clearedAtMs) if (key.startsWith(prefix)) latest = Math.max(latest, atMs)
    return latest
  }

  private async sweep(): Promise<void> {
    if (this.isSweeping) return
    this.isSweeping = true
    try {
      for (const [key, atMs] of this.failedAtMs) await this.remove(key, atMs)
      for (const [prefix, atMs] of this.clearedAtMs) await this.removeAll(prefix, atMs)
      if (!this.isEmpty) this.planRetry()
    } catch (error) {
      if (isTransient(error)) this.planRetry()
    }
    this.isSweeping = false
  }

  /** Other processes read the old values, so their removal must not wait for the next call of this one. */
  private planRetry(): void {
    if (this.isRetryPlanned) return
    this.isRetryPlanned = true
    timeOf(this.store).afterWhileOpen(retryPauseMs, () => {
      this.isRetryPlanned = false
      void this.sweep()
    })
  }

  /** To repeat the `clear` would also delete the values that have been written since. */
  private async removeAll(prefix: string, atMs: number): Promise<void> {
    await this.order.settled(prefix)
    for (let start = prefix, more = true; more;) {
      const page = await this.store.range({ start, end: endOf(prefix), limit: pageEntries })
      await Promise.all(page.entries.map((entry) => this.deleteIfOlder(entry, atMs)))
      start = `${page.entries.at(-1)?.keyText()}\0`
      more = page.more
    }
    if (this.clearedAtMs.get(prefix) === atMs) this.clearedAtMs.delete(prefix)
  }

  /** Resolves with false if the key has changed since the entry was read. */
  private async deleteIfOlder(entry: Entry, atMs: number): Promise<boolean> {
    if (!isOlder(entry, atMs)) return true
    const key = entry.keyText()
    return (await this.store.txn().if(keyTest(key).mod.eq(entry.modRevision)).then(del(key)).commit()).succeeded
  }

  /** It waits for the key's turn, since an earlier write may still be on its way. */
  private remove(key: string, atMs: number): Promise<void> {
    return this.order.run(key, atMs, this.removeOlder)
  }

  private readonly removeOlder: Perform<number, void> = async (key, calls) => {
    const atMs = calls.reduce((latest, { input }) => Math.max(latest, input), 0)
    const entry = await this.store.get(key)
    const isGone = entry === undefined || (await this.deleteIfOlder(entry, atMs))
    if (isGone && this.failedAtMs.get(key) === atMs) this.failedAtMs.delete(key)
    for (const call of calls) call.resolve()
  }
}

/** By default Keyv turns the error into a miss, or into a result that few callers look at. */
export function warnOfFailed(call: 'read' | 'write', error: unknown): void {
  warnOnce(
    `keyvStore ${call} ${isNitroError(error) ? error.code : 'error'}`,
    () =>
      `a ${call} of a cache failed: ${messageOf(error)}. Further failures of this kind are not logged; with Keyv, its event 'error' reports them`,
  )
}

function isTransient(error: unknown): boolean {
  return isUnreachable(error) || isNitroError(error, 'Overloaded')
}

function isOlder(entry: Entry, atMs: number): boolean {
  return (contentOf(entry, 'string')?.writtenAtMs ?? 0) < atMs
}
