/**
 * Manages the leases of idempotency keys. A claim is attached to a session of its instance. A response is retained for
 * an hour, on a lease shared with other responses from the same ten minutes.
 */
import { isNitroError } from '../../../../base/index.ts'
import type { Clock, Scheduler, Timer } from '../../../../base/index.ts'
import type { Leases, OpenSession, Session } from '../../../api/index.ts'

const keptMs = 3_600_000
const takesMs = 600_000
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

interface AnswerLease {
  readonly id: number
  readonly sinceMs: number
  answers: number
  bytes: number
}

/** The leases of the answers that an instance keeps. */
export class AnswerLeases {
  private readonly ports: LeasePorts
  private readonly granted: AnswerLease[] = []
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

  private hasRoom({ sinceMs, answers, bytes }: AnswerLease): boolean {
    const isYoung = this.ports.clock.monotonicMs() - sinceMs < takesMs
    return isYoung && answers < answersOfLease && bytes < bytesOfLease
  }

  private async grant(): Promise<void> {
    const { clock, state } = this.ports
    const { leases } = await state()
    const sinceMs = clock.monotonicMs()
    const { id } = await leases.grant({ ttl: keptMs + takesMs })
    this.granted.push({ id, sinceMs, answers: 0, bytes: 0 })
    while (this.granted[0] !== undefined && sinceMs - this.granted[0].sinceMs > keptMs + takesMs) this.granted.shift()
    if (this.granted.length <= leasesMax) return
    const oldest = this.granted.shift() as AnswerLease
    // If this fails, the lease ends by itself.
    leases.revoke(oldest.id).catch(() => undefined)
  }
}

/** A session on which claims are made. */
interface Epoch {
  readonly session: Session
  claims: number
}

/** A reference to a session, held for the duration of one claim. */
export interface Seat {
  readonly lease: number
  readonly claim: number
  /**
   * Releases the reference. `isUnclear` means that the claim may be committed, now or later, although no handler runs.
   * The session then accepts no new claims and is closed when its current ones finish.
   */
  leave(isUnclear: boolean): void
}

/** The sessions for an instance's claims: the current one, and retired ones that still have running claims. */
export class ClaimSessions {
  private readonly ports: LeasePorts
  private readonly open = new Set<Epoch>()
  private current: Epoch | undefined
  private opening: Promise<Epoch> | undefined
  private idle: Timer | undefined
  private nextClaim = 1

  constructor(ports: LeasePorts) {
    this.ports = ports
  }

  async take(): Promise<Seat> {
    // Whether the session is held is only a hint: the log decides whether a claim counts.
    if (this.current?.session.state === 'lost') this.retire(this.current)
    let epoch = this.current
    if (epoch === undefined) {
      this.opening ??= this.begin().finally(() => (this.opening = undefined))
      epoch = await this.opening
    }
    this.idle?.cancel()
    epoch.claims++
    let isSeated = true
    return {
      lease: epoch.session.lease,
      claim: this.nextClaim++,
      leave: (isUnclear) => {
        if (isUnclear) this.retire(epoch)
        if (isSeated) epoch.claims--
        isSeated = false
        if (epoch.claims > 0) return
        if (epoch !== this.current) this.end(epoch)
        else this.idle = this.ports.scheduler.after(idleMs, () => this.retire(epoch))
      },
    }
  }

  async close(): Promise<void> {
    this.idle?.cancel()
    this.current = undefined
    await Promise.all([...this.open].map(({ session }) => session[Symbol.asyncDispose]()))
  }

  private async begin(): Promise<Epoch> {
    const { session } = await this.ports.state()
    const epoch = { session: await session(), claims: 0 }
    this.open.add(epoch)
    this.current = epoch
    return epoch
  }

  private retire(epoch: Epoch): void {
    if (this.current === epoch) this.current = undefined
    if (epoch.claims === 0) this.end(epoch)
  }

  private end(epoch: Epoch): void {
    if (this.open.delete(epoch)) void epoch.session[Symbol.asyncDispose]()
  }
}

/** Whether a write failed because its lease has ended. */
export function isWithoutLease(error: unknown): boolean {
  return isNitroError(error, 'LeaseNotFound')
}
