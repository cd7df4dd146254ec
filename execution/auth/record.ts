/**
 * Users and roles, and their stored form, which is also what is hashed.
 *
 *   key    'a', 'u' user | 'r' role | 'v' revocation (flag 18) | 'l' logouts (flag 27), name
 *   value  u8 format 1, then   user: blob credential, uint credential revision, uint n, n x role name
 *                              role: uint n, n x permission
 *                              revocation: uint wall time
 *                              logouts: uint n, n x (login id, uint auth revision, uint expiry in log time)
 *          16 bytes: hash of the key and everything before
 *   permission  u8 access, key, range end
 *
 * Names and keys are byte strings, each with its length in front.
 */
import { ByteReader, ByteWriter, NitroError, isNitroError } from '../../base/index.ts'
import { damaged } from '../keys/record.ts'
import { readPermissions, writePermissions } from '../format/permission.ts'
import type { StoredPermission } from '../format/permission.ts'
import { readLogouts, writeLogouts } from './logouts.ts'
import type { Logout } from './logouts.ts'

export interface StoredUser {
  readonly name: string
  /** The password verifier, computed outside the machine. Empty for a user without a password. */
  readonly credential: Uint8Array
  /** The auth revision at which the user was added or its password last changed. Earlier logins are invalid. */
  readonly credentialRevision: number
  /** Names of roles, in byte order. */
  readonly roles: readonly string[]
}

export interface StoredRole {
  readonly name: string
  /** In the order of keys, then of ends; at most one permission for each range. */
  readonly permissions: readonly StoredPermission[]
}

export type AuthRecord =
  | { readonly kind: 'user'; readonly user: StoredUser }
  | { readonly kind: 'role'; readonly role: StoredRole }
  | { readonly kind: 'revocation'; readonly name: string; readonly wallMs: number }
  | { readonly kind: 'logouts'; readonly name: string; readonly logouts: readonly Logout[] }

const recordFormat = 1
const tags = { user: 'au', role: 'ar', revocation: 'av', logouts: 'al' } as const

/** The key of a stored record, as latin1. */
export function authRecordKey(kind: AuthRecord['kind'], name: string): string {
  return tags[kind] + name
}

/** Whether a stored record is one of these. */
export function isAuthKey(key: Uint8Array): boolean {
  return key[0] === 0x61
}

/** The content of a record, without the hash at its end. */
export function encodeAuthRecord(record: AuthRecord): ByteWriter {
  const writer = new ByteWriter(256)
  writer.u8(recordFormat)
  if (record.kind === 'user') writeUser(writer, record.user)
  else if (record.kind === 'revocation') writer.uint(record.wallMs)
  else if (record.kind === 'logouts') writeLogouts(writer, record.logouts)
  else writePermissions(writer, record.role.permissions)
  return writer
}

/** A record from its content. Throws `StateDamaged`, or `UnsupportedFormat` for an intact record of another version. */
export function decodeAuthRecord(key: string, content: Uint8Array): AuthRecord {
  try {
    const reader = new ByteReader(content)
    const format = reader.u8()
    if (format !== recordFormat) throw new NitroError('UnsupportedFormat', `auth record of format ${format}`)
    const record = readRecord(reader, key)
    reader.finish()
    return record
  } catch (thrown) {
    if (isNitroError(thrown, 'MalformedFrame')) throw damaged(`an auth record: ${thrown.message}`)
    throw thrown
  }
}

function readRecord(reader: ByteReader, key: string): AuthRecord {
  const name = key.slice(tags.user.length)
  if (key.startsWith(tags.role)) return { kind: 'role', role: { name, permissions: readPermissions(reader) } }
  if (key.startsWith(tags.revocation)) return { kind: 'revocation', name, wallMs: reader.uint() }
  if (key.startsWith(tags.logouts)) return { kind: 'logouts', name, logouts: readLogouts(reader) }
  if (!key.startsWith(tags.user)) throw damaged('an auth record under an impossible key')
  const credential = reader.blob().slice()
  const credentialRevision = reader.uint()
  const roles: string[] = []
  for (let left = reader.uint(); left > 0; left--) roles.push(reader.latin1())
  return { kind: 'user', user: { name, credential, credentialRevision, roles } }
}

function writeUser(writer: ByteWriter, { credential, credentialRevision, roles }: StoredUser): void {
  writer.blob(credential)
  writer.uint(credentialRevision)
  writer.uint(roles.length)
  for (const role of roles) writer.latin1(role)
}
