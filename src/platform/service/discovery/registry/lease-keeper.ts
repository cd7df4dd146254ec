/** Keeps an app's instances in an external registry: renews their lease, and registers them again after any failure. */
import { NitroError } from '../../../../../base/index.ts'
import { atMost, pause } from '../../../../waiting/index.ts'
import type { Instance, Registration, SourcePorts } from '../discovery.ts'
import { backgroundBackoff } from '../backoff.ts'
import { registryError } from './failures.ts'
import type { Registry, RegistryLease } from './registry.ts'

/** How long entries outlive their process. A watch notices a silent registry before a lease can expire in it. */
export const ttlMs = 20_000
const renewMs = 4_000
/** How long a starting app waits for its registry. A longer silence probably means that the address is wrong. */
const startMs = 10_000
/** One attempt at an overloaded registry may take all of that time. */
const startAttemptsMin = 3
/** The timeout for deregistering. After it, the entries are left to expire. */
const closeMs = 2_000

export class LeaseKeeper implements Registration {
  private readonly ports: SourcePorts
  private readonly register: NonNullable<Registry['register']>
  private readonly instances: readonly Instance[]
  /** Ends the loop. A registration in flight goes on, so that its entries can be removed. */
  private readonly stop = new AbortController()
  /** Ends the requests in flight. */
  private readonly giveUp = new AbortController()
  private lease: RegistryLease | undefined
  private running: Promise<void> = Promise.resolve()
  private closing: Promise<void> | undefined

  constructor(ports: SourcePorts, register: NonNullable<Registry['register']>, instances: readonly Instance[]) {
    this.ports = ports
    this.register = register
    this.instances = instances
  }

  /** Resolves when the instances are registered. Rejects if the registry refuses them, or stays unreachable. */
  begin(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.running = this.keep(resolve).then(() => reject(this.stop.signal.reason), reject)
    })
  }

  private async keep(registered: () => void): Promise<void> {
    const { clock, scheduler, logger } = this.ports
    const { signal } = this.stop
    const backoff = backgroundBackoff(this.ports.random)
    const beganMs = clock.monotonicMs()
    let loggedCode: string | undefined
    for (let attempts = 1; !signal.aborted; attempts++) {
      try {
        this.lease = await this.register(this.instances, ttlMs, this.giveUp.signal)
        registered()
        for (;;) {
          await pause(scheduler, renewMs, signal)
          if (signal.aborted) return
          await this.lease.renew(signal)
          backoff.reset()
          loggedCode = undefined
        }
      } catch (thrown) {
        if (signal.aborted) return
        const error = registryError(thrown)
        const isOverdue = attempts >= startAttemptsMin && clock.monotonicMs() - beganMs >= startMs
        if (this.lease === undefined && (!error.retryable || isOverdue)) throw error
        if (loggedCode !== error.code) {
          logger.warn({ reason: error.message }, 'this app may be missing from the registry, and tries to register')
        }
        loggedCode = error.code
        await pause(this.ports.scheduler, backoff.nextMs(), signal)
      }
    }
  }

  close(): Promise<void> {
    this.closing ??= this.leave()
    return this.closing
  }

  private async leave(): Promise<void> {
    const reason = new NitroError('Closed', 'the app leaves the registry')
    this.stop.abort(reason)
    const revoked = this.running.then(() => this.lease?.revoke(this.giveUp.signal))
    await atMost(this.ports.scheduler, closeMs, revoked)
    this.giveUp.abort(reason)
  }
}
