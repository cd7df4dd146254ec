/**
 * The file `moves`, by which a member tells a new `peers` option from an outdated one. Most members never have it.
 *
 *   u32 magic, u32 checksum of the rest, string own address, uint count, {uint raft id, string address}*
 */
import { ByteReader, ByteWriter, checksum32, messageOf } from '../../../base/index.ts'
import type { Logger } from '../../../base/index.ts'
import type { SmallFile } from '../../disk/index.ts'

export interface MoveRecord {
  /** The last address at which this member has run while the member table had it; empty if there was none. */
  readonly settledAt: string
  /** The addresses of the member table that `peers` replaced at this member's last move, by raft id. */
  readonly replaced: ReadonlyMap<number, string>
}

const magic = 0x4e534131

/** Errors are logged and not thrown: without the file, a member goes by its founding address. */
export class MoveFile {
  /** Undefined if there is no file that can be read. */
  record: MoveRecord | undefined
  private readonly file: SmallFile
  private readonly logger: Logger

  constructor(file: SmallFile, logger: Logger) {
    this.file = file
    this.logger = logger
  }

  async load(): Promise<void> {
    try {
      this.record = await this.file.read(decode)
    } catch (error) {
      this.logger.warn({ reason: messageOf(error) }, 'the file moves cannot be read, and is ignored')
    }
  }

  /** Writes in the background, in the order of the calls. */
  save(record: MoveRecord): void {
    this.record = record
    void this.file.tryWrite(encode(record), (error) =>
      this.logger.warn({ reason: messageOf(error) }, 'the file moves was not written'),
    )
  }
}

function encode({ settledAt, replaced }: MoveRecord): Uint8Array {
  const body = new ByteWriter()
  body.string(settledAt)
  body.uint(replaced.size)
  for (const [id, address] of replaced) {
    body.uint(id)
    body.string(address)
  }
  const out = new ByteWriter()
  out.u32(magic)
  out.u32(checksum32(body.view()))
  out.raw(body.view())
  return out.take()
}

function decode(bytes: Uint8Array): MoveRecord {
  const reader = new ByteReader(bytes)
  if (reader.u32() !== magic || reader.u32() !== checksum32(bytes, 8)) throw new Error('its checksum is wrong')
  const settledAt = reader.string()
  const replaced = new Map<number, string>()
  for (let count = reader.uint(); count > 0; count--) replaced.set(reader.uint(), reader.string())
  reader.finish()
  return { settledAt, replaced }
}
