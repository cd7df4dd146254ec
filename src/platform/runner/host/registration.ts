/**
 * Registers the runner's host in the cluster and publishes its instance reports. All these keys are on one lease, and
 * are rewritten if the lease is lost.
 *
 * A stopping runner does not revoke the lease. The keys remain for its TTL, during which the next runner in the same
 * directory moves them to its own lease. So a restart does not make the host disappear.
 */
import { NitroError, isNitroError, messageOf } from '../../../../base/index.ts'
import type { Session } from '../../../api/index.ts'
import { Wakeup, pause } from '../../../waiting/index.ts'
import { valueOf } from '../deploy/reading.ts'
import { hostsPrefix, mayRunIn, runsInKey } from '../state/keys.ts'
import type { Host, Report } from '../state/model.ts'
import { bytesOf, readHost } from '../state/values.ts'
import type { HostPorts } from './ports.ts'
import { retryMs } from './follow-keys.ts'

/** The TTL of the host's lease. */
export const hostTtlMs = 15_000
/** If another runner holds the host name for this long, that runner is alive. */
const nameWaitMs = 2 * hostTtlMs
const writesAtOnceMax = 64
/** How long the last writes may take. */
const leaveMs = 2_000

export interface HostRegistrationOptions {
  readonly name: string
  readonly host: Host
  /** Reports whether this runner or another one owns the host name. */
  readonly named: (isOurs: boolean) => void
}

export class HostRegistration {
  private readonly ports: HostPorts
  private readonly options: HostRegistrationOptions
  private readonly reports = new Map<string, Report>()
  /** Keys whose value in the cluster may differ from the one in `reports`. */
  private readonly unwritten = new Set<string>()
  private readonly stop = new AbortController()
  private readonly bell: Wakeup
  private session: Session | undefined
  private hasRegistered = false
  private isInDoubt = false
  private isOut = false
  /** Since when another runner is known to have the name. */
  private takenSinceMs: number | undefined

  constructor(ports: HostPorts, options: HostRegistrationOptions) {
    this.ports = ports
    this.options = options
    this.bell = new Wakeup(ports.scheduler)
  }

  /** Undefined deletes the report. */
  report(key: string, report: Report | undefined): void {
    if (report === undefined) this.reports.delete(key)
    else this.reports.set(key, report)
    this.unwritten.add(key)
    this.bell.notify()
  }

  /**
   * Maintains the keys until `close`. Rejects if the first registration fails: with `DuplicateName` or the cluster's
   * error.
   */
  async run(): Promise<void> {
    const { signal } = this.stop
    while (!signal.aborted) {
      try {
        await this.step()
        this.isOut = false
      } catch (error) {
        if (signal.aborted || isNitroError(error, 'Closed')) return
        if (isNitroError(error, 'LeaseNotFound')) await this.dropSession()
        else if (!this.hasRegistered && !this.isTransient(error)) throw error
        if (!this.isOut) this.warn(error)
        this.isOut = true
        await pause(this.ports.scheduler, retryMs, signal)
      }
    }
  }

  private warn(error: unknown): void {
    const message = isNitroError(error, 'NoSpace')
      ? 'the cluster has no room for the reports of this host, which keeps trying'
      : 'this host is not known to the cluster, and keeps trying'
    this.ports.logger.warn({ reason: messageOf(error) }, message)
  }

  private isTransient(error: unknown): boolean {
    if (!isNitroError(error, 'DuplicateName')) {
      return (
        isNitroError(error) &&
        (error.retryable || ['Timeout', 'LeaseLost', 'SessionEvicted', 'Superseded'].includes(error.code))
      )
    }
    return this.ports.clock.monotonicMs() - (this.takenSinceMs ?? 0) < nameWaitMs
  }

