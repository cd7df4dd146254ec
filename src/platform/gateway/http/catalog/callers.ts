/**
 * Checks the permissions of the HTTP gateway's callers in one namespace. Apps check calls themselves; the gateway
 * checks on behalf of programs that listen on `PORT`, and before it reveals anything about a service. A caller acts as
 * its token's user, or as `public` without a token, never as the gateway.
 */
import { NitroError, isNitroError } from '../../../../../base/index.ts'
import { createAuthorizer, servicePrefix } from '../../../service/gateway.ts'
import type { Authorizer, CallerCredentials, MaybePromise } from '../../../service/gateway.ts'
import type { GatewayPorts } from './ports.ts'

const publicUser = 'public'
const answersMax = 5_000

/** The token by which a caller was admitted, and its user. Both are absent if everybody may call. */
export interface Visitor {
  readonly token?: string | undefined
  readonly user?: string | undefined
}

export class Callers {
  /**
   * The user for calls without a token. Undefined if the gateway has no identity: such calls are then anonymous too.
   */
  readonly anonymousUser: string | undefined
  private readonly calling: Required<Authorizer>
  private readonly finding: Authorizer

  constructor({ client, clock, scheduler, logger }: GatewayPorts, namespace: string) {
    const user = client.identity?.user
    const options = { auth: client.auth, clock, scheduler, logger, namespace, user, answersMax }
    this.anonymousUser = user === undefined ? undefined : publicUser
    this.calling = createAuthorizer(options)
    // Granting permission to call a service also grants permission to discover it.
    this.finding = createAuthorizer({ ...options, keyOf: servicePrefix })
  }

  /** Returns the caller's user if it may call the endpoint. Otherwise throws or rejects. */
  admit(token: string | undefined, service: string, endpoint: string): MaybePromise<string | undefined> {
    return this.calling.admit(this.shown(token), service, endpoint)
  }

  /** Calls `end` when an admitted caller loses access. The returned function must be called when its request is over. */
  follow({ token, user }: Visitor, service: string, endpoint: string, end: () => void): () => void {
    return this.calling.follow({ credentials: this.shown(token), service, endpoint, user }, end)
  }

  /** Rejects unless the caller may discover the service. */
  async mustSee(token: string | undefined, service: string): Promise<void> {
    try {
      await this.finding.admit(this.shown(token), service, 'any')
    } catch (error) {
      if (!isRefusal(error)) throw error
      // A permission to call the whole service may have been written without the permission to discover it.
      await this.admit(token, service, 'call')
    }
  }

  private shown(token: string | undefined): CallerCredentials {
    if (token !== undefined) return { token, remote: '' }
    return this.anonymousUser === undefined
      ? { remote: '' }
      : { isOwn: true, onBehalfOf: this.anonymousUser, remote: '' }
  }
}

/** Whether the error means a missing permission, as opposed to an invalid token or an unreachable cluster. */
export function isRefusal(error: unknown): boolean {
  return isNitroError(error, 'PermissionDenied') || isNitroError(error, 'UserEmpty')
}

/**
 * Runs a check of {@link Callers} and returns whether it passed. Rejects for any error other than a missing permission.
 */
export async function isGranted(ask: () => unknown): Promise<boolean> {
  try {
    await ask()
    return true
  } catch (error) {
    if (isRefusal(error)) return false
    throw error
  }
}

/** Turns a `PermissionDenied` for the user `public` into a request to log in. Returns other errors unchanged. */
export function withLoginHint(error: NitroError): NitroError {
  if (error.code !== 'PermissionDenied' || error.details['user'] !== publicUser) return error
  const message = `log in with Authorization: Bearer TOKEN; without that you are the user public, and ${error.message}`
  return new NitroError('UserEmpty', message, { details: error.details })
}
