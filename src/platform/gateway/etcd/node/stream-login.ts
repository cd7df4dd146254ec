/**
 * The login of a call that stays open. The store refuses its principal as soon as the user's tokens end, as by a changed
 * password. A certificate or an OIDC token may outlast that, so the call's credential is then checked again.
 */
import { isNitroError } from '../../../../../base/index.ts'
import type { CallContext } from '../rpc/call.ts'
import type { Backend, EtcdNodeFor } from './backend.ts'

/** Whether the principal is from before the end of its user's tokens, or from before authentication was enabled. */
export function isOutdatedLogin(error: unknown): boolean {
  return isNitroError(error, 'AuthOldRevision') || isNitroError(error, 'UserEmpty')
}

export class StreamLogin {
  node: EtcdNodeFor
  readonly backend: Backend
  private readonly call: CallContext

  constructor(backend: Backend, call: CallContext, node: EtcdNodeFor) {
    this.backend = backend
    this.call = call
    this.node = node
  }

  /** Throws what {@link Backend.nodeFor} throws. */
  static async of(backend: Backend, call: CallContext): Promise<StreamLogin> {
    return new StreamLogin(backend, call, await backend.nodeFor(call))
  }

  /** Runs work that may be repeated, and runs it again whenever the login was outdated and could be renewed. */
  async run<T>(work: (node: EtcdNodeFor) => Promise<T>): Promise<T> {
    for (;;) {
      const { node } = this
      try {
        return await work(node)
      } catch (error) {
        if (!isOutdatedLogin(error) || !(await this.renew(node))) throw error
      }
    }
  }

  /** Returns whether the credential gives a newer principal than the refused one. Throws if the node cannot tell. */
  async renew(refused: EtcdNodeFor): Promise<boolean> {
    try {
      this.node = await this.backend.nodeForKeeper(this.call)
      return this.node !== refused
    } catch (error) {
      if (isNitroError(error) && !error.retryable) return false
      throw error
    }
  }
}
