/**
 * What callers may do in one namespace. Apps ask that themselves; the gateway asks for programs that listen on `PORT`, and before it tells
 * anybody about a service. A caller is its login, or without one the user `public`: never the gateway itself.
 */
import { NitroError, isNitroError } from '../../../../../base/index.ts'
import { createRights, servicePrefix } from '../../../service/gateway.ts'
import type { Rights, Shown, Soon } from '../../../service/gateway.ts'
import type { GatewayPorts } from './ports.ts'

const publicUser = 'public'
const answersMax = 5_000

export class Callers {
  /** Whom calls without a login are made for. A gateway without an identity is nobody itself, and so are they. */
  readonly stranger: string | undefined
  private readonly calling: Rights
  private readonly finding: Rights

  constructor({ client, clock, logger }: GatewayPorts, namespace: string) {
    const user = client.identity?.user
    const options = { auth: client.auth, clock, logger, namespace, user, answersMax }
    this.stranger = user === undefined ? undefined : publicUser
    this.calling = createRights(options)
    // Each right to call comes with the right to find the service.
    this.finding = createRights({ ...options, keyOf: servicePrefix })
  }

  /** The caller's user, if it may call. Throws, or rejects with, the refusal. */
  admit(token: string | undefined, service: string, endpoint: string): Soon<string | undefined> {
    return this.calling.admit(this.shown(token), service, endpoint)
  }

  /** Rejects with the refusal unless the caller may know of the service. */
  async mustSee(token: string | undefined, service: string): Promise<void> {
    try {
      await this.finding.admit(this.shown(token), service, 'any')
    } catch (error) {
      if (!isRefusal(error)) throw error
      // It may call the whole service by a permission that was written without the one to find it.
      await this.admit(token, service, 'call')
    }
  }

  private shown(token: string | undefined): Shown {
    if (token !== undefined) return { token, remote: '' }
    return this.stranger === undefined ? { remote: '' } : { isOwn: true, onBehalfOf: this.stranger, remote: '' }
  }
}

/** Whether the caller lacks a right, as against a login that is void or a cluster that is silent. */
export function isRefusal(error: unknown): boolean {
  return isNitroError(error, 'PermissionDenied') || isNitroError(error, 'UserEmpty')
}

/** Whether a question of {@link Callers} is answered with yes. Rejects if it is not answered with no, either. */
export async function isGranted(ask: () => unknown): Promise<boolean> {
  try {
    await ask()
    return true
  } catch (error) {
    if (isRefusal(error)) return false
    throw error
  }
}

/** Who is refused as `public` is told to log in. Other errors stay as they are. */
export function withLoginAsked(error: NitroError): NitroError {
  if (error.code !== 'PermissionDenied' || error.details['user'] !== publicUser) return error
  const message = `log in with Authorization: Bearer TOKEN; without that you are the user public, and ${error.message}`
  return new NitroError('UserEmpty', message, { details: error.details })
}
