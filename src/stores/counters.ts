/** Counts hits in fixed windows. */
import { NitroError } from '../../base/index.ts'
import { leaseMs, shortestLeaseMs } from './expiry.ts'
import type { KeySpace } from './key-space.ts'

export interface Count {
  readonly hits: number
  readonly remainingMs: number
}

/**
 * A window begins with the first hit, and ends with the lease of its key. Windows that are shorter than any lease begin at
 * multiples of their length in wall time instead, and each has its own key.
 */
export class Counters {
  readonly space: KeySpace
  readonly isShort: boolean
  readonly #windowMs: number

  constructor(space: KeySpace, windowMs: number) {
    if (!(windowMs >= 0)) throw new NitroError('InvalidArgument', `the window is ${windowMs} ms; it must be 0 or more`)
    this.space = space
    this.isShort = windowMs < shortestLeaseMs
    this.#windowMs = windowMs
  }

  async add(name: string, by: number): Promise<Count> {
    const windowMs = this.#windowMs
    if (windowMs === 0) return { hits: by, remainingMs: 0 }
    const nowMs = this.space.time.clock.wallMs()
    const ttlMs = leaseMs(windowMs)
    const { value, remainingMs = ttlMs } = await this.space.store.add(this.#key(name, nowMs), by, { ttlMs })
    return { hits: value, remainingMs: this.isShort ? windowMs - (nowMs % windowMs) : remainingMs }
  }

  async hasHits(name: string): Promise<boolean> {
    return Number((await this.space.store.get(this.#key(name)))?.text()) > 0
  }

  /** Takes a hit back. A conditional write would keep failing on a busy counter. */
  async takeBack(name: string): Promise<void> {
    if (!(await this.hasHits(name))) return
    const { hits } = await this.add(name, -1)
    if (hits < 0) await this.add(name, 1)
  }

  async reset(name: string): Promise<void> {
    await this.space.store.delete(this.#key(name))
  }

  #key(name: string, nowMs: number = this.space.time.clock.wallMs()): string {
    return this.space.key(name) + (this.isShort ? `/${Math.floor(nowMs / this.#windowMs)}` : '')
  }
}
