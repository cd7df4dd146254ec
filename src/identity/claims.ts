/** Reads the claims of a verified OpenID Connect token, in the forms in which providers write them. */
import { NitroError, isReservedForServices } from '../../base/index.ts'

type Claims = Readonly<Record<string, unknown>>

/** The user that the claim names. Throws `InvalidAuthToken`. */
export function userOf(claims: Claims, claim: string): string {
  const user = claimAt(claims, claim)
  if (typeof user !== 'string' || user === '') throw refusedLogin(`its claim ${claim} is missing or is not a name`)
  if (claim === 'email' && !isTrue(claims['email_verified'] ?? true)) throw refusedLogin('its email was not verified')
  if (user === 'root' || isReservedForServices(user)) throw refusedLogin(`an OIDC login cannot be used for ${user}`)
  return user
}

/** The groups that the claim lists; undefined if the token has no such claim. Throws `InvalidAuthToken`. */
export function groupsOf(claims: Claims, claim: string): readonly string[] | undefined {
  const groups = claimAt(claims, claim)
  if (groups !== undefined) return [groups].flat().filter((one) => typeof one === 'string')
  // Entra replaces a long list by a reference, or by a mere flag.
  const isOmitted =
    claimAt(claims['_claim_names'], claim) !== undefined || (claim === 'groups' && isTrue(claims['hasgroups']))
  if (!isOmitted) return undefined
  throw refusedLogin(
    `the provider left out the claim ${claim}, as it does for users with too many groups; ` +
      'let it list only the groups that are assigned to this application',
  )
}

/** The claim of this name, or else the nested one at this path. A name may contain dots at any level, as URLs and client ids do. */
function claimAt(claims: unknown, path: string): unknown {
  if (typeof claims !== 'object' || claims === null) return undefined
  if (Object.hasOwn(claims, path)) return (claims as Claims)[path]
  return Object.entries(claims)
    .filter(([name]) => path.startsWith(`${name}.`))
    .map(([name, nested]) => claimAt(nested, path.slice(name.length + 1)))
    .find((value) => value !== undefined)
}

/** Some providers, such as Apple, write booleans as strings. */
function isTrue(value: unknown): boolean {
  return value === true || value === 1 || (typeof value === 'string' && /^(?:true|1)$/i.test(value))
}

export function refusedLogin(why: string): NitroError {
  return new NitroError('InvalidAuthToken', `the OIDC login is refused: ${why}`)
}
