/**
 * Reads and writes the file `shares` in a member's data directory, which holds its secrets for draws (the random
 * beacon).
 *
 *   u32 magic, u16 format, a canonical map, u32 checksum of the preceding bytes (base checksum32)
 *
 * The secrets are the member's key share and, during a key generation round, that round's seed and resulting share.
 * Shares in the log are encrypted to keys derived from the seed. Once a round is erased from this file, no log, backup
 * or disk can reveal its shares.
 */
import {
  ByteReader,
  ByteWriter,
  Fields,
  NitroError,
  checksum32,
  decodeValue,
  encodeValue,
  isNitroError,
} from '../../../base/index.ts'
import type { SmallFile } from '../../disk/index.ts'

const magic = 0x3144534e
const format = 1
const headBytes = 6

export type Secret = { readonly round: number; readonly bytes: Uint8Array }

export type Secrets = {
  /** The cluster and member that the file belongs to. Another member's file is ignored. */
  readonly owner: string
  readonly shares: readonly Secret[]
  /** At most one. */
  readonly seeds: readonly Secret[]
}

/** Returns undefined if there is no file. I/O errors are thrown. */
export async function readSecrets(file: SmallFile): Promise<Secrets | 'damaged' | undefined> {
  try {
    return await file.read(decode)
  } catch (error) {
    if (isNitroError(error, 'DataCorrupt')) return 'damaged'
    throw error
  }
}

export function encodeSecrets(secrets: Secrets): Uint8Array {
  const writer = new ByteWriter(256)
  writer.u32(magic)
  writer.u16(format)
  writer.raw(encodeValue(secrets))
  writer.u32(checksum32(writer.view()))
  return writer.take()
}

function decode(bytes: Uint8Array): Secrets {
  try {
    const secrets = decodeIfIntact(bytes)
    if (secrets !== undefined) return secrets
  } catch (error) {
    if (!isNitroError(error)) throw error
  }
  throw new NitroError('DataCorrupt', 'the file shares is damaged')
}

function decodeIfIntact(bytes: Uint8Array): Secrets | undefined {
  const end = bytes.length - 4
  if (end < headBytes || new ByteReader(bytes, end).u32() !== checksum32(bytes, 0, end)) return undefined
  const reader = new ByteReader(bytes, 0, end)
  if (reader.u32() !== magic || reader.u16() !== format) return undefined
  const fields = new Fields(decodeValue(Uint8Array.from(bytes.subarray(headBytes, end))), 'the file shares')
  const secretOf = (item: unknown): Secret => {
    const one = new Fields(item, 'a secret')
    return { round: one.count('round'), bytes: one.bytes('bytes') }
  }
  return { owner: fields.text('owner'), shares: fields.list('shares', secretOf), seeds: fields.list('seeds', secretOf) }
}