  private async step(): Promise<void> {
    const { session } = this
    if (session === undefined || session.leftMs === 0) return this.register()
    if (this.isInDoubt) return this.checkKey(session)
    if (this.unwritten.size === 0) return this.bell.sleep()
    const keys = [...this.unwritten].slice(0, writesAtOnceMax)
    const results = await Promise.allSettled(keys.map((key) => this.write(key, session.lease)))
    for (const result of results) if (result.status === 'rejected') throw result.reason
  }

  private async write(key: string, lease: number): Promise<void> {
    const { store } = this.ports.client
    const report = this.reports.get(key)
    this.unwritten.delete(key)
    try {
      await (report === undefined ? store.delete(key) : store.put(key, bytesOf(report), { lease }))
    } catch (error) {
      this.unwritten.add(key)
      throw error
    }
  }

  /** Claims the host name on a new lease. */
  private async register(): Promise<void> {
    const { client, machine } = this.ports
    const { signal } = this.stop
    const { name, host, named } = this.options
    const key = hostsPrefix + name
    this.session = undefined
    const found = await client.store.get(key, { signal })
    // A malformed value does not belong to any runner.
    const holder = valueOf(readHost, found)
    if (holder !== undefined && !this.isOurs(holder)) throw await this.refusal(holder)
    const session = await client.session({ ttlMs: hostTtlMs })
    try {
      signal.throwIfAborted()
      const value = bytesOf({ ...host, runner: machine.id })
      const { succeeded } = await client.store.putIfRevision(key, value, found?.modRevision ?? 0, {
        lease: session.lease,
      })
      if (!succeeded) throw new NitroError('Unavailable', `the key of the host ${name} has just changed`)
    } catch (error) {
      await session[Symbol.asyncDispose]()
      throw error
    }
    session.signal.addEventListener('abort', this.bell.notify)
    this.session = session
    this.hasRegistered = true
    this.takenSinceMs = undefined
    for (const one of this.reports.keys()) this.unwritten.add(one)
    named(true)
  }

  private isOurs({ runner }: Host): boolean {
    const { machine } = this.ports
    return runner === machine.id || (runner !== undefined && runner === machine.formerId && !this.hasRegistered)
  }

  private async refusal({ address }: Host): Promise<NitroError> {
    const { clock, logger } = this.ports
    const { name, named } = this.options
    if (this.takenSinceMs === undefined && !this.hasRegistered && (await this.isRestored())) {
      // That runner's lease will expire. If it does not, the runner is alive and `run` gives up.
      this.isOut = true
      logger.info({ name }, 'the backup has a runner of this name; waiting until its lease has ended')
    }
    this.takenSinceMs ??= clock.monotonicMs()
    if (this.hasRegistered) named(false)
    const message = `the runner at ${address} is the host ${name}: give this one another --name, or stop that one`
    return new NitroError('DuplicateName', message, { details: { name } })
  }

  private async isRestored(): Promise<boolean> {
    const { admin, store } = this.ports.client
    const { signal } = this.stop
    const [{ clusterId }, runsIn] = await Promise.all([admin.status({ signal }), store.get(runsInKey, { signal })])
    return !mayRunIn(clusterId, runsIn?.text())
  }

  /** Called when the host's key has changed, because it may have been deleted or taken over. */
  recheck(): void {
    this.isInDoubt = true
    this.bell.notify()
  }

  private async checkKey({ lease }: Session): Promise<void> {
    this.isInDoubt = false
    try {
      const found = await this.ports.client.store.get(hostsPrefix + this.options.name, { signal: this.stop.signal })
      if (found?.lease !== lease) await this.dropSession()
    } catch (error) {
      this.isInDoubt = true
      throw error
    }
  }

  private async dropSession(): Promise<void> {
    const { session } = this
    this.session = undefined
    await session?.close({ timeoutMs: leaveMs }).catch(() => undefined)
  }

  /** With `isForGood`, deletes the keys at once. Otherwise they expire after the client is closed. */
  async close(isForGood: boolean): Promise<void> {
    this.stop.abort()
    this.bell.notify()
    if (isForGood) await this.dropSession()
  }
}
