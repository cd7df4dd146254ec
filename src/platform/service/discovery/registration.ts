/**
 * Keeps an app's instances registered in the cluster. The entries share one session, and are rewritten on a new one if
 * it is lost.
 */
import { NitroError, isNitroError, messageOf } from '../../../../base/index.ts'
import type { OpenSession, Session, Store } from '../../../api/index.ts'
import { atMost, pause } from '../../../waiting/index.ts'
import type { Instance, Registration, SourcePorts } from './discovery.ts'
import { encodeEntry, servicePrefix } from './entry.ts'
import { backgroundBackoff } from './backoff.ts'
import { explainRegistryError } from './errors.ts'

/** How long entries outlive their process. */
const ttlMs = 10_000
/** The timeout for deregistering. After it, the entries are left to expire with the session. */
const closeMs = 2_000

interface RegistrationPorts extends SourcePorts {
  readonly store: Store
  readonly session: OpenSession
  readonly drainMs?: number | undefined
}

export class ClusterRegistration implements Registration {
  private readonly ports: RegistrationPorts
  private readonly instances: readonly Instance[]
  private readonly stop = new AbortController()
  private session: Session | undefined
  /**
   * The previous session, which may still exist if the cluster had lost its majority. It is revoked only after the
   * entries are rewritten, so that callers see no gap.
   */
  private lost: Session | undefined
  /** Registration is failing, and that has been logged. */
  private isFailing = false
  private running: Promise<void> = Promise.resolve()

  constructor(ports: RegistrationPorts, instances: readonly Instance[]) {
    this.ports = ports
    this.instances = instances
  }

  /**
   * Resolves when the instances are registered. Retries while the cluster is unreachable, and rejects if it denies the
   * request.
   */
  begin(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.running = this.keep(resolve).catch(reject)
    })
  }

  /** Keeps the entries registered until `close`. Throws if the first registration fails with a non-retryable error. */
  private async keep(known: () => void): Promise<void> {
    const { signal } = this.stop
    const backoff = backgroundBackoff(this.ports.random)
    let isKnown = false
    while (!signal.aborted) {
      try {
        const session = await this.write()
        known()
        isKnown = true
        this.isFailing = false
        backoff.reset()
        await this.endLost()
        await ended(session, signal)
        if (!signal.aborted) {
          this.lost = session
          this.session = undefined
        }
      } catch (error) {
        await this.leave()
        const isTransient = isNitroError(error) && (error.retryable || error.code === 'LeaseNotFound')
        if (!isTransient && !isKnown) throw error
        if (signal.aborted || isNitroError(error, 'Closed')) return
        this.warnOnce(messageOf(error))
        await pause(this.ports.scheduler, backoff.nextMs(), signal)
      }
    }
  }

  /** Logs the first of several failures in a row. */
  private warnOnce(reason: string): void {
    if (!this.isFailing) this.ports.logger.warn({ reason }, 'this app is not in the registry, and tries to get back')
    this.isFailing = true
  }

  /** Opens a session, and writes all entries on it. */
  private async write(): Promise<Session> {
    const { store, session: open, namespace, drainMs } = this.ports
    const { signal } = this.stop
    const session = await open({ ttlMs })
    this.session = session
    signal.throwIfAborted()
    const put = async (instance: Instance): Promise<void> => {
      const { service, id } = instance
      const prefix = servicePrefix(namespace, service)
      await store
        .put(`${prefix}${id}`, encodeEntry(instance, drainMs), { lease: session.lease })
        .catch((error: unknown) => {
          throw explainRegistryError(
            error,
            `offer ${service} in ${namespace}`,
            `invite --service ${namespace}/${service}`,
          )
        })
    }
    await Promise.all(this.instances.map(put))
    return session
  }

  /** Ends the session, and the entries with it. */
  private async leave(): Promise<void> {
    const { session } = this
    this.session = undefined
    await session?.close({ timeoutMs: closeMs }).catch(() => undefined)
  }

  private async endLost(): Promise<void> {
    const { lost } = this
    this.lost = undefined
    await lost?.close({ timeoutMs: closeMs }).catch(() => undefined)
  }

  async close(): Promise<void> {
    this.stop.abort(new NitroError('Closed', 'the app leaves the registry'))
    await Promise.all([this.leave(), this.endLost()])
    // Wait for writes in flight, so that their entries are removed too.
    await atMost(this.ports.scheduler, closeMs, this.running)
  }
}

/** Resolves when the session ends or the signal aborts. */
function ended(session: Session, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    for (const one of [session.signal, signal]) {
      if (one.aborted) resolve()
      else one.addEventListener('abort', () => resolve(), { once: true })
    }
  })
}
