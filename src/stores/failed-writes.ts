/**
 * Keeps a cache from serving a value that the application has tried to replace or delete. Such a value is deleted as soon as the
 * cluster allows, and counts as missing in this process until then. Values carry the time of their write, so later ones are spared.
 */
import { type Clock, isNitroError, messageOf, warnOnce } from '../../base/index.ts'
import type { Entry, Store } from '../api/index.ts'
import { del, key as keyTest } from '../store/index.ts'
import { contentOf } from './expiry.ts'

/** Bounds the memory in a long outage. */
const keysMax = 100_000

export class FailedWrites {
  private readonly store: Store
  private readonly clock: Clock
  /** For each key, when its last failed write began. */
  private readonly failedAtMs = new Map<string, number>()
  private lastMs = 0
  private isSweeping = false

  constructor(store: Store, clock: Clock) {
    this.store = store
    this.clock = clock
  }

  /** Runs a write of a key. A value that it puts must be JSON with the field `writtenAtMs`. */
  async guard<T>(key: string, write: (writtenAtMs: number) => Promise<T>): Promise<T> {
    // Keeps the writes of one millisecond in order.
    const atMs = (this.lastMs = Math.max(this.clock.wallMs(), this.lastMs + 0.001))
    try {
      const result = await write(atMs)
      void this.sweep()
      return result
    } catch (error) {
      warnOfFailedWrite(error)
      const before = this.failedAtMs.get(key)
      if (before !== undefined || this.failedAtMs.size < keysMax) this.failedAtMs.set(key, Math.max(atMs, before ?? 0))
      if (!isUnreachable(error)) await this.remove(key, atMs)
      throw error
    }
  }

  /** Reads a key, unless a failed write should have replaced its value. */
  async get(key: string): Promise<Entry | undefined> {
    const atMs = this.failedAtMs.get(key)
    const entry = await this.store.get(key)
    void this.sweep()
    return entry !== undefined && atMs !== undefined && isOlder(entry, atMs) ? undefined : entry
  }

  /** Whether a failed write should have replaced this entry. */
  hides(entry: Entry): boolean {
    const atMs = this.failedAtMs.get(entry.keyText())
    return atMs !== undefined && isOlder(entry, atMs)
  }

  private async sweep(): Promise<void> {
    if (this.isSweeping) return
    this.isSweeping = true
    for (const [key, atMs] of this.failedAtMs) if (!(await this.remove(key, atMs))) break
    this.isSweeping = false
  }

  /** Resolves with false if it has to be repeated. */
  private async remove(key: string, atMs: number): Promise<boolean> {
    try {
      const entry = await this.store.get(key)
      if (entry !== undefined && isOlder(entry, atMs)) {
        const { succeeded } = await this.store.txn().if(keyTest(key).mod.eq(entry.modRevision)).then(del(key)).commit()
        if (!succeeded) return false
      }
    } catch {
      return false
    }
    if (this.failedAtMs.get(key) === atMs) this.failedAtMs.delete(key)
    return true
  }
}

/** By default Keyv turns the error into a result that few callers look at. */
export function warnOfFailedWrite(error: unknown): void {
  warnOnce(
    `keyvStore ${isNitroError(error) ? error.code : 'error'}`,
    () => `a write of keyvStore failed: ${messageOf(error)}. To see every failure, listen to Keyv's event 'error'`,
  )
}

function isOlder(entry: Entry, atMs: number): boolean {
  return (contentOf(entry, 'string')?.writtenAtMs ?? 0) < atMs
}

/** Other retryable errors, such as a lack of space, may still let a delete or another write through. */
export function isUnreachable(error: unknown): boolean {
  return isNitroError(error, 'Timeout') || isNitroError(error, 'Unavailable')
}
