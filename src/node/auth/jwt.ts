/**
 * Signs and verifies login tokens as JSON Web Tokens (RFC 7519) with ES256. Third parties can verify them with the
 * public key alone. Members use the extra claims `rev` (auth revision) and `end` (expiry in log time), because their
 * clocks differ and log time does not. `sid` is the id of the login.
 *
 *   { alg: "ES256", typ: "JWT", kid }
 *   . { iss: "nitrostate:TRUST", sub: USER, aud: "nitrostate", iat, exp, rev, end, sid }
 *   . signature
 */
import { utf8 } from '../../../base/index.ts'
import type { Crypto, Signatures, SigningKey } from '../../../base/index.ts'
import type { LoginKey } from '../../api/index.ts'
import { base64url } from './tokens.ts'
import type { TokenClaims } from './tokens.ts'

export const audience = 'nitrostate'
/**
 * An upper bound for our tokens: a user name has at most 256 bytes, each of which may need a six-character JSON escape.
 */
const jwtLengthMax = 4_096
const coordinateBytes = 32

export interface JwtKey {
  readonly issuer: string
  readonly pair: SigningKey
  /** The first part of its tokens. */
  readonly header: string
  /** The public key as a JWK. */
  readonly jwk: LoginKey
}

/** The key of a cluster whose authority has this id. */
export function jwtKey(pair: SigningKey, trust: string, crypto: Crypto): JwtKey {
  const point = { crv: 'P-256', kty: 'EC', x: encode(pair.publicKey, 0), y: encode(pair.publicKey, 1) } as const
  // The thumbprint of RFC 7638: the hash of exactly these fields in this order.
  const kid = base64url(crypto.sha256(utf8(JSON.stringify(point))))
  const header = textOf({ alg: 'ES256', typ: 'JWT', kid })
  return { issuer: `nitrostate:${trust}`, pair, header, jwk: { ...point, kid, use: 'sig', alg: 'ES256' } }
}

/** `times` are those of the system's clock, in milliseconds. */
export function signJwt(
  { issuer, pair, header }: JwtKey,
  { user, authRevision, endMs, login }: TokenClaims,
  times: { readonly nowMs: number; readonly endMs: number },
): string {
  const iat = Math.floor(times.nowMs / 1_000)
  const exp = Math.floor(times.endMs / 1_000)
  const claims = { iss: issuer, sub: user, aud: audience, iat, exp, rev: authRevision, end: endMs, sid: login }
  const signed = `${header}.${textOf(claims)}`
  return `${signed}.${base64url(pair.sign(utf8(signed)))}`
}

/** Whether a token has the form of a JWT. */
export function isJwt(token: string): boolean {
  return token.startsWith('eyJ')
}

/** Whether a token says that this key has signed it. */
export function namesKey(token: string, key: JwtKey): boolean {
  return token.startsWith(key.header)
}

/** The claims of a token that this key has signed; else undefined. */
export function readJwt(signatures: Signatures, key: JwtKey, token: string): TokenClaims | undefined {
  if (token.length > jwtLengthMax || !namesKey(token, key)) return undefined
  const [head = '', body = '', signature = '', ...rest] = token.split('.')
  const bytes = Buffer.from(signature, 'base64url')
  // The last base64 character has unused bits. Accept only the canonical encoding.
  if (rest.length > 0 || base64url(bytes) !== signature) return undefined
  if (!signatures.verify(key.pair.publicKey, utf8(`${head}.${body}`), bytes)) return undefined
  // Only `signJwt` signs with this key, so the payload is well-formed.
  const claims = JSON.parse(Buffer.from(body, 'base64url').toString()) as Readonly<Record<string, unknown>>
  const { iss, sub, rev, end, sid } = claims
  if (iss !== key.issuer || typeof sub !== 'string' || sub === '') return undefined
  return { user: sub, authRevision: Number(rev), endMs: Number(end), ...(typeof sid === 'string' && { login: sid }) }
}

function textOf(value: unknown): string {
  return base64url(utf8(JSON.stringify(value)))
}

function encode(point: Uint8Array, coordinate: number): string {
  return base64url(point.subarray(coordinate * coordinateBytes, (coordinate + 1) * coordinateBytes))
}
