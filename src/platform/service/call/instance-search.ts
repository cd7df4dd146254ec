/**
 * Finds a service instance and a connection for an outgoing call. The fast path picks a ready instance that is already
 * connected.
 *
 *     attempt --> send
 *       ^  |
 *       |  v
 *      seek          no instance is ready
 *
 * `seek` waits for the registry, for a connection or for the replacement of a draining instance, or it fails the call.
 */
import { NitroError } from '../../../../base/index.ts'
import type { Clock, Logger, Metrics, Scheduler } from '../../../../base/index.ts'
import type { AbortListeners } from '../../../messages/index.ts'
import type { CallOptions } from '../api.ts'
import { isRanked, ofFirstPriority } from '../discovery/srv-choice.ts'
import type { RpcConnection } from '../wire/connection.ts'
import { byLoad, choose } from './balance.ts'
import type { FastRandom } from './balance.ts'
import type { Callee } from './callees.ts'
import type { CallerOptions } from './caller.ts'
import { replacementWaitMs } from './channel.ts'
import type { ConnectionWaiter } from './channel.ts'
import { DeadlineEntry } from './deadlines.ts'
import type { Deadlines } from './deadlines.ts'
import type { InstanceWaiter, Route } from './directory.ts'

/** What all calls of an app share. */
export interface CallerPorts {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly deadlines: Deadlines
  readonly aborts: AbortListeners
  readonly random: FastRandom
  /** For how long a call without a deadline may look for an instance. */
  readonly timeoutMs: number
  readonly logger: Logger
  readonly metrics: Metrics | undefined
  /** The error for a service without instances, with the nearest names. */
  readonly notFound: (service: string) => Promise<NitroError>
  readonly explain: CallerOptions['explain']
}

/** The call options that control instance selection, cancellation and deduplication. */
export type SearchOptions = Pick<CallOptions, 'signal' | 'wait' | 'where' | 'balance' | 'idempotencyKey' | 'detached'>

export abstract class InstanceSearch extends DeadlineEntry implements ConnectionWaiter, InstanceWaiter {
  protected isOver = false
  protected callee: Callee | undefined = undefined
  protected lastError: NitroError | undefined = undefined
  /** The last error was specific to its instance, so only other instances may be tried. */
  protected isOnlyElsewhere = false
  protected readonly ports: CallerPorts
  protected readonly route: Route
  protected readonly options: SearchOptions
  /** Instances that have failed this call. */
  private avoided: Callee[] | undefined = undefined
  private isWaiting = false
  /** When to stop waiting for the replacements of draining instances. */
  private giveUpAtMs = 0

  constructor(ports: CallerPorts, route: Route, options: SearchOptions) {
    super()
    this.ports = ports
    this.route = route
    this.options = options
  }

  protected abstract send(callee: Callee, connection: RpcConnection, nowMs: number): void
  /** Fails the call with a NitroError. */
  protected abstract fail(error: NitroError, nowMs: number): void

  protected attempt(nowMs: number): void {
    const { where, balance } = this.options
    try {
      const ready = this.route.service.callees.ready(nowMs)
      const isPlain = where === undefined && balance === undefined && this.avoided === undefined && !isRanked(ready)
      const callee = isPlain ? byLoad(ready, this.ports.random, nowMs) : this.chooseFrom(ready, nowMs)
      if (callee === undefined) return this.seek(nowMs)
      const { connection } = callee.channel
      if (connection === undefined) this.reach(callee, ready, nowMs)
      else this.send(callee, connection, nowMs)
    } catch (error) {
      // The caller's own functions may throw.
      this.stopped(error)
    }
  }

  private chooseFrom(from: readonly Callee[], nowMs: number): Callee | undefined {
    const { ports, route, options } = this
    return choose(this.eligible(from), options.balance, route.service.callees, ports.random, nowMs)
  }

  /** Returns the instances that match `where` and have not already failed this call, without their backups. */
  private eligible(from: readonly Callee[]): readonly Callee[] {
    const { avoided } = this
    const { where } = this.options
    const allowed = from.filter(
      (callee) => avoided?.includes(callee) !== true && (where === undefined || where(callee.instance)),
    )
    return ofFirstPriority(allowed)
  }

