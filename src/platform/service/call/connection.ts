/** The lines of an app: one to each address and user, dialled when first needed and replaced when it has broken. */
import { NitroError, asNitroError } from '../../../../base/index.ts'
import type { Clock } from '../../../../base/index.ts'
import type { Instance } from '../discovery/discovery.ts'
import type { Line } from '../wire/line.ts'
import type { CallingOptions } from './calling.ts'

/** How long one dial may take. */
const dialMs = 3_000
/** Pauses between dials to an address that does not answer. */
const pauseMsMin = 100
const pauseMsMax = 5_000
/** An instance that drains accepts connections to the end, and refuses the calls on them. */
const drainPauseMs = 500
/** A line that nobody needs any more is closed after this time without calls. */
const idleMs = 30_000

/**
 * How long calls wait for others when all instances are leaving: the registry tells of new ones a little later, and one may come back at
 * the same address.
 */
export const leavingMs = 2_000

/** Waits for a line. */
export interface LineWaiter {
  connected(): void
  notConnected(error: NitroError): void
}

/** Is told when a line has come or gone. */
export interface ConnectionOwner {
  connectionChanged(): void
}

interface ConnectionPorts extends Pick<CallingOptions, 'clock' | 'dial'> {
  readonly signal: AbortSignal
}

/** The way to one address. */
export class Connection {
  line: Line | undefined
  /** The line broke, or could not be made, and none has been made since. Then calls go elsewhere, if they can. */
  isOut = false
  /** The instance said that it leaves. */
  isLeaving = false
  /** When to dial again. */
  againMs = 0
  /** Calls under way. */
  calls = 0
  usedMs = 0
  /** How many lines have gone. */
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

  /** Tells the waiter when there is a line, or that there is none. Never within this call. */
  wait(waiter: LineWaiter): void {
    this.waiters.push(waiter)
    this.dial()
  }

  /** Makes a line, unless one is there or on its way. */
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
   * The app shows another certificate from now on. Instances ask again and again whether the one that a line began with is good, so a line
   * must not outlive it.
   */
  renew(): void {
    this.renewals++
    this.retire()
  }

  /** The next call has a new line made. */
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
    // A line may break although its instance is well, so the first dial follows at once.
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

  /** Whether nobody needs the connection any more. */
  isIdle(nowMs: number): boolean {
    return this.owners.size === 0 && this.calls === 0 && !this.isDialling && nowMs - this.usedMs > idleMs
  }

  close(): void {
    this.line?.close()
  }
}

/** Whatever went wrong with a dial, no call has run. */
function notRun(error: NitroError): NitroError {
  if (error.executed === 'no') return error
  const { code, message, retryable, details } = error
  return new NitroError(code, message, { retryable, details, executed: 'no', cause: error })
}

/** All connections of an app. */
export class Connections {
  private readonly clock: Clock
  private readonly ports: ConnectionPorts
  private readonly byPlace = new Map<string, Connection>()

  constructor(ports: ConnectionPorts) {
    this.clock = ports.clock
    this.ports = ports
  }

  /** The connection to an address at which this user's certificate must be shown. */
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

  /** Closes what nobody needs. */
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
