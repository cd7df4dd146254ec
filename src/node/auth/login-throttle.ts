/**
 * Throttles password guessing. After several failures for one user from one address, further attempts are spaced out
 * with exponential backoff, so that guessing costs the attacker time and the node no CPU. Other addresses are not
 * affected.
 */
import { NitroError, backoffMs } from '../../../base/index.ts'
import type { Clock, Scheduler } from '../../../base/index.ts'
import type { LoginOptions } from '../../api/index.ts'
import { onAbort } from '../../waiting/index.ts'

/** The number of failures allowed before throttling starts. */
const freeCount = 5
const firstDelayMs = 1_000
const delayMsMax = 30_000
/** After this time without a wrong password, the earlier ones are forgotten. */
const forgetMs = 900_000
/** For how many pairs of user and address wrong passwords are counted. Above this number the oldest pair is forgotten. */
const pairsMax = 10_000

interface FailureRecord {
  wrong: number
  /** The earliest time for the next attempt. */
  nextMs: number
  readonly untilMs: number
}

export class LoginThrottle {
  private readonly clock: Pick<Clock, 'monotonicMs'>
  private readonly scheduler: Scheduler
  /** Failures by user and address, the most recent last. */
  private readonly failures = new Map<string, FailureRecord>()

  constructor(clock: Pick<Clock, 'monotonicMs'>, scheduler: Scheduler) {
    this.clock = clock
    this.scheduler = scheduler
  }

  /** Whether the next password has to wait. */
  isThrottled(name: string): boolean {
    return (this.known(name)?.wrong ?? 0) >= freeCount
  }

  /**
   * Waits until the next attempt is allowed. Resolves with true if this user and address are being throttled. Throws
   * `Overloaded` immediately if the wait would exceed the caller's timeout, and `signal.reason`.
   */
  async wait(name: string, { signal, timeoutMs = delayMsMax }: LoginOptions): Promise<boolean> {
    signal?.throwIfAborted()
    const record = this.known(name)
    if (record === undefined || record.wrong < freeCount) return false
    const nowMs = this.clock.monotonicMs()
    const startMs = Math.max(nowMs, record.nextMs)
    const waitMs = startMs - nowMs
    if (waitMs > Math.min(timeoutMs, delayMsMax)) {
      const message = `too many wrong passwords from this address; try again in ${Math.ceil(waitMs / 1_000)} s`
      throw new NitroError('Overloaded', message, { details: { waitMs } })
    }
    const endMs = startMs + delayOf(record)
    record.nextMs = endMs
    if (waitMs === 0) return true
    await new Promise<void>((resolve, reject) => {
      const timer = this.scheduler.after(waitMs, () => {
        unsubscribe()
        resolve()
      })
      const unsubscribe = onAbort(signal, () => {
        timer.cancel()
        // Release the reserved time slot, or callers with short deadlines would never get through.
        if (record.nextMs === endMs) record.nextMs = startMs
        reject(signal?.reason)
      })
    })
    return true
  }

  /** Notes a wrong password. */
  recordFailure(name: string): void {
    const nowMs = this.clock.monotonicMs()
    const before = this.known(name)
    const record = { wrong: (before?.wrong ?? 0) + 1, nextMs: before?.nextMs ?? 0, untilMs: nowMs + forgetMs }
    if (record.wrong >= freeCount) record.nextMs = Math.max(record.nextMs, nowMs + delayOf(record))
    this.failures.delete(name)
    this.failures.set(name, record)
    const [oldest] = this.failures.keys()
    if (this.failures.size > pairsMax && oldest !== undefined) this.failures.delete(oldest)
  }

  /** Records a correct password, which resets the throttling. */
  recordSuccess(name: string): void {
    this.failures.delete(name)
  }

  private known(name: string): FailureRecord | undefined {
    const nowMs = this.clock.monotonicMs()
    for (const [old, { untilMs }] of this.failures) {
      if (untilMs > nowMs) break
      this.failures.delete(old)
    }
    return this.failures.get(name)
  }
}

function delayOf({ wrong }: FailureRecord): number {
  return backoffMs(firstDelayMs, delayMsMax, wrong - freeCount)
}

const mapped = /^::ffff:(?=\d+\.)/
const groupsOfNetwork = 4

/**
 * Returns the key for {@link LoginThrottle}. IPv6 addresses are reduced to their /64 prefix, since one machine may own
 * all addresses in it. Callers without an address share a key.
 */
export function throttleKey(user: string, address = ''): string {
  const host = address.replace(mapped, '')
  if (!host.includes(':')) return `${host} ${user}`
  const [head = [], tail = []] = host.split('::').map((part) => part.split(':').filter((group) => group !== ''))
  const zeros = Array.from({ length: Math.max(0, 8 - head.length - tail.length) }, () => '0')
  const groups = host.includes('::') ? [...head, ...zeros, ...tail] : head
  return `${groups.slice(0, groupsOfNetwork).join(':')} ${user}`
}
