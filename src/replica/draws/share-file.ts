/**
 * The file `shares` in a member's data directory:
 *
 *   u32 magic, u16 format, a canonical map, u32 checksum of all before it (base checksum32)
 *
 * It has what nobody else may know: the member's share, and during a round that round's seed and the share that it gives. What is dealt
 * is sealed for keys that follow from the seed. So once this file has forgotten a round, no log, backup or disk opens its shares.
 */
import {
  ByteReader,
  ByteWriter,
  Fields,
  checksum32,
  decodeValue,
  encodeValue,
  isNitroError,
  replaceFile,
} from '../../../base/index.ts'
import type { Files } from '../../../base/index.ts'

const fileName = 'shares'
const magic = 0x3144534e
const format = 1
const headBytes = 6
/** Two shares and a seed take a tenth of this. A longer file is not one of ours. */
const fileBytesMax = 4096

export type Secret = { readonly round: number; readonly bytes: Uint8Array }

export type Secrets = {
  /** Names cluster and member: another one's file is of no use. */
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

  /** Undefined if there is no file. Throws what the disk throws. */
  async read(): Promise<Secrets | 'damaged' | undefined> {
    if (await this.isHuge()) return 'damaged'
    const bytes = await this.files.readFile(this.path)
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
