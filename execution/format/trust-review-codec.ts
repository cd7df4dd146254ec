/**
 * What operators compare before signatures are required: the fingerprints of keys, and the answer to the query `review`.
 * Both need SHA-256, which ordinary clients do not load.
 *
 *   review              a query -> u8 authentication is enabled,
 *                       uint n, n x {latin1 user, uint m, m x latin1 role, uint k, k x {64 bytes key, uint invite, uint added at}},
 *                       uint n, n x {latin1 role, permissions},
 *                       uint n, n x {uint number, string user, 64 bytes key, uint uses, uint used},
 *                       uint n, n x {string program, uint version, uint bytes of its module, uint revision}
 */
import { ByteReader, fromLatin1, hex, portableSha256, text } from '../../base/index.ts'
import type { Permission } from './auth-codec.ts'
import { readPermissions } from './permission.ts'
import { userKeyBytes } from './trust-keys-codec.ts'

const keyIdBytes = 16

/** The first half of a key's hash, which is also the id of a device that has the key. */
export function keyIdOf(key: Uint8Array): Uint8Array {
  return portableSha256(key).slice(0, keyIdBytes)
}

/** What people compare: 32 hexadecimal digits. */
export function fingerprintOf(key: Uint8Array): string {
  return hex(keyIdOf(key))
}

/** A key of a user. */
export interface ReviewedKey {
  readonly key: Uint8Array
  /** The number of the invite by which the key came; 0 if it was added. */
  readonly invite: number
  /** The wall time at which it came. */
  readonly addedMs: number
}

/** A user, with its roles and keys in byte order. */
export interface ReviewedUser {
  readonly name: string
  readonly roles: readonly string[]
  readonly keys: readonly ReviewedKey[]
}

/** An invite that stays valid when signatures are required. */
export interface ReviewedInvite {
  readonly number: number
  readonly name: string
  readonly key: Uint8Array
  readonly uses: number
  readonly used: number
}

/** A stored version of a deployed program. */
export interface ReviewedProgram {
  readonly name: string
  readonly version: number
  readonly bytes: number
  /** The revision at which its module was deployed. */
  readonly revision: number
}

/** Everything that decides who may sign what, and which code then runs for them. */
export interface Review {
  readonly isEnabled: boolean
  readonly users: readonly ReviewedUser[]
  readonly roles: readonly { readonly name: string; readonly permissions: readonly Permission[] }[]
  readonly invites: readonly ReviewedInvite[]
  readonly programs: readonly ReviewedProgram[]
  /** The SHA-256 of the payload. An order names it, so it has no effect on any other state. */
  readonly digest: Uint8Array
}

/** The payload of the query `review`. Throws `MalformedFrame`. */
export function decodeReview(payload: Uint8Array): Review {
  const reader = new ByteReader(payload)
  const list = <T>(read: () => T): T[] => {
    const items: T[] = []
    for (let left = reader.uint(); left > 0; left--) items.push(read())
    return items
  }
  const name = (): string => text(reader.blob())
  const key = (): Uint8Array => reader.raw(userKeyBytes).slice()
  const isEnabled = reader.u8() === 1
  const users = list(() => ({
    name: name(),
    roles: list(name),
    keys: list(() => ({ key: key(), invite: reader.uint(), addedMs: reader.uint() })),
  }))
  const roles = list(() => ({
    name: name(),
    permissions: readPermissions(reader).map((one) => ({
      access: one.access,
      key: fromLatin1(one.key),
      rangeEnd: fromLatin1(one.rangeEnd),
    })),
  }))
  const invites = list(() => ({
    number: reader.uint(),
    name: name(),
    key: key(),
    uses: reader.uint(),
    used: reader.uint(),
  }))
  const programs = list(() => ({ name: name(), version: reader.uint(), bytes: reader.uint(), revision: reader.uint() }))
  reader.finish()
  return { isEnabled, users, roles, invites, programs, digest: portableSha256(payload) }
}
