/**
 * Encodes the optional fields that follow the handshake's hello message. Each is a tag and a
 * blob, in ascending tag order. A receiver skips unknown tags, so later releases can add fields without a new protocol
 * version.
 */
import { NitroError, emptyBytes, helloFields, helloRoles, latin1, utf8 } from '../../base/index.ts'
import type { ByteReader, ByteWriter } from '../../base/index.ts'

/** The optional fields of a hello. */
export interface HelloFields {
  /** If absent, the sender is a member or a client. */
  readonly role?: Role
  /**
   * A member's public keys: 32 bytes to verify its signatures, then 32 bytes to encrypt for it. Empty for non-members.
   */
  readonly keys?: Uint8Array
  /** 64 bytes: the member's signature of {@link linkMessage}. Only on encrypted links: on others it would prove nothing. */
  readonly signature?: Uint8Array
  /** 32 bytes derived from the founding secret and {@link linkMessage}. Sent while a cluster bootstraps. */
  readonly foundingProof?: Uint8Array
  /** The capability numbers of this side, ascending, each below 128. */
  readonly capabilities?: readonly number[]
  /** In a call between discovered replicas: 32 bytes for each join secret, derived from it and {@link linkMessage}. */
  readonly joinProofs?: Uint8Array
  /** The incarnation of the member that the dialer means, 16 bytes. Sent where addresses pass from one member to another. */
  readonly callee?: Uint8Array
  /** 16 random bytes for the other end to sign. BFT members send them on plain links. */
  readonly challenge?: Uint8Array
  /** The sender's release of NitroState, such as `1.2.3`. Releases up to 0.5.0 send none. */
  readonly release?: string
}

/** What the sender is: a member of a cluster (or a node that wants to be a member), a client of one, an app, or a device. */
export type Role = keyof typeof helloRoles

const lengths = { keys: 64, signature: 64, foundingProof: 32 } as const
/** Bytes of all fields together, with their tags and lengths. */
const allBytesMax = 1024
const capabilitiesMax = 64
/** The length of the proof of one join secret. */
export const joinProofBytes = 32
/** The most join secrets that one hello proves. */
export const joinProofsMax = 4

/** Appends the fields that are given. */
export function writeHelloFields(writer: ByteWriter, hello: HelloFields): void {
  const { role, capabilities = [] } = hello
  if (role === 'service' || role === 'device') {
    writer.uint(helloFields.role)
    writer.blob(Uint8Array.of(helloRoles[role]))
  }
  for (const name of Object.keys(lengths) as (keyof typeof lengths)[]) {
    const bytes = hello[name] ?? emptyBytes
    if (bytes.length === 0) continue
    writer.uint(helloFields[name])
    writer.blob(bytes)
  }
  if (capabilities.length > 0) {
    writer.uint(helloFields.capabilities)
    writer.blob(Uint8Array.from(capabilities))
  }
  for (const name of ['joinProofs', 'callee', 'challenge'] as const) {
    const bytes = hello[name] ?? emptyBytes
    if (bytes.length === 0) continue
    writer.uint(helloFields[name])
    writer.blob(bytes)
  }
  if (hello.release !== undefined) {
    writer.uint(helloFields.release)
    writer.blob(utf8(hello.release))
  }
}

/** Reads all remaining fields. Throws `MalformedFrame` for a field that is too long, repeated or truncated. */
export function readHelloFields(reader: ByteReader): HelloFields {
  if (reader.remaining > allBytesMax) throw malformed(`fields of ${reader.remaining} bytes`)
  const fields: { -readonly [Name in keyof HelloFields]: HelloFields[Name] } = {}
  let last = 0
  while (reader.remaining > 0) {
    const tag = reader.uint()
    if (tag <= last) throw malformed(`field ${tag} after field ${last}`)
    last = tag
    const bytes = reader.blob()
    const name = (Object.keys(lengths) as (keyof typeof lengths)[]).find((one) => helloFields[one] === tag)
    if (name !== undefined) fields[name] = readExactly(bytes, lengths[name], name)
    else if (tag === helloFields.role) fields.role = readRole(bytes)
    else if (tag === helloFields.capabilities) fields.capabilities = readCapabilities(bytes)
    else if (tag === helloFields.joinProofs) fields.joinProofs = readJoinProofs(bytes)
    else if (tag === helloFields.callee) fields.callee = readExactly(bytes, 16, 'callee')
    else if (tag === helloFields.challenge) fields.challenge = readExactly(bytes, 16, 'challenge')
    else if (tag === helloFields.release) fields.release = readRelease(bytes)
  }
  return fields
}

function readExactly(bytes: Uint8Array, length: number, name: string): Uint8Array {
  if (bytes.length !== length) throw malformed(`${name} of ${bytes.length} bytes`)
  return bytes.slice()
}

function readJoinProofs(bytes: Uint8Array): Uint8Array {
  const count = bytes.length / joinProofBytes
  if (!Number.isInteger(count) || count < 1 || count > joinProofsMax) throw malformed('join proofs')
  return bytes.slice()
}

/** The text ends up in logs and messages, so it may have only the characters of a version. */
function readRelease(bytes: Uint8Array): string {
  const release = latin1(bytes)
  if (!/^[\w.+-]{1,64}$/.test(release)) throw malformed('release')
  return release
}

function readRole(bytes: Uint8Array): Role {
  const role = (Object.keys(helloRoles) as Role[]).find((one) => helloRoles[one] === bytes[0])
  if (role === undefined || bytes.length !== 1) throw malformed('role')
  return role
}

function readCapabilities(bytes: Uint8Array): readonly number[] {
  const rises = bytes.every((one, at) => one < 128 && (at === 0 || one > (bytes[at - 1] as number)))
  if (!rises || bytes.length === 0 || bytes.length > capabilitiesMax) throw malformed('capabilities')
  return [...bytes]
}

function malformed(what: string): NitroError {
  return new NitroError('MalformedFrame', `malformed handshake: ${what}`)
}
