/**
 * An app's pool of outgoing connections. There is one channel per address and user. A channel connects on first use,
 * and reconnects with backoff after a failure.
 */
import { NitroError, asNitroError } from '../../../../base/index.ts'
import type { Clock } from '../../../../base/index.ts'
import type { Instance } from '../discovery/discovery.ts'
import type { Line } from '../wire/line.ts'
import type { CallingOptions } from './calling.ts'

/** How long one dial may take. */
const dialMs = 3_000
/** The backoff range for an address that does not respond. */
const pauseMsMin = 100
const pauseMsMax = 5_000
/**
 * The delay before reconnecting to a draining instance, which accepts connections until it exits but rejects their
 * calls.
 */
const drainPauseMs = 500
/** An unreferenced channel is closed after this time without calls. */
const idleMs = 30_000

/**
 * How long calls wait when all instances are draining. The registry reports replacements slightly later, and an
 * instance may restart at the same address.
 */
export const leavingMs = 2_000

/** A call that waits for a channel to connect. */
export interface LineWaiter {
  connected(): void
  notConnected(error: NitroError): void
}

/** Is notified when a channel connects or disconnects. */
export interface ConnectionOwner {
  connectionChanged(): void
}

interface ConnectionPorts extends Pick<CallingOptions, 'clock' | 'dial'> {
  readonly signal: AbortSignal
}

/** Maintains the connection to one address. */
export class Connection {
  line: Line | undefined
  /** The last connection broke or could not be established. Calls prefer other instances until a dial succeeds. */
  isOut = false
  /** The instance has announced that it is draining. */
  isLeaving = false
  /** When to dial again. */
  againMs = 0
  /** The number of calls in flight. */
  calls = 0
  usedMs = 0
  /** The number of connections lost so far. */
  losses = 0
  readonly owners = new Set<ConnectionOwner>()
  private readonly to: Pick<Instance, 'address' | 'user'>
  private readonly ports: ConnectionPorts
  private waiters: LineWaiter[] = []
  private isDialling = false
  private pauseMs = 0
  private leftMs = 0
  private renewals = 0

  constructor(to: Pick<Instance, 'address' | 'user'>, ports: ConnectionPorts) {
    this.to = to
    this.ports = ports
  }

  /** Dials if needed, and notifies the waiter of the outcome. Never does so synchronously. */
  wait(waiter: LineWaiter): void {
    this.waiters.push(waiter)
    this.dial()
  }

  /** Opens a connection, unless one is open or being opened. */
  dial(): void {
    if (this.isDialling || this.line !== undefined) return
    this.isDialling = true
    const { renewals } = this
    this.open().then(
      (line) => {
        this.take(line)
        if (renewals !== this.renewals) this.retire()
      },
      (error: unknown) => this.refused(notRun(asNitroError(error))),
    )
  }

  /** An async function, so that errors of every kind become rejections. */
  private async open(): Promise<Line> {
    const { dial, signal } = this.ports
    return dial(this.to, { timeoutMs: dialMs, signal })
  }

  private take(line: Line): void {
    if (this.ports.signal.aborted) return line.close()
    if (line.isClosed || line.isDraining) {
      if (line.isDraining) this.leave()
      return this.refused(new NitroError('Unavailable', `${this.to.address} takes no calls`))
    }
    this.isDialling = false
    this.isOut = false
    this.isLeaving = false
    this.pauseMs = 0
    this.line = line
    this.usedMs = this.ports.clock.monotonicMs()
    line.whenLeaving(() => this.lost(line))
    this.changed()
    for (const waiter of this.takeWaiters()) waiter.connected()
  }

  /**
   * Called when the app's certificate has been renewed. Servers keep revalidating the certificate that a connection was
   * opened with, so the connection must not outlive it.
   */
  renew(): void {
    this.renewals++
    this.retire()
  }

  /** Lets the current connection finish its calls. The next call opens a new one. */
  private retire(): void {
    const { line } = this
    this.line = undefined
    line?.retire()
  }

  private refused(error: NitroError): void {
    this.isDialling = false
    if (this.ports.clock.monotonicMs() - this.leftMs > leavingMs) this.isLeaving = false
    this.pauseMs = Math.min(Math.max(pauseMsMin, this.pauseMs * 2), pauseMsMax)
    this.out(this.pauseMs)
    for (const waiter of this.takeWaiters()) waiter.notConnected(error)
  }

  private lost(line: Line): void {
    if (this.line !== line) return
    this.line = undefined
    this.losses++
    if (line.isDraining) this.leave()
    // A connection can break while its instance is healthy, so the first reconnect is immediate.
    this.out(this.isLeaving ? drainPauseMs : 0)
  }

  private leave(): void {
    this.isLeaving = true
    this.leftMs = this.ports.clock.monotonicMs()
  }

  private out(pauseMs: number): void {
    this.isOut = true
    this.againMs = this.ports.clock.monotonicMs() + pauseMs
    this.changed()
  }

  private changed(): void {
    for (const owner of this.owners) owner.connectionChanged()
  }

  private takeWaiters(): readonly LineWaiter[] {
    const { waiters } = this
    this.waiters = []
    return waiters
  }

  /** Whether the channel is unused and can be closed. */
  isIdle(nowMs: number): boolean {
    return this.owners.size === 0 && this.calls === 0 && !this.isDialling && nowMs - this.usedMs > idleMs
  }

  close(): void {
    this.line?.close()
  }
}

/** Marks a dial error with `executed: 'no'`, since no call was sent. */
function notRun(error: NitroError): NitroError {
  if (error.executed === 'no') return error
  const { code, message, retryable, details } = error
  return new NitroError(code, message, { retryable, details, executed: 'no', cause: error })
}

/** All channels of an app. */
export class Connections {
  private readonly clock: Clock
  private readonly ports: ConnectionPorts
  private readonly byPlace = new Map<string, Connection>()

  constructor(ports: ConnectionPorts) {
    this.clock = ports.clock
    this.ports = ports
  }

  /** Returns the channel to an address whose server must present this user's certificate. */
  to({ address, user }: Pick<Instance, 'address' | 'user'>): Connection {
    const place = `${address} ${user ?? ''}`
    let connection = this.byPlace.get(place)
    if (connection === undefined) {
      connection = new Connection({ address, user }, this.ports)
      connection.usedMs = this.clock.monotonicMs()
      this.byPlace.set(place, connection)
    }
    return connection
  }

  /** Closes idle channels. */
  sweep(nowMs: number): void {
    for (const [place, connection] of this.byPlace) {
      if (!connection.isIdle(nowMs)) continue
      this.byPlace.delete(place)
      connection.close()
    }
  }

  renew(): void {
    for (const connection of this.byPlace.values()) connection.renew()
  }

  close(): void {
    for (const connection of this.byPlace.values()) connection.close()
    this.byPlace.clear()
  }
}
