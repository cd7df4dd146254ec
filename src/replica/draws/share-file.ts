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
  checksum32,
  decodeValue,
  encodeValue,
  isNitroError,
  readFromDisk,
  replaceFile,
} from '../../../base/index.ts'
import type { Files } from '../../../base/index.ts'

const fileName = 'shares'
const magic = 0x3144534e
const format = 1
const headBytes = 6
/** Two shares and a seed take a tenth of this. A longer file counts as damaged. */
const fileBytesMax = 4096

export type Secret = { readonly round: number; readonly bytes: Uint8Array }

export type Secrets = {
  /** The cluster and member that the file belongs to. Another member's file is ignored. */
  readonly owner: string
  readonly shares: readonly Secret[]
  /** At most one. */
  readonly seeds: readonly Secret[]
}

export class ShareFile {
  private readonly files: Files
  private readonly directory: string

  constructor(files: Files, directory: string) {
    this.files = files
    this.directory = directory
  }

  /** Returns undefined if there is no file. I/O errors are thrown. */
  async read(isUncached = false): Promise<Secrets | 'damaged' | undefined> {
    if (await this.isHuge()) return 'damaged'
    const bytes = await (isUncached ? readFromDisk(this.files, this.path) : this.files.readFile(this.path))
    if (bytes === undefined) return undefined
    try {
      return decode(bytes) ?? 'damaged'
    } catch (error) {
      if (isNitroError(error)) return 'damaged'
      throw error
    }
  }

  /** Replaces the content durably, and then writes zeros over the bytes of the old one. */
  async write(secrets: Secrets): Promise<void> {
    const old = await this.files.open(this.path).catch((error: unknown) => {
      if (isNitroError(error, 'NotFound')) return undefined
      throw error
    })
    try {
      await replaceFile(this.files, this.directory, fileName, encode(secrets))
      await old?.write(0, new Uint8Array(Math.min(await old.size(), fileBytesMax)))
      await old?.sync()
    } finally {
      await old?.close()
    }
  }

  /** A file that can't be opened for writing may still be read. */
  private async isHuge(): Promise<boolean> {
    const file = await this.files.open(this.path).catch(() => undefined)
    try {
      return file !== undefined && (await file.size()) > fileBytesMax
    } finally {
      await file?.close()
    }
  }

  private get path(): string {
    return `${this.directory}/${fileName}`
  }
}

function encode(secrets: Secrets): Uint8Array {
  const writer = new ByteWriter(256)
  writer.u32(magic)
  writer.u16(format)
  writer.raw(encodeValue(secrets))
  writer.u32(checksum32(writer.view()))
  return writer.take()
}

function decode(bytes: Uint8Array): Secrets | undefined {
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
