/**
 * Sessions: leases that are renewed automatically, and whose owner learns of a loss before the cluster can expire them.
 *
 * The cluster measures a lease from the moment its leader timestamps a renewal, on clocks that may run fast by ρ. The
 * owner knows only when it first sent the renewal, which is earlier, and its own clock may run slow by ρ. So once a
 * renewal first sent at t is acknowledged, however late and after however many attempts, the owner holds the lease
 * until
 *
 *     t + ttl (1 − ρ) / (1 + ρ) − 2 ρ heartbeat − 1 ms
 *
 * on its own clock, including sleep. The last two terms are needed because the times of two leaders may differ by up to a
 * heartbeat, and timestamps are whole milliseconds. With ttl = 10 s, ρ = 0.01 and a heartbeat of 50 ms, the bound is
 * about t + 9.8 s.
 *
 * A failed renewal proves nothing, but `LeaseNotFound` and `LeaseLost` end the session. A session that has passed the bound stays lost
 * even if a late acknowledgement would have extended it, because its owner may already have read the state `lost`.
 */
import { NitroError, isNitroError, timerMsMax } from '../../base/index.ts'
import type { Clock, Scheduler, Timer } from '../../base/index.ts'
import { requestRules } from '../api/codec.ts'
import type { Leases, OpenSession, RequestOptions, Session, SessionOptions, SessionState } from '../api/index.ts'
import { ElapsedTime, boundAbortController } from '../waiting/index.ts'
import { leaseRules } from './options.ts'

/** The fraction by which a clock may run fast or slow (ρ). */
const maxClockSkew = 0.01
/** How often a leader sends its time to the other members, in milliseconds. */
const heartbeatMs = 50
const defaultTtlMs = 10_000

/** For a time to live, how long after sending a renewal the owner may rely on it, in milliseconds of the owner's clock. */
export type HolderMs = (ttlMs: number) => number

/** Returns the bound for clocks that drift by up to `skew`, and leaders that send their time every `beatMs`. */
export function holderBound(skew: number, beatMs: number): HolderMs {
  return (ttlMs) => (ttlMs * (1 - skew)) / (1 + skew) - 2 * skew * beatMs - 1
}

/** The bound that nodes and clients use. */
export const holderMs: HolderMs = holderBound(maxClockSkew, heartbeatMs)

export interface SessionPorts {
  readonly leases: Leases
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly holderMs: HolderMs
}

interface OwnerPorts extends SessionPorts {
  readonly time: ElapsedTime
}

/** The sessions of one node or client. */
export class Sessions {
  private readonly ports: OwnerPorts
  private readonly sessions = new Set<HeldSession>()
  private closed = false

  constructor(ports: SessionPorts) {
    this.ports = { ...ports, time: new ElapsedTime(ports) }
  }

  readonly open: OpenSession = async (options: SessionOptions = {}) => {
    const { leases, time } = this.ports
    leaseRules.check(options, 'session')
    const { id, timeoutMs, signal } = options
    const ttlMs = options.ttlMs ?? defaultTtlMs
    const sentMs = time.nowMs()
    const { unexplainedMs } = time
    const granted = await leases.grant({ ttlMs, id, timeoutMs, signal })
    const session = new HeldSession(this.ports, granted.id, granted.ttlMs, sentMs, unexplainedMs, () =>
      this.sessions.delete(session),
    )
    // The grant request may have taken longer than the lease is guaranteed to last.
    if (session.leftMs === 0) await session.first({ timeoutMs, signal })
    if (this.closed) throw closedError()
    signal?.throwIfAborted()
    this.sessions.add(session)
    session.start(signal)
    return session
  }

  /** Ends every session as lost before its time, because another cluster has appeared in the place of theirs. */
  loseAll(cause: NitroError): void {
    for (const session of this.sessions) {
      const { lease } = session
      const message = `lease ${lease} is given up: ${cause.message}`
      session.end('lost', new NitroError('LeaseLost', message, { details: { lease }, cause }))
    }
  }

  /** Ends every session as lost, because no more renewals can be sent. */
  close(): void {
    this.closed = true
    for (const session of this.sessions) session.end('lost', closedError())
  }
}

class HeldSession implements Session {
  readonly lease: number
  readonly ttlMs: number
  private readonly leases: Leases
  private readonly time: ElapsedTime
  private readonly holderMs: HolderMs
  private readonly gone: () => void
  private readonly controller = boundAbortController()
  /** When the newest acknowledged renewal was first sent. */
  private sentMs: number
  /** `time.unexplainedMs` at that moment. */
  private unexplainedMs: number
  private ended: 'lost' | 'closed' | undefined
  private renewTimer: Timer | undefined
  private boundTimer: Timer | undefined
  private outer: AbortSignal | undefined
  private closing: Promise<void> | undefined

  constructor(
    { leases, time, holderMs: bound }: OwnerPorts,
    lease: number,
    ttlMs: number,
    sentMs: number,
    unexplainedMs: number,
    gone: () => void,
  ) {
    this.leases = leases
    this.time = time
    this.holderMs = bound
    this.lease = lease
    this.ttlMs = ttlMs
    this.sentMs = sentMs
    this.unexplainedMs = unexplainedMs
    this.gone = gone
  }

