/**
 * Saves, reads and verifies plain snapshot files, and has the parts that encrypted backups share with them. A file
 * consists of the snapshot's chunks, each preceded by its u32 length. A file saved by an etcd client continues after the
 * chunks with a length of 0, zeros up to a multiple of 512 bytes, and the SHA-256 of all preceding bytes.
 * A file that was piped from `admin.snapshot()` has the chunks without their lengths.
 */
import { basename, dirname } from 'node:path'
import type { Crypto, Files, Random } from '../../../base/index.ts'
import { ByteReader, ByteWriter, NitroError, concatBytes, hex, isNitroError } from '../../../base/index.ts'
import { nodeCrypto } from '../adapters/node-crypto.ts'
import { isEncrypted } from './age.ts'
import { chunkBytesMax, chunkLengthAt, invalid } from './format.ts'
import type { SnapshotHead } from './format.ts'
import { SnapshotReceiver } from './receiver.ts'

/** A summary of a verified snapshot. */
export interface SnapshotFileInfo {
  readonly clusterId: Uint8Array
  readonly index: number
  readonly term: number
  readonly revision: number
  readonly records: number
  /** Bytes of keys, values and their lengths. */
  readonly bytes: number
}

/** Sees each record of a snapshot. */
export type RecordVisitor = (key: Uint8Array, value: Uint8Array) => void

const sectorBytes = 512
const trailerHashBytes = 32

/** Checks that a sequence of chunks is exactly one snapshot. Its methods throw `SnapshotInvalid`, `UnsupportedFormat`. */
export class SnapshotCheck {
  isDone = false
  private readonly receiver: SnapshotReceiver

  constructor(crypto: Crypto, visit?: RecordVisitor) {
    this.receiver = new SnapshotReceiver(crypto, {
      records(batch) {
        for (const { key, value } of batch) if (value !== undefined) visit?.(key, value)
      },
    })
  }

  async accept(chunk: Uint8Array): Promise<void> {
    if (this.isDone) throw invalid('there is more after its end')
    const number = this.receiver.wanted
    this.isDone = (await this.receiver.accept(chunk)) === 'done'
    if (this.receiver.wanted === number) throw invalid('chunks are not in order')
  }

  finish(): SnapshotFileInfo {
    if (!this.isDone) throw invalid('the last chunk is missing')
    const { head, records, bytes } = this.receiver
    const { clusterId, index, term, revision } = head as SnapshotHead
    return { clusterId, index, term, revision, records, bytes }
  }
}

/**
 * Writes chunks to `path` and verifies them on the way: the file appears only when the snapshot is complete, valid and durable.
 * Throws `SnapshotInvalid`, and the errors of the disk and of the source.
 */
export async function saveSnapshotFile(
  files: Files,
  path: string,
  chunks: AsyncIterable<Uint8Array>,
  crypto: Crypto = nodeCrypto,
): Promise<SnapshotFileInfo> {
  const check = new SnapshotCheck(crypto)
  async function* pieces(): AsyncIterable<Uint8Array> {
    for await (const chunk of chunks) {
      await check.accept(chunk)
      yield framed(chunk)
      if (check.isDone) return
    }
  }
  return writeWhole(files, path, pieces(), () => check.finish())
}

/**
 * Writes and syncs a temporary file, and gives it its name if `approve` returns. After a failure it is removed.
 * With `random`, calls for one path may overlap: none can rename the partial file of another, and the earlier one may fail.
 */
export async function writeWhole<T>(
  files: Files,
  path: string,
  pieces: AsyncIterable<Uint8Array>,
  approve: (temporary: string) => T | Promise<T>,
  random?: Random,
): Promise<T> {
  const temporary = random === undefined ? `${path}.tmp` : `${path}.part-${hex(random.bytes(6))}.tmp`
  await files.remove(`${path}.tmp`)
  if (random !== undefined) await removePartialFiles(files, path)
  const file = await files.open(temporary, { create: true })
  let isWritten = false
  try {
    let at = 0
    for await (const piece of pieces) {
      await file.write(at, piece)
      at += piece.length
    }
    await file.sync()
    await file.close()
    isWritten = true
    const result = await approve(temporary)
    await files.rename(temporary, path)
    await files.syncDirectory(dirname(path))
    return result
  } catch (error) {
    await file.close().catch(() => undefined)
    await files.remove(temporary)
    if (!isNitroError(error, 'NotFound') || !isWritten) throw error
    const message = `${path} was not written, because its temporary file was removed; has another save to it begun?`
    throw new NitroError('DiskFailed', message, { cause: error, details: error.details })
  }
}

