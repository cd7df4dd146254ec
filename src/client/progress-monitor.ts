/**
 * Notices that the member at the other end of a connection makes no progress for this client.
 *
 * Progress is a successful answer that needed a quorum. When requests wait or are refused for a tick without any
 * progress, the monitor sends a probe, which tells a long poll or a slow command from a stall. A member is stalled if it
 * neither makes progress nor passes the probe within the stall timeout, or if it knows no leader for that long.
 *
 * A stall is timed in ticks, so a pause of the client's own process is not blamed on the member. An idle connection has
 * no ticks and no probes.
 */
import type { Clock, Scheduler, Timer } from '../../base/index.ts'
import { frameKinds } from '../wire/index.ts'
import type { Connection, TrafficObserver } from './connection.ts'
import { probe } from './probe.ts'
import type { StallTimeout } from './stall-timeout.ts'

const tickMs = 250

export interface ProgressMonitorOptions {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly timeout: StallTimeout
  /** Whether the client knows another address. Without one, probes would be of no use. */
  readonly hasAlternative: () => boolean
  /** Handles a stall. The signal aborts when the stall is over. If the promise resolves first, the timeout starts anew. */
  readonly stalled: (signal: AbortSignal) => Promise<void>
}

export class ProgressMonitor implements TrafficObserver {
  readonly connection: Connection
  private readonly options: ProgressMonitorOptions
  private timer: Timer | undefined
  /** What has happened since the last tick. */
  private hadProgress = false
  private wasRefused = false
  /** Whether a request was sent after the last probe. One probe is enough for a request, however long it waits. */
  private hasUnprobedRequests = false
  private isProbing = false
  private isLeaderless = false
  /** The time since the first tick without progress; undefined while nothing is overdue. */
  private overdueMs: number | undefined
  /** When the first commands since the last results were sent. Slow commands raise the timeout even if probes are fast. */
  private commandsSentAtMs: number | undefined
  private stall: AbortController | undefined

  constructor(connection: Connection, options: ProgressMonitorOptions) {
    this.connection = connection
    this.options = options
    connection.observer = this
  }

  sent(kind: number): void {
    if (kind === frameKinds.commands) this.commandsSentAtMs ??= this.options.clock.monotonicMs()
    this.hasUnprobedRequests = true
    this.tickLater()
  }

  progressed(kind: number): void {
    if (kind === frameKinds.results && this.commandsSentAtMs !== undefined) {
      const tookMs = this.options.clock.monotonicMs() - this.commandsSentAtMs
      this.commandsSentAtMs = undefined
      if (tookMs > tickMs) this.options.timeout.allowFor(tookMs)
    }
    if (this.isLeaderless) return
    this.hadProgress = true
    if (this.overdueMs !== undefined) this.endStall()
  }

  refused(kind: number): void {
    if (kind === frameKinds.results) this.commandsSentAtMs = undefined
    this.wasRefused = true
    this.tickLater()
  }

  /** Takes the member's latest word on whether it knows a leader. */
  setLeaderless(isLeaderless: boolean): void {
    this.isLeaderless = isLeaderless
    if (isLeaderless) this.tickLater()
  }

  stop(): void {
    this.connection.observer = undefined
    this.timer?.cancel()
    this.endStall()
  }

  private tickLater(): void {
    this.timer ??= this.options.scheduler.after(tickMs, this.tick)
  }

  private readonly tick = (): void => {
    const { hadProgress, wasRefused } = this
    this.timer = undefined
    this.hadProgress = false
    this.wasRefused = false
    const isWaiting = this.isProbing || (this.hasUnprobedRequests && this.connection.pending > 0)
    if (!(isWaiting || wasRefused || this.isLeaderless) || !this.options.hasAlternative()) return this.endStall()
    this.tickLater()
    if (hadProgress) return
    this.overdueMs = this.overdueMs === undefined ? 0 : this.overdueMs + tickMs
    if (!this.isProbing) void this.sendProbe()
    // The timeout is rounded to the nearest tick.
    if (this.stall === undefined && this.overdueMs + tickMs / 2 >= this.options.timeout.ms) void this.beginStall()
  }

  private async sendProbe(): Promise<void> {
    const answer = probe(this.connection)
    this.connection.flush()
    this.isProbing = true
    this.hasUnprobedRequests = false
    const hasPassed = await answer
    this.isProbing = false
    if (hasPassed) this.progressed(frameKinds.queryResults)
    else this.wasRefused = true
  }

  private async beginStall(): Promise<void> {
    const stall = new AbortController()
    this.stall = stall
    await this.options.stalled(stall.signal)
    if (this.stall === stall) this.endStall()
  }

  private endStall(): void {
    this.options.timeout.allowFor(this.overdueMs ?? 0)
    this.overdueMs = undefined
    this.stall?.abort()
    this.stall = undefined
  }
}
