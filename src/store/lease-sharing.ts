/**
 * Tells whether keys may share automatic leases. A server of 0.5.0 may not yet announce `renewsAtQuota`. At a full quota, it then gives
 * a key a new deadline only if that ends its old lease, so sessions on a shared one could not be renewed.
 */
import { Fields, decodeValue, emptyBytes } from '../../base/index.ts'
import type { Clock } from '../../base/index.ts'
import type { Engine, Store } from '../api/index.ts'
import { hostOf } from './host.ts'

const answerLastsMs = 1_000
const readOptions = { consistency: 'committed', timeoutMs: 500 } as const

export class LeaseSharing {
  /** Undefined once the cluster has announced it, and for a store of another make, which cannot be asked. */
  private engine: Engine | undefined
  private readonly clock: Clock
  private answer = Promise.resolve(false)
  private askedMs = -Infinity

  constructor(store: Store, clock: Clock) {
    this.engine = hostOf(store).engine
    this.clock = clock
  }

  /** Never rejects. */
  isSafe(): true | Promise<boolean> {
    if (this.engine === undefined) return true
    const nowMs = this.clock.monotonicMs()
    if (nowMs - this.askedMs >= answerLastsMs) {
      this.askedMs = nowMs
      this.answer = this.ask(this.engine).catch(() => false)
    }
    return this.answer
  }

  private async ask(engine: Engine): Promise<boolean> {
    const payload = await engine.query('nitro cluster', 'settings', emptyBytes, readOptions)
    const settings = new Fields(decodeValue(payload), 'the settings')
    if (!settings.has('renewsAtQuota')) return settings.count('quotaKeys') + settings.count('quotaBytes') === 0
    this.engine = undefined
    return true
  }
}
