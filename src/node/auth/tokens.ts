/**
 * Signs and verifies HMAC login tokens. A token is a user's name, signed with a key that all members know, so any node
 * can verify it and issuing it writes nothing. All tokens become invalid when authentication is enabled again.
 *
 *   base64url(u8 format 1, string user, uint auth revision, uint expiry in log time), '.',
 *   base64url(HMAC-SHA-256 of the first part)
 *
 * A token with an empty user name belongs to a member. Nodes use it to forward calls that they have authorized.
 * That of an owner has two more fields: string member, blob public keys of that member.
 * Format 2 (flag 27) is that of users, and has one more field: string id of the login.
 */
import { ByteReader, ByteWriter, isNitroError, sameSecret, utf8 } from '../../../base/index.ts'
import type { Secrets } from '../../../base/index.ts'

const format = 1
const formatWithLogin = 2
/** The greatest length of a token. No valid token is longer. */
const tokenLengthMax = 1_024

/** The member whose data directory an owner has shown. */
export interface OwnedMember {
  readonly member: string
  readonly keys: Uint8Array
}

export interface TokenClaims {
  readonly user: string
  /** The auth revision at which the token was made. */
  readonly authRevision: number
  /** The log time at which the token expires, in milliseconds. */
  readonly endMs: number
  /** The id that a user's token shares with those that renew it. */
  readonly login?: string | undefined
  readonly owned?: OwnedMember | undefined
}

export function signToken(secrets: Secrets, signingKey: Uint8Array, claims: TokenClaims): string {
  const writer = new ByteWriter(64)
  writer.u8(claims.login === undefined ? format : formatWithLogin)
  writer.string(claims.user)
  writer.uint(claims.authRevision)
  writer.uint(claims.endMs)
  if (claims.login !== undefined) writer.string(claims.login)
  else if (claims.owned !== undefined) {
    writer.string(claims.owned.member)
    writer.blob(claims.owned.keys)
  }
  const body = base64url(writer.view())
  return `${body}.${base64url(secrets.mac(signingKey, utf8(body)))}`
}

/** Reads the claims of a token; undefined if the token was not signed with this key. */
export function readToken(secrets: Secrets, signingKey: Uint8Array, token: string): TokenClaims | undefined {
  if (token.length > tokenLengthMax) return undefined
  const [body = '', signature = '', ...rest] = token.split('.')
  if (rest.length > 0 || !sameSecret(utf8(base64url(secrets.mac(signingKey, utf8(body)))), utf8(signature)))
    return undefined
  try {
    const reader = new ByteReader(Buffer.from(body, 'base64url'))
    const given = reader.u8()
    if (given !== format && given !== formatWithLogin) return undefined
    const claims = { user: reader.string(), authRevision: reader.uint(), endMs: reader.uint() }
    if (given === formatWithLogin) return { ...claims, login: reader.string() }
    if (reader.remaining === 0) return claims
    const owned = { member: reader.string(), keys: reader.blob() }
    reader.finish()
    return { ...claims, owned }
  } catch (thrown) {
    if (isNitroError(thrown, 'MalformedFrame')) return undefined
    throw thrown
  }
}

export function base64url(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('base64url')
}
