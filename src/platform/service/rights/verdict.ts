/**
 * What the cluster says about one caller and one endpoint.
 *
 * The caller is whom a login names, since it proves itself whoever hands it on; without one, whom the certificate names. The user
 * `nitro/gateway` alone may name somebody else, who gets no more from it than people have: neither root's rights nor those of the product's
 * own services.
 */
import { NitroError, isNitroError, utf8 } from '../../../../base/index.ts'
import type { ErrorCode } from '../../../../base/index.ts'
import type { Auth } from '../../../api/index.ts'
import type { Shown } from '../wire/arrival.ts'

/** Questions to the cluster, which only services and root may ask. */
export type AskCluster = Pick<Auth, 'who' | 'allows'>

/** Who wants to call what. */
export interface Matter {
  readonly shown: Pick<Shown, 'certificate' | 'token' | 'onBehalfOf' | 'isOwn'>
  /** The user of this app; undefined if it has none. */
  readonly own: string | undefined
  /** The key whose readers may call. */
  readonly key: string
  /** As people write it: `shop/billing/refund`. */
  readonly name: string
}

/** The user that the call is for, undefined for nobody, or why it is refused. */
export type Verdict =
  | { readonly user: string | undefined; readonly refusal?: undefined }
  | { readonly refusal: NitroError }

/** How long a node may take to answer one question. */
export const askTimeoutMs = 1_000

const gateway = 'nitro/gateway'
const ownServices = 'nitro/'
/** A key that nobody is allowed to write, so who may has the role root. */
const rootsKey = '\0nnitro/root'

/** What `who` says of the caller. Other errors say only that there is no answer. */
const ofCaller: ReadonlySet<ErrorCode> = new Set([
  ...(['InvalidAuthToken', 'CertificateInvalid', 'CertificateRevoked', 'UserEmpty', 'UserNotFound'] as const),
])

/** Asks. Rejects if no node answers. */
export async function verdictOn(matter: Matter, auth: AskCluster): Promise<Verdict> {
  try {
    return await judge(matter, auth)
  } catch (error) {
    if (isNitroError(error, 'PermissionDenied')) return { refusal: mayNotAsk() }
    if (!isNitroError(error) || !ofCaller.has(error.code)) throw error
    return { refusal: error.code === 'UserNotFound' ? denied(error.message) : error }
  }
}

async function judge({ shown, own, key, name }: Matter, auth: AskCluster): Promise<Verdict> {
  const { token, certificate, onBehalfOf } = shown
  const options = { timeoutMs: askTimeoutMs }
  const whose = async (one: string | Uint8Array): Promise<string> => (await auth.who(one, options)).user
  const allows = (user: string, access: 'read' | 'write', of: string): Promise<boolean> =>
    auth.allows(user, access, utf8(of), options)
  let user: string
  if (token !== undefined && onBehalfOf === undefined) user = await whose(token)
  else {
    user = shown.isOwn === true ? (own ?? '') : certificate === undefined ? '' : await whose(certificate)
    if (onBehalfOf !== undefined) {
      if (user !== gateway)
        return { refusal: denied(`${user || 'nobody'} may not call for others: only ${gateway} may`) }
      user = token === undefined ? onBehalfOf : await whose(token)
      const isOpen = await allows('', 'read', key)
      const isMore =
        user === 'root' || user.startsWith(ownServices) || (!isOpen && (await allows(user, 'write', rootsKey)))
      if (token === undefined && isMore) return { refusal: denied(`the gateway cannot call for ${user}`) }
    }
  }
  // While permissions are not in force, everybody may, nobody included.
  if (await allows(user, 'read', key)) return { user: user === '' ? undefined : user }
  if (user !== '') return { refusal: missing(user, name) }
  const message = `who calls ${name} must log in, or have an identity: permissions are in force`
  return { refusal: new NitroError('UserEmpty', message) }
}

/** Names the permission that is missing, as a command. */
function missing(user: string, name: string): NitroError {
  const word = /^[\w@%+=:,./-]+$/.test(user) ? user : `'${user.replaceAll("'", String.raw`'\''`)}'`
  const grant = `nitrostate role grant-permission ROLE read ${name} --service && nitrostate user grant-role ${word} ROLE`
  // Callers without a login act as this user. Nobody may have made it yet, or a role for it.
  const first = user === 'public' ? 'nitrostate role add ROLE; nitrostate user add public --no-password; ' : ''
  const message = `${user} may not call ${name}; root can allow it: ${first}${grant}`
  return new NitroError('PermissionDenied', message, { details: { user, service: name } })
}

function denied(message: string): NitroError {
  return new NitroError('PermissionDenied', message)
}

function mayNotAsk(): NitroError {
  return new NitroError('Unavailable', 'this instance may not ask who may call: it needs the identity of a service')
}
