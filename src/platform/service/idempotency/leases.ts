/**
 * Manages the leases of idempotency keys. A claim is attached to a session of its instance. A response is retained for
 * an hour, on a lease shared with other responses from the same ten minutes.
 */
import { isNitroError } from '../../../../base/index.ts'
import type { Clock, Scheduler, Timer } from '../../../../base/index.ts'
import type { Leases, OpenSession, Session } from '../../../api/index.ts'

const retentionMs = 3_600_000
const leaseWindowMs = 600_000
/** With authentication enabled, attaching a key to a lease checks all keys already on it, so leases are kept small. */
const answersOfLease = 200
const bytesOfLease = 1024 * 1024
/** Beyond this limit (100,000 responses or half a gigabyte per hour), an instance evicts its oldest responses early. */
const leasesMax = 500
/** How long an unused session is kept, because its renewals cost entries of the log. */
const idleMs = 30_000

export interface LeasePorts {
  readonly clock: Pick<Clock, 'monotonicMs'>
  readonly scheduler: Scheduler
  readonly state: () => Promise<{ readonly leases: Leases; readonly session: OpenSession }>
}

interface ResponseLease {
  readonly id: number
  readonly sinceMs: number
  answers: number
  bytes: number
}

/** The leases of the answers that an instance keeps. */
export class ResponseLeases {
  private readonly ports: LeasePorts
  private readonly granted: ResponseLease[] = []
  private granting: Promise<void> | undefined

  constructor(ports: LeasePorts) {
    this.ports = ports
  }

  /** A lease for an answer of this length. */
  async take(bytes: number): Promise<number> {
    for (;;) {
      const lease = this.granted.at(-1)
      if (lease !== undefined && this.hasRoom(lease)) {
        lease.answers++
        lease.bytes += bytes
        return lease.id
      }
      this.granting ??= this.grant().finally(() => (this.granting = undefined))
      await this.granting
    }
  }

  /** Stops using a lease that has ended. */
  drop(id: number): void {
    const at = this.granted.findIndex((one) => one.id === id)
    if (at >= 0) this.granted.splice(at, 1)
  }

  private hasRoom({ sinceMs, answers, bytes }: ResponseLease): boolean {
    const isYoung = this.ports.clock.monotonicMs() - sinceMs < leaseWindowMs
    return isYoung && answers < answersOfLease && bytes < bytesOfLease
  }

  private async grant(): Promise<void> {
    const { clock, state } = this.ports
    const { leases } = await state()
    const sinceMs = clock.monotonicMs()
    const { id } = await leases.grant({ ttlMs: retentionMs + leaseWindowMs })
    this.granted.push({ id, sinceMs, answers: 0, bytes: 0 })
    while (this.granted[0] !== undefined && sinceMs - this.granted[0].sinceMs > retentionMs + leaseWindowMs)
      this.granted.shift()
    if (this.granted.length <= leasesMax) return
    const oldest = this.granted.shift() as ResponseLease
    // If this fails, the lease ends by itself.
    leases.revoke(oldest.id).catch(() => undefined)
  }
}

/** A session on which claims are made. */
interface ClaimSession {
  readonly session: Session
  claims: number
}

/** A reference to a session, held for the duration of one claim. */
export interface ClaimSlot {
  readonly lease: number
  readonly claim: number
  /**
   * Releases the reference. `isUnclear` means that the claim may be committed, now or later, although no handler runs.
   * The session then accepts no new claims and is closed when its current ones finish.
   */
  release(isUnclear: boolean): void
}

/** The sessions for an instance's claims: the current one, and retired ones that still have running claims. */
export class ClaimSessions {
  private readonly ports: LeasePorts
  private readonly open = new Set<ClaimSession>()
  private current: ClaimSession | undefined
  private opening: Promise<ClaimSession> | undefined
  private idle: Timer | undefined
  private nextClaim = 1

  constructor(ports: LeasePorts) {
    this.ports = ports
  }

  async take(): Promise<ClaimSlot> {
    // Whether the session is held is only a hint: the log decides whether a claim counts.
    if (this.current?.session.state === 'lost') this.retire(this.current)
    let claimSession = this.current
    if (claimSession === undefined) {
      this.opening ??= this.begin().finally(() => (this.opening = undefined))
      claimSession = await this.opening
    }
    this.idle?.cancel()
    claimSession.claims++
    let isHeld = true
    return {
      lease: claimSession.session.lease,
      claim: this.nextClaim++,
      release: (isUnclear) => {
        if (isUnclear) this.retire(claimSession)
        if (isHeld) claimSession.claims--
        isHeld = false
        if (claimSession.claims > 0) return
        if (claimSession !== this.current) this.end(claimSession)
        else this.idle = this.ports.scheduler.after(idleMs, () => this.retire(claimSession))
      },
    }
  }

  async close(): Promise<void> {
    this.idle?.cancel()
    this.current = undefined
    await Promise.all([...this.open].map(({ session }) => session[Symbol.asyncDispose]()))
  }

  private async begin(): Promise<ClaimSession> {
    const { session } = await this.ports.state()
    const claimSession = { session: await session(), claims: 0 }
    this.open.add(claimSession)
    this.current = claimSession
    return claimSession
  }

  private retire(claimSession: ClaimSession): void {
    if (this.current === claimSession) this.current = undefined
    if (claimSession.claims === 0) this.end(claimSession)
  }

  private end(claimSession: ClaimSession): void {
    if (this.open.delete(claimSession)) void claimSession.session[Symbol.asyncDispose]()
  }
}

/** Whether a write failed because its lease has ended. */
export function isLeaseNotFound(error: unknown): boolean {
  return isNitroError(error, 'LeaseNotFound')
}
