/**
 * Encodes and decodes invites, the tokens with which members, users and services join a cluster. An invite is `nsi1.`
 * followed by these bytes in base64url:
 *
 *   uint n, n x string address, 16 bytes id of the authority's key, uint number, 16 bytes secret,
 *   u32 checksum of all preceding bytes
 *
 * The holder verifies the server's authority against the id before it sends the secret. An invite with a key goes on with
 * `.nsi1.key.` and these bytes in base64url:
 *
 *   u8 is standing, string user, blob cluster id, uint epoch, 32 bytes private P-256 key,
 *   u32 checksum of the first part and all preceding bytes
 */
import { fromBase64url, toBase64url } from './base64url.ts'
import { ByteReader, ByteWriter } from './buffer.ts'
import { concatBytes, emptyBytes, fromHex, hex } from './bytes.ts'
import { NitroError, isNitroError } from './errors.ts'
import { checksum32 } from './hash.ts'
import { signingSecretBytes } from './ports/signatures.ts'

/** The part of an invite that its holder never sends to a member. */
export interface InviteKey {
  /** The invited user or service. */
  readonly user: string
  readonly clusterId: Uint8Array
  /** The newest epoch of the members that the inviter knew. */
  readonly epoch: number
  /** The private key. */
  readonly secret: Uint8Array
  /** The invite admits a service for ever and any number of times, so its key signs for the service itself. */
  readonly isStanding: boolean
}

export interface Invitation {
  /** Addresses of members. */
  readonly endpoints: readonly string[]
  /** The fingerprint of the authority's key: 32 hexadecimal digits. */
  readonly trust: string
  readonly number: number
  /** All zeros if only the key can redeem the invite. */
  readonly secret: Uint8Array
  readonly key?: InviteKey | undefined
}

/** What a node without a port records as its address. Nothing listens there. */
export const noAddress = 'local:0'

/** Whether the invite is from a node without a port, so that its addresses lead nowhere. */
export function lacksPort({ endpoints }: Pick<Invitation, 'endpoints'>): boolean {
  return endpoints.length === 1 && endpoints[0] === noAddress
}

export const inviteSecretBytes = 16
const prefix = 'nsi1.'
const keyLabel = 'key.'
const idBytes = 16
const endpointsMax = 64

export function encodeInvite({ endpoints, trust, number, secret, key }: Invitation): string {
  const writer = new ByteWriter(256)
  writer.uint(endpoints.length)
  for (const endpoint of endpoints) writer.string(endpoint)
  writer.raw(fromHex(trust) as Uint8Array)
  writer.uint(number)
  writer.raw(secret)
  writer.u32(checksum32(writer.view()))
  const first = prefix + toBase64url(writer.view())
  if (key === undefined) return first
  const start = writer.length
  writer.u8(key.isStanding ? 1 : 0)
  writer.string(key.user)
  writer.blob(key.clusterId)
  writer.uint(key.epoch)
  writer.raw(key.secret)
  writer.u32(checksum32(writer.view()))
  return `${first}.${prefix}${keyLabel}${toBase64url(writer.view().subarray(start))}`
}

/**
 * Decodes an invite. Tolerates copy-and-paste damage: spaces, line breaks, quotes, a second copy, or a preceding
 * command. Throws `InviteInvalid`.
 */
export function decodeInvite(typed: string): Invitation {
  const [, coded, more] = partsOf(typed)
  if (coded === undefined) throw invalid(`an invite begins with ${prefix}`)
  const bytes = fromBase64url(coded)
  const invitation = readChecked(emptyBytes, bytes, readFirstPart)
  const hasKey = coded.endsWith('.') && more !== undefined && keyLabel.startsWith(more.slice(0, keyLabel.length))
  if (!hasKey) return invitation
  return { ...invitation, key: readChecked(bytes, fromBase64url(more.slice(keyLabel.length)), readKey) }
}

/** The text of an invite that a member may see. It checks nothing, so that it needs little code in a web page. */
export function inviteWithoutKey(typed: string): string {
  const [, coded] = partsOf(typed)
  return coded === undefined ? '' : prefix + coded
}

function partsOf(typed: string): readonly string[] {
  return typed.replaceAll(/[^\w.-]/g, '').split(prefix)
}

function readChecked<T>(before: Uint8Array, part: Uint8Array, read: (reader: ByteReader) => T): T {
  const bytes = concatBytes([before, part])
  const end = bytes.length - 4
  if (part.length < 4 + idBytes + inviteSecretBytes || new ByteReader(bytes, end).u32() !== checksum32(bytes, 0, end))
    throw invalid('a part of the invite is missing or was changed: copy all of it')
  try {
    const reader = new ByteReader(bytes, before.length, end)
    const content = read(reader)
    reader.finish()
    return content
  } catch (error) {
    throw isNitroError(error, 'MalformedFrame') ? invalid('this release cannot read the invite') : error
  }
}

function readFirstPart(reader: ByteReader): Invitation {
  const count = reader.uint()
  if (count > endpointsMax) throw invalid('the invite has too many addresses')
  const endpoints = Array.from({ length: count }, () => reader.string())
  const trust = hex(reader.raw(idBytes))
  return { endpoints, trust, number: reader.uint(), secret: reader.raw(inviteSecretBytes).slice() }
}

function readKey(reader: ByteReader): InviteKey {
  return {
    isStanding: reader.u8() === 1,
    user: reader.string(),
    clusterId: reader.blob().slice(),
    epoch: reader.uint(),
    secret: reader.raw(signingSecretBytes).slice(),
  }
}

function invalid(why: string): NitroError {
  return new NitroError('InviteInvalid', why, { details: { reason: 'unreadable' } })
}
