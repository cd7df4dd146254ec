/**
 * The file `moves`, by which a member tells a new `peers` option from an outdated one. Most members never have it.
 *
 *   u32 magic, u32 checksum of the rest, string own address, uint count, {uint raft id, string address}*
 */
import { ByteReader, ByteWriter, checksum32, messageOf, replaceFile } from '../../../base/index.ts'
import type { ReplicaPorts } from '../ports/ports.ts'

export interface MoveRecord {
  /** The last address at which this member has run while the member table had it; empty if there was none. */
  readonly settledAt: string
  /** The addresses of the member table that `peers` replaced at this member's last move, by raft id. */
  readonly replaced: ReadonlyMap<number, string>
}

const name = 'moves'
const magic = 0x4e534131

/** Errors are logged and not thrown: without the file, a member goes by its founding address. */
export class MoveFile {
  /** Undefined if there is no file that can be read. */
  record: MoveRecord | undefined
  /** Resolves when everything is written. */
  written: Promise<void> = Promise.resolve()
  private readonly ports: Pick<ReplicaPorts, 'files' | 'logger'>
  private readonly directory: string

  constructor(ports: Pick<ReplicaPorts, 'files' | 'logger'>, directory: string) {
    this.ports = ports
    this.directory = directory
  }

  async load(): Promise<void> {
    try {
      const bytes = await this.ports.files.readFile(`${this.directory}/${name}`)
      this.record = bytes && decode(bytes)
    } catch (error) {
      this.ports.logger.warn({ reason: messageOf(error) }, `the file ${name} cannot be read, and is ignored`)
    }
  }

  /** Writes in the background, in the order of the calls. */
  save(record: MoveRecord): void {
    const { files, logger } = this.ports
    this.record = record
    this.written = this.written
      .then(() => replaceFile(files, this.directory, name, encode(record)))
      .catch((error: unknown) => logger.warn({ reason: messageOf(error) }, `the file ${name} was not written`))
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
