/** Explains why the cluster has not ended a login. */
import { isNitroError, messageOf } from '../../../../base/index.ts'

export interface LogoutFailure {
  readonly text: string
  readonly mayRetry: boolean
}

/** A member that does not know the call takes it for a change, which it denies to a read-only dashboard. */
const upgradeCodes: ReadonlySet<string> = new Set(['UnsupportedVersion', 'UnknownMethod', 'PermissionDenied'])
const forgotten = 'This browser has forgotten the token'

export function logoutFailure(error: unknown): LogoutFailure {
  const refused = (why: string, mayRetry: boolean): LogoutFailure => ({
    text: `${forgotten}, but the login is still valid until it expires. ${why}`,
    mayRetry,
  })
  if (isNitroError(error, 'InvalidArgument'))
    return refused('The cluster cannot end a token of an OIDC provider.', false)
  if (isNitroError(error) && upgradeCodes.has(error.code))
    return refused('Ending it needs every member upgraded, and then "nitrostate member finish-upgrade".', true)
  if (isNitroError(error, 'SignatureRequired'))
    return refused('No member can end it while the cluster requires signatures.', false)
  const why = `Ending it needs a majority of the members (${messageOf(error)}).`
  return { text: `${forgotten}, but the login may still be valid. ${why}`, mayRetry: true }
}
