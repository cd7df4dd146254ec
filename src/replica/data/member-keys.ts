/**
 * Stores the secret from which a member's key pairs are derived, in the file `keys` of its data directory.
 *
 *   u32 magic, u16 format, 32 bytes secret, u32 checksum of the preceding bytes (base checksum32)
 *
 * Peers identify a member by its public keys, so a member that loses its secret can no longer prove its identity.
 */
import { ByteReader, ByteWriter, NitroError, checksum32, equalBytes } from '../../../base/index.ts'
import type { Files, KeyPair, Keys } from '../../../base/index.ts'
import { SmallFile, nodeKeys } from '../../disk/index.ts'
import { replacementAdvice } from '../members/membership.ts'
import type { ReplicaPorts } from '../ports/ports.ts'

const magic = 0x314b534e
const format = 1
const secretBytes = 32
const fileBytes = 4 + 2 + secretBytes + 4

/** The keys of one data directory. They are derived when they are first needed, which takes some milliseconds. */
export class MemberKeys {
  private readonly secret: Uint8Array
  private readonly keys: Keys
  private derived: KeyPair | undefined

  /** Reads the secret of a directory, or makes one if there is none or a damaged one. Throws `UnsupportedFormat`. */
  static async open(
    { keys = nodeKeys, random }: Pick<ReplicaPorts, 'keys' | 'random'>,
    file: SmallFile,
  ): Promise<MemberKeys> {
    const known = await file.read(decode)
    const secret = known ?? random.bytes(secretBytes)
    if (known === undefined) await file.write(encode(secret))
    return new MemberKeys(secret, keys)
  }

  /** The keys of a directory; undefined if it has none, or damaged ones. Throws `UnsupportedFormat`. */
  static async read(files: Files, directory: string, keys: Keys = nodeKeys): Promise<MemberKeys | undefined> {
    const secret = await new SmallFile(files, directory, 'keys').read(decode)
    return secret === undefined ? undefined : new MemberKeys(secret, keys)
  }

  private constructor(secret: Uint8Array, keys: Keys) {
    this.secret = secret
    this.keys = keys
  }

  get pair(): KeyPair {
    return (this.derived ??= this.keys.pair(this.secret))
  }

  /** Throws `IdentityLost` if the cluster has different public keys on record for this member. */
  check(name: string, known: Uint8Array | undefined): void {
    if (known === undefined || equalBytes(known, this.pair.publicKeys)) return
    const message = `the file keys in the data directory of ${name} is lost, damaged or another member's. ${replacementAdvice(name)}`
    throw new NitroError('IdentityLost', message, { details: { name } })
  }
}

function encode(secret: Uint8Array): Uint8Array {
  const writer = new ByteWriter(fileBytes)
  writer.u32(magic)
  writer.u16(format)
  writer.raw(secret)
  writer.u32(checksum32(writer.view()))
  return writer.take()
}

/** The secret in the bytes of a file; undefined if they are damaged. */
function decode(bytes: Uint8Array): Uint8Array | undefined {
  const end = bytes.length - 4
  if (end < 6 || new ByteReader(bytes, end).u32() !== checksum32(bytes, 0, end)) return undefined
  const reader = new ByteReader(bytes, 0, end)
  if (reader.u32() !== magic) return undefined
  const found = reader.u16()
  if (found !== format) throw new NitroError('UnsupportedFormat', `the file keys has format ${found}`)
  return reader.remaining === secretBytes ? reader.raw(secretBytes).slice() : undefined
}
