/**
 * Lets a connected client's identity follow a rotation of the authority, and its mesh learn of revocations, by asking the
 * member at short intervals.
 */
import { isNitroError, messageOf } from '../../../base/index.ts'
import type { Timer } from '../../../base/index.ts'
import { Reporter } from '../../waiting/index.ts'
import type { Calls } from '../calls.ts'
import type { ClientSettings } from '../options.ts'

export const rotationPollMs = 5_000

export class RotationPoller {
  private readonly settings: ClientSettings
  private readonly calls: Pick<Calls, 'read' | 'change'>
  private timer: Timer | undefined
  private running: Promise<void> | undefined
  private isClosed = false
  private hasWarned = false
  /** Why the last attempt to follow has failed, if that was logged. */
  private loggedFailure: string | undefined

  constructor(settings: ClientSettings, calls: Pick<Calls, 'read' | 'change'>) {
    this.settings = settings
    this.calls = calls
  }

  /** Asks now, and from then on. Call it for each new connection. */
  poll(): void {
    this.timer?.cancel()
    if (this.isClosed || this.settings.identity === undefined) return
    this.running ??= Promise.all([this.follow(), this.fetchRevocations()]).then(() => {
      this.running = undefined
      if (!this.isClosed) this.timer = this.settings.ports.scheduler.after(rotationPollMs, () => this.poll())
    })
  }

  /** Never rejects. */
  private async follow(): Promise<void> {
    const { identity, logger } = this.settings
    try {
      await identity?.followRotation((method, params) =>
        method === 'trust.renew' ? this.calls.change(method, params) : this.calls.read(method, params),
      )
      this.loggedFailure = undefined
    } catch (error) {
      const reason = messageOf(error)
      if (!this.isWorthLogging(error) || reason === this.loggedFailure) return
      this.loggedFailure = reason
      new Reporter(logger).warn('the identity could not follow the rotation of the authority', { reason })
    }
  }

  /** Never rejects. */
  private async fetchRevocations(): Promise<void> {
    const { revocations, logger } = this.settings
    try {
      await revocations?.refresh((known) => this.calls.read('trust.revocations', { known }))
    } catch (error) {
      if (this.hasWarned || !this.isWorthLogging(error)) return
      this.hasWarned = true
      logger.warn({ reason: messageOf(error) }, 'the mesh could not learn of revocations from this member')
    }
  }

  /** A revocation is logged with the end of the connection, and every request reports it. */
  private isWorthLogging(error: unknown): boolean {
    return !this.isClosed && !(isNitroError(error) && (error.retryable || error.code === 'CertificateRevoked'))
  }

  /** Stops asking. Returns the attempt that is still running, if any. */
  close(): Promise<void> | undefined {
    this.isClosed = true
    this.timer?.cancel()
    return this.running
  }
}