/** The file of a writer that was killed cannot be told from that of a slow one, and must not fill the disk. */
async function removePartialFiles(files: Files, path: string): Promise<void> {
  const own = basename(path)
  for (const name of await files.list(dirname(path))) {
    const ending = name.slice(own.length)
    if (name.startsWith(own) && /^\.part-[\da-f]{12}\.tmp$/.test(ending)) await files.remove(path + ending)
  }
}

/** A chunk as it stands in a file. */
export function framed(chunk: Uint8Array): Uint8Array {
  const writer = new ByteWriter(chunk.length + 4)
  writer.u32(chunk.length)
  writer.raw(chunk)
  return writer.view()
}

/**
 * The chunks of a plain snapshot file, which is read `readBytes` at a time. The chunks are not yet verified: pass them to a
 * {@link SnapshotReceiver}. Throws `NotFound`, `SnapshotInvalid`.
 */
export function readSnapshotFile(files: Files, path: string, readBytes = 1 << 20): AsyncIterable<Uint8Array> {
  return chunksIn(piecesOf(files, path, readBytes))
}

/** The bytes of a file, `readBytes` at a time. */
export async function* piecesOf(files: Files, path: string, readBytes: number): AsyncIterable<Uint8Array> {
  const file = await files.open(path, { readOnly: true })
  try {
    const size = await file.size()
    for (let offset = 0; offset < size;) {
      const piece = await file.read(offset, readBytes)
      if (piece.length === 0) return
      offset += piece.length
      yield piece
    }
  } finally {
    await file.close()
  }
}

/** Splits the bytes of a plain file into chunks. Throws `SnapshotInvalid`. */
export async function* chunksIn(pieces: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  let rest: Uint8Array = new Uint8Array(0)
  let size = 0
  let isPiped: boolean | undefined
  for await (const piece of pieces) {
    size += piece.length
    rest = concatBytes([rest, piece])
    while (rest.length >= 4 && !mayBeTrailer(rest)) {
      isPiped ??= chunkLengthAt(rest) !== undefined
      const start = isPiped ? 0 : 4
      const length = isPiped ? (chunkLengthAt(rest) ?? Infinity) : new ByteReader(rest).u32()
      if ((length === Infinity ? rest.length : length) > chunkBytesMax) throw invalid('a chunk is too long')
      if (rest.length < start + length) break
      yield rest.subarray(start, start + length)
      rest = rest.subarray(start + length)
    }
  }
  // The cluster secret has no length of its own, and reaches to the end of the file.
  if (isPiped === true && isEncrypted(rest)) {
    yield rest
    return
  }
  const hasTrailer = mayBeTrailer(rest) && size % sectorBytes === trailerHashBytes
  if (rest.length > 0 && !hasTrailer) throw invalid('the file is cut')
}

/** Whether bytes may be the ending that files saved by clients of etcd have. */
function mayBeTrailer(rest: Uint8Array): boolean {
  return rest.length >= 4 && rest.length < 2 * sectorBytes + trailerHashBytes && new ByteReader(rest).u32() === 0
}

/** Reads a whole plain snapshot file and checks everything. Throws `NotFound`, `SnapshotInvalid`, `UnsupportedFormat`. */
export async function verifySnapshotFile(
  files: Files,
  path: string,
  crypto: Crypto = nodeCrypto,
  visit?: RecordVisitor,
): Promise<SnapshotFileInfo> {
  const check = new SnapshotCheck(crypto, visit)
  for await (const chunk of readSnapshotFile(files, path)) await check.accept(chunk)
  return check.finish()
}
