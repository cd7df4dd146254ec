/**
 * Decides what a client is told when its credential has ended or expired. Most requests simply get the error, and the
 * client logs in again. But a renewed certificate can only be shown on a new connection, so its client is asked to connect
 * anew, and to repeat the request.
 */
import { NitroError } from '../../base/index.ts'
import type { Scheduler } from '../../base/index.ts'
import type { Session } from '../../net/index.ts'
import { encodeLeaderHint, frameKinds } from '../wire/index.ts'
import type { ConnectionLogin } from './auth/login.ts'

/** A client that verifies answers follows no hints, so its connection is closed after this time. */
const closeAfterMs = 1_000

export class ClientRenewal {
  /** The calls that wait for their reply. The connection stays open for them, since their outcome would be unknown. */
  openCalls = 0
  private readonly session: Session
  private readonly login: ConnectionLogin
  private readonly scheduler: Scheduler
  private isLeaving = false

  constructor(session: Session, login: ConnectionLogin, scheduler: Scheduler) {
    this.session = session
    this.login = login
    this.scheduler = scheduler
  }

  /** The answer to a command or query that the login has refused. */
  forRequest(refusal: NitroError): NitroError {
    const isCertificate = refusal.code === 'CertificateInvalid' || refusal.code === 'CertificateRevoked'
    return isCertificate ? this.reconnect(refusal) : refusal
  }

  /** The answer to a call that has failed for any reason. */
  forCall(error: NitroError): NitroError {
    return error.executed === 'no' && error.code === this.login.invalid?.code ? this.forRequest(error) : error
  }

  /** The end of a watch that has failed for any reason. */
  forWatch(error: NitroError, isShared: boolean): NitroError {
    if (error.code !== 'AuthOldRevision' && error.code !== 'InvalidAuthToken') return this.forRequest(error)
    // A certificate outlasts the end of its user's tokens. If it was revoked too, the next attempt reports that.
    return !isShared && this.login.actor.by === 'certificate' ? new NitroError('Unavailable', error.message) : error
  }

  private reconnect({ message }: NitroError): NitroError {
    const error = new NitroError('Unavailable', `the client must connect anew: ${message}`, { executed: 'no' })
    if (this.isLeaving) return error
    this.isLeaving = true
    this.session.send(frameKinds.leaderHint, encodeLeaderHint({ leader: '', leaving: true }))
    this.closeWhenAnswered(error)
    return error
  }

  private closeWhenAnswered(reason: NitroError): void {
    const { signal } = this.login
    if (signal.aborted) return
    const cancel = (): void => timer.cancel()
    const timer = this.scheduler.after(closeAfterMs, () => {
      signal.removeEventListener('abort', cancel)
      if (this.openCalls > 0) this.closeWhenAnswered(reason)
      else this.session.close(reason)
    })
    signal.addEventListener('abort', cancel)
  }
}
