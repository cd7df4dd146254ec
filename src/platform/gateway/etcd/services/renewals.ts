/**
 * Renews etcd leases, and avoids a log entry for renewals that follow each other closely. A log entry costs more than
 * the rest of the call, so a lease is granted slightly longer than the client is told. A renewal that arrives within
 * this reserve after the previous one only checks that the lease still exists and has enough time.
 */
import { isNitroError } from '../../../../../base/index.ts'
import { defaultLimits } from '../../../../../execution/codec.ts'
import type { Leases } from '../../../../api/index.ts'
import type { Backend } from '../node/backend.ts'

const reserveMsMax = 500
const reserveShare = 0.1

/** The time to live that the store must grant if the caller is told `ttlMs`. */
export function withReserve(ttlMs: number): number {
  return Math.min(defaultLimits.leaseTtlMsMax, ttlMs + Math.floor(Math.min(reserveMsMax, ttlMs * reserveShare)))
}

/** The whole seconds that the caller is told for a granted time. The rest of the time is the reserve. */
export function secondsOf(ttlMs: number): number {
  return Math.max(1, Math.floor(ttlMs / 1000))
}

interface Renewal {
  /** The caller's interface through which the store has allowed the renewal. */
  readonly by: Leases
  readonly seconds: number
  /** Until this time the reserve covers another renewal. */
  readonly untilMs: number
}

export class Renewals {
  private readonly backend: Backend
  /** The last renewal of each lease, oldest first. */
  private readonly last = new Map<number, Renewal>()

  constructor(backend: Backend) {
    this.backend = backend
  }

  /** Renews a lease. Resolves with its seconds to live; 0 if the lease does not exist. Throws NitroError. */
  async renew(leases: Leases, id: number, timeoutMs: number): Promise<number> {
    if (!Number.isSafeInteger(id) || id <= 0) return 0
    const nowMs = this.backend.clock.monotonicMs()
    const last = this.last.get(id)
    try {
      if (last !== undefined && last.by === leases && nowMs < last.untilMs) {
        if ((await this.backend.leaseRemainingMs(id, timeoutMs)) >= last.seconds * 1000) return last.seconds
      }
      const ttlMs = await leases.keepAlive(id, { timeoutMs })
      const seconds = secondsOf(ttlMs)
      this.note(id, { by: leases, seconds, untilMs: nowMs + ttlMs - seconds * 1000 }, nowMs)
      return seconds
    } catch (error) {
      if (isNitroError(error, 'LeaseNotFound')) return 0
      throw error
    }
  }

  /** As {@link renew}, for any caller. Resolves with undefined if the lease with this id is not marked as one from etcd. */
  async renewImported(id: number, timeoutMs: number): Promise<number | undefined> {
    try {
      // Tells an ended lease from one without the mark, and spares the log an entry for it.
      await this.backend.leaseRemainingMs(id, timeoutMs)
      const ttlMs = await this.backend.keepImportedAlive(id, timeoutMs)
      return ttlMs === 0 ? undefined : secondsOf(ttlMs)
    } catch (error) {
      if (isNitroError(error, 'LeaseNotFound')) return 0
      // No lease has the mark: all from etcd have ended, or they were imported without it.
      if (isNitroError(error, 'MalformedFrame')) return undefined
      throw error
    }
  }

  private note(id: number, renewed: Renewal, nowMs: number): void {
    this.last.delete(id)
    if (renewed.untilMs > nowMs) this.last.set(id, renewed)
    for (const [oldest, { untilMs }] of this.last) {
      if (untilMs > nowMs) break
      this.last.delete(oldest)
    }
  }
}
