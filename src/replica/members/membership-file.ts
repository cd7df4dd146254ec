/**
 * A copy of the member table beside the state, so that a node whose state is damaged still knows which members to ask.
 *
 * The copy is written after a configuration entry is applied. The copy may lag behind the state, but is never ahead of the log; the
 * table in the state itself always wins.
 */
import { ByteReader, ByteWriter, NitroError, checksum32, isNitroError, messageOf } from '../../../base/index.ts'
import type { Files, Logger } from '../../../base/index.ts'
import { SmallFile } from '../../disk/index.ts'
import { decodeConfiguration, encodeConfiguration } from './configuration.ts'
import type { Configuration } from './configuration.ts'

/** The table as of an applied index. */
export interface MembershipCopy {
  readonly index: number
  readonly term: number
  readonly configuration: Configuration
}

const magic = 0x4e534d31

export function encodeMembership(copy: MembershipCopy): Uint8Array {
  const body = new ByteWriter()
  body.u64(copy.index)
  body.u64(copy.term)
  body.blob(encodeConfiguration(copy.configuration))
  const out = new ByteWriter()
  out.u32(magic)
  out.u32(checksum32(body.view()))
  out.raw(body.view())
  return out.take()
}

/** The copy, or undefined when there is none. Throws `DataCorrupt` or `UnsupportedFormat`. */
export function readMembership(files: Files, directory: string): Promise<MembershipCopy | undefined> {
  return new SmallFile(files, directory, 'membership').read((bytes) => decode(bytes, directory))
}

function decode(bytes: Uint8Array, directory: string): MembershipCopy {
  try {
    const reader = new ByteReader(bytes)
    if (reader.u32() !== magic || reader.u32() !== checksum32(bytes, 8)) throw new Error('checksum')
    const index = reader.u64()
    const term = reader.u64()
    const configuration = decodeConfiguration(reader.blob())
    reader.finish()
    return { index, term, configuration }
  } catch (cause) {
    if (isNitroError(cause, 'UnsupportedFormat')) throw cause
    throw new NitroError('DataCorrupt', `the copy of the member table in ${directory} is damaged`, { cause })
  }
}

/** Best-effort access to the copy in one data directory. Errors are logged and not thrown. */
export class MembershipFile {
  private readonly file: SmallFile
  private readonly logger: Logger

  constructor(file: SmallFile, logger: Logger) {
    this.file = file
    this.logger = logger
  }

  /** The copy; undefined when there is none that can be read. */
  async read(): Promise<MembershipCopy | undefined> {
    try {
      return await this.file.read((bytes) => decode(bytes, this.file.directory))
    } catch (error) {
      this.logger.warn({ reason: messageOf(error) }, 'the copy of the member table cannot be read')
      return undefined
    }
  }

  /** Writes a copy in the background; copies are written in the order of the calls. */
  remember(copy: MembershipCopy): void {
    void this.file.tryWrite(encodeMembership(copy), (error) =>
      this.logger.warn({ reason: messageOf(error) }, 'the copy of the member table was not written'),
    )
  }
}