  /**
   * Dials the chosen instance. With the default balancer, the call goes to an already connected instance instead of
   * waiting, if there is one.
   */
  private reach(callee: Callee, ready: readonly Callee[], nowMs: number): void {
    const { balance } = this.options
    if (balance === undefined || balance === 'load') {
      const connected = this.eligible(ready).filter(({ channel }) => channel.connection !== undefined)
      const other = byLoad(connected, this.ports.random, nowMs)
      if (other?.channel.connection !== undefined) {
        callee.channel.dial()
        return this.send(other, other.channel.connection, nowMs)
      }
    }
    this.callee = callee
    callee.channel.wait(this)
  }

  /** Called when the awaited connection is established. */
  connected(): void {
    if (this.isOver) return
    const nowMs = this.ports.clock.monotonicMs()
    const callee = this.callee as Callee
    const { connection } = callee.channel
    if (connection === undefined) this.attempt(nowMs)
    else this.send(callee, connection, nowMs)
  }

  notConnected(error: NitroError): void {
    if (this.isOver) return
    this.lastError = error
    this.avoid(this.callee as Callee)
    this.attempt(this.ports.clock.monotonicMs())
  }

  protected avoid(callee: Callee): void {
    if (this.avoided === undefined) this.avoided = [callee]
    else this.avoided.push(callee)
  }

  /** Handles the case that no instance is ready: waits, tries unreachable instances again, or fails. */
  private seek(nowMs: number): void {
    const { service } = this.route
    if (service.listed === undefined) return this.wait()
    const { all } = service.callees
    const { where, wait } = this.options
    const allowed = where === undefined ? all : all.filter(({ instance }) => where(instance))
    if (allowed.length === 0) return wait === true ? this.wait() : this.notFound(all.length > 0)
    const callee = this.chooseFrom(
      allowed.filter(({ channel }) => !channel.isDraining),
      nowMs,
    )
    if (callee !== undefined) {
      const { connection } = callee.channel
      if (connection !== undefined) return this.send(callee, connection, nowMs)
      this.callee = callee
      return callee.channel.wait(this)
    }
    this.restartOrFail(allowed, nowMs)
  }

  /**
   * Handles the case that all instances have been tried: starts over after a delay if that may help, and otherwise
   * fails.
   */
  private restartOrFail(allowed: readonly Callee[], nowMs: number): void {
    const { lastError } = this
    if (lastError !== undefined && this.isOnlyElsewhere) return this.fail(lastError, nowMs)
    this.avoided = undefined
    const isReachable = allowed.some(({ channel }) => !channel.isDown)
    const isDraining = allowed.some(({ channel }) => channel.isDraining)
    // While instances are being replaced, the list may be out of date.
    const isOld = nowMs - this.route.service.changedMs > replacementWaitMs
    if ((isDraining || !isOld) && this.giveUpAtMs === 0) this.giveUpAtMs = nowMs + replacementWaitMs
    if (this.options.wait === true || isReachable || nowMs < this.giveUpAtMs) return this.wait()
    const message = `no instance of ${this.route.service.name} can be reached`
    this.fail(lastError ?? new NitroError('Unavailable', message), nowMs)
  }

  private wait(): void {
    this.isWaiting = true
    this.route.service.wait(this)
  }

  /** Called when instances or connections may have changed. */
  retry(): void {
    this.isWaiting = false
    if (!this.isOver) this.attempt(this.ports.clock.monotonicMs())
  }

  /** Stops waiting for an instance. */
  protected leave(): void {
    if (this.isWaiting) this.route.service.leave(this)
  }

  private notFound(hasOthers: boolean): void {
    const { service } = this.route
    if (hasOthers) {
      const message = `no instance of ${service.name} matches the option where`
      return this.fail(new NitroError('ServiceNotFound', message), this.ports.clock.monotonicMs())
    }
    void this.ports.notFound(service.name).then((error) => {
      if (!this.isOver) this.fail(error, this.ports.clock.monotonicMs())
    })
  }
}
