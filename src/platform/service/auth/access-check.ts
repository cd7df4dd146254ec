/**
 * Queries the cluster to identify the caller of a service and to check its permission for an endpoint.
 *
 * A token determines the user, no matter which peer relayed it. Without a token, the client certificate does. Only
 * `nitro/gateway` may act on behalf of another user, and it can't gain the permissions of root or of the built-in
 * `nitro/` services that way.
 */
import { NitroError, isNitroError, utf8 } from '../../../../base/index.ts'
import type { ErrorCode } from '../../../../base/index.ts'
import type { Auth } from '../../../api/index.ts'
import type { CallerCredentials } from '../wire/inbound-call.ts'

/** The cluster lookups that the check needs. Only services and root may use them. */
export type AuthLookups = Pick<Auth, 'who' | 'allows'>

/** The caller and the endpoint to check. */
export interface AccessRequest {
  readonly credentials: Pick<CallerCredentials, 'certificate' | 'token' | 'onBehalfOf' | 'isOwn'>
  /** The user of this app; undefined if it has none. */
  readonly own: string | undefined
  /** The key whose readers may call. */
  readonly key: string
  /** The endpoint's name for messages: `shop/billing/refund`. */
  readonly name: string
  /** Set for a call that is open already, with the user that it runs as. Its credentials may have expired. */
  readonly admitted?: { readonly user: string | undefined }
}

/** The user that the call runs as (undefined if anonymous), or the reason for denying it. */
export type Verdict =
  | { readonly user: string | undefined; readonly refusal?: undefined }
  | { readonly refusal: NitroError }

/** Wraps each lookup of a check, for example to notice a slow one. */
export type LookupWrapper = <T>(lookup: Promise<T>) => Promise<T>

/** The timeout of one lookup. It is far longer than a caller waits, so that a late refusal still arrives. */
const options = { timeoutMs: 10_000 }

const gateway = 'nitro/gateway'
const ownServices = 'nitro/'
/** No role is granted this key, so write access to it implies the role root. */
const rootsKey = '\0nnitro/root'

/** The errors of `who` that reject the caller. Other errors mean that the lookup itself failed. */
const callerErrors: ReadonlySet<ErrorCode> = new Set([
  ...(['InvalidAuthToken', 'CertificateInvalid', 'CertificateRevoked', 'UserEmpty', 'UserNotFound'] as const),
])

/** Checks a caller's access. Rejects if no node responds. */
export async function checkAccess(
  request: AccessRequest,
  auth: AuthLookups,
  wrap: LookupWrapper = (lookup) => lookup,
): Promise<Verdict> {
  try {
    return await decide(request, auth, wrap)
  } catch (error) {
    if (isNitroError(error, 'PermissionDenied')) return { refusal: lookupDenied() }
    // Unlike an outage, this does not pass, and no revocation would ever arrive. Anonymous callers have nothing to revoke.
    const { token, certificate } = request.credentials
    if (isNitroError(error, 'WrongCluster') && (token ?? certificate) !== undefined) return { refusal: shutOut(error) }
    if (!isNitroError(error) || !callerErrors.has(error.code)) throw error
    return { refusal: error.code === 'UserNotFound' ? denied(error.message) : error }
  }
}

async function decide(
  { credentials, own, key, name, admitted }: AccessRequest,
  auth: AuthLookups,
  wrap: LookupWrapper,
): Promise<Verdict> {
  const { token, certificate, onBehalfOf } = credentials
  const whose = async (one: string | Uint8Array): Promise<string> => {
    try {
      return (await wrap(auth.who(one, options))).user
    } catch (error) {
      if (admitted === undefined || !mayHaveExpired(error)) throw error
      return one === certificate && onBehalfOf !== undefined ? gateway : (admitted.user ?? '')
    }
  }
  const allows = (user: string, access: 'read' | 'write', of: string): Promise<boolean> =>
    wrap(auth.allows(user, access, utf8(of), options))
  let user: string
  if (token !== undefined && onBehalfOf === undefined) user = await whose(token)
  else {
    user = credentials.isOwn === true ? (own ?? '') : certificate === undefined ? '' : await whose(certificate)
    if (onBehalfOf !== undefined) {
      if (user !== gateway)
        return { refusal: denied(`${user || 'an anonymous caller'} may not call for others: only ${gateway} may`) }
      user = token === undefined ? onBehalfOf : await whose(token)
      const isOpen = await allows('', 'read', key)
      const isPrivileged =
        user === 'root' || user.startsWith(ownServices) || (!isOpen && (await allows(user, 'write', rootsKey)))
      if (token === undefined && isPrivileged) return { refusal: denied(`the gateway cannot call for ${user}`) }
    }
  }
  // While authentication is disabled, this also allows anonymous callers.
  if (await allows(user, 'read', key)) return { user: user === '' ? undefined : user }
  if (user !== '') return { refusal: missing(user, name) }
  const message = `callers of ${name} must log in, or have an identity: authentication is enabled`
  const hint = own === undefined ? ". The called app needs an identity too, or it cannot see a caller's" : ''
  return { refusal: new NitroError('UserEmpty', message + hint) }
}

/** A token that has expired, or a certificate after a rotation of the authority, is invalid too. Open connections outlast both. */
function mayHaveExpired(error: unknown): boolean {
  const isInvalid = isNitroError(error, 'InvalidAuthToken') || isNitroError(error, 'CertificateInvalid')
  return isInvalid && error.details['reason'] !== 'ended'
}

/** Builds a `PermissionDenied` error with the command that grants the missing permission. */
function missing(user: string, name: string): NitroError {
  const word = /^[\w@%+=:,./-]+$/.test(user) ? user : `'${user.replaceAll("'", String.raw`'\''`)}'`
  const grant = `nitrostate role grant-permission ROLE read ${name} --service && nitrostate user grant-role ${word} ROLE`
  // Anonymous callers act as `public`. That user and a role for it may not exist yet.
  const first = user === 'public' ? 'nitrostate role add ROLE; nitrostate user add public --no-password; ' : ''
  const message = `${user} may not call ${name}; root can allow it: ${first}${grant}`
  return new NitroError('PermissionDenied', message, { details: { user, service: name } })
}

function denied(message: string): NitroError {
  return new NitroError('PermissionDenied', message)
}

function lookupDenied(): NitroError {
  return new NitroError('Unavailable', 'this instance may not ask who may call: it needs the identity of a service')
}

function shutOut(cause: NitroError): NitroError {
  const message =
    'this instance cannot ask who may call until it is restarted: its cluster or the authority was replaced'
  return new NitroError('Unavailable', message, { cause })
}