  get signal(): AbortSignal {
    return this.controller.signal
  }

  private get boundMs(): number {
    return this.sentMs + this.holderMs(this.ttlMs)
  }

  get leftMs(): number {
    return this.ended === undefined ? Math.max(0, this.boundMs - this.time.nowMs()) : 0
  }

  get state(): SessionState {
    if (this.ended !== undefined) return this.ended
    const leftMs = this.boundMs - this.time.nowMs()
    if (leftMs <= 0) {
      // Once reported, the loss is final: a late acknowledgement changes nothing. The signal aborts when its timer fires.
      this.ended = 'lost'
      return 'lost'
    }
    const maybeSleptMs = this.time.unexplainedMs - this.unexplainedMs
    return leftMs - maybeSleptMs <= this.holderMs(this.ttlMs) / 3 ? 'uncertain' : 'held'
  }

  /** An own field, so that a write recognises `{ ...session }` as a session. */
  readonly throwIfLost = (): void => {
    const { state } = this
    if (state === 'held' || state === 'uncertain') return
    throw this.signal.aborted ? this.signal.reason : this.lostError()
  }

  /** Renews a lease whose grant came too late to rely on it. Throws `LeaseLost` if the renewal comes too late as well. */
  async first(options: RequestOptions): Promise<void> {
    const sentMs = this.time.nowMs()
    await this.leases.keepAlive(this.lease, options).catch((error: unknown) => {
      throw isNitroError(error, 'LeaseNotFound') ? this.lostError() : error
    })
    this.sentMs = sentMs
    if (this.leftMs === 0) throw this.lostError()
  }

  start(signal: AbortSignal | undefined): void {
    this.outer = signal
    signal?.addEventListener('abort', this.aborted)
    this.planRenewal(this.sentMs + this.holderMs(this.ttlMs) / 3)
    this.watchBound()
  }

  private readonly aborted = (): void => {
    this.end('closed', this.outer?.reason)
    void this[Symbol.asyncDispose]()
  }

  private planRenewal(atMs: number): void {
    const delayMs = Math.max(0, atMs - this.time.nowMs())
    this.renewTimer = this.time.afterOrOnWaking(Math.min(delayMs, timerMsMax), () => {
      if (delayMs > timerMsMax) this.planRenewal(atMs)
      else this.renew()
    })
  }

  /** Sends a renewal without waiting for earlier renewals. Each renewal is a command of its own, with its own send time. */
  private renew(): void {
    const sentMs = this.time.nowMs()
    const { unexplainedMs } = this.time
    this.planRenewal(sentMs + this.holderMs(this.ttlMs) / 3)
    this.leases.keepAlive(this.lease, { timeoutMs: Math.min(this.ttlMs, timerMsMax) }).then(
      () => this.acknowledged(sentMs, unexplainedMs),
      (error: unknown) => this.refused(error),
    )
  }

  private acknowledged(sentMs: number, unexplainedMs: number): void {
    this.unexplainedMs = Math.max(this.unexplainedMs, unexplainedMs)
    if (this.state === 'held' || this.state === 'uncertain') this.sentMs = Math.max(this.sentMs, sentMs)
  }

  private refused(error: unknown): void {
    if (isNitroError(error, 'LeaseNotFound')) this.end('lost', this.lostError(error))
    else if (isNitroError(error, 'LeaseLost')) this.end('lost', error)
  }

  /** Ends the session at the bound. If renewals have moved the bound, waits for the new bound. */
  private watchBound(): void {
    const leftMs = this.boundMs - this.time.nowMs()
    if (leftMs <= 0 || this.ended !== undefined) this.end('lost', this.lostError())
    else this.boundTimer = this.time.afterOrOnWaking(Math.min(leftMs, timerMsMax), () => this.watchBound())
  }

  /** Ends the session. Later calls do nothing. */
  end(as: 'lost' | 'closed', reason: unknown): void {
    if (this.signal.aborted) return
    this.ended ??= as
    this.renewTimer?.cancel()
    this.boundTimer?.cancel()
    this.outer?.removeEventListener('abort', this.aborted)
    this.gone()
    this.controller.abort(reason)
  }

  private lostError(cause?: unknown): NitroError {
    const message =
      cause === undefined
        ? `lease ${this.lease} was not renewed in time`
        : `lease ${this.lease} is over: it was revoked, or has expired`
    return new NitroError('LeaseLost', message, { details: { lease: this.lease }, cause })
  }

  close(options: RequestOptions = {}): Promise<void> {
    try {
      requestRules.check(options, 'close')
    } catch (error) {
      return Promise.reject(error)
    }
    this.end('closed', new NitroError('Closed', 'the session was closed'))
    this.closing ??= this.revoke(options)
    return this.closing
  }

  private async revoke(options: RequestOptions): Promise<void> {
    try {
      // No longer than the time to live, because after that the lease has ended by itself.
      await this.leases.revoke(this.lease, { timeoutMs: Math.min(this.ttlMs, timerMsMax), ...options })
    } catch (error) {
      if (!isNitroError(error, 'LeaseNotFound')) throw error
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close().catch(() => undefined)
  }
}

function closedError(): NitroError {
  return new NitroError('Closed', 'the node or client was closed')
}
