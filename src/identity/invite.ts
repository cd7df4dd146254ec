/**
 * Encodes and decodes invites, the tokens with which members, users and services join a cluster. An invite is `nsi1.`
 * followed by these bytes in base64url:
 *
 *   uint n, n x string address, 16 bytes id of the authority's key, uint number, 16 bytes secret,
 *   u32 checksum of all preceding bytes
 *
 * The holder verifies the server's authority against the id before it sends the secret.
 */
import { ByteReader, ByteWriter, NitroError, checksum32, fromHex, hex, isNitroError } from '../../base/index.ts'

export interface Invitation {
  /** Addresses of members. */
  readonly endpoints: readonly string[]
  /** The fingerprint of the authority's key: 32 hexadecimal digits. */
  readonly trust: string
  readonly number: number
  readonly secret: Uint8Array
}

const prefix = 'nsi1.'
const idBytes = 16
const secretBytes = 16
const endpointsMax = 64

export function encodeInvite({ endpoints, trust, number, secret }: Invitation): string {
  const writer = new ByteWriter(256)
  writer.uint(endpoints.length)
  for (const endpoint of endpoints) writer.string(endpoint)
  writer.raw(fromHex(trust) as Uint8Array)
  writer.uint(number)
  writer.raw(secret)
  writer.u32(checksum32(writer.view()))
  return prefix + Buffer.from(writer.take()).toString('base64url')
}

/**
 * Decodes an invite. Tolerates copy-and-paste damage: spaces, line breaks, quotes, a second copy, or a preceding
 * command. Throws `InviteInvalid`.
 */
export function decodeInvite(typed: string): Invitation {
  const text = typed.replaceAll(/[^\w.-]/g, '')
  const [, coded] = text.split(prefix)
  if (coded === undefined) throw invalid(`an invite begins with ${prefix}`)
  const bytes = Buffer.from(coded, 'base64url')
  const end = bytes.length - 4
  if (end < idBytes + secretBytes || bytes.readUInt32LE(end) !== checksum32(bytes, 0, end)) {
    throw invalid('a part of the invite is missing or was changed: copy all of it')
  }
  try {
    const reader = new ByteReader(bytes, 0, end)
    const count = reader.uint()
    if (count > endpointsMax) throw invalid('the invite has too many addresses')
    const endpoints = Array.from({ length: count }, () => reader.string())
    const trust = hex(reader.raw(idBytes))
    const invitation = { endpoints, trust, number: reader.uint(), secret: reader.raw(secretBytes).slice() }
    reader.finish()
    return invitation
  } catch (error) {
    throw isNitroError(error, 'MalformedFrame') ? invalid('this release cannot read the invite') : error
  }
}

function invalid(why: string): NitroError {
  return new NitroError('InviteInvalid', why, { details: { reason: 'unreadable' } })
}
