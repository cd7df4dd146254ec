/**
 * The format of a file of changes. It is made of the chunks of a snapshot, and encrypted as a backup is.
 *
 *   head:     u8 format, and a {@link ChangesHead} as JSON
 *   records:  for each batch, and each change in it: u32 key length, key, u32 value length + 1 (0 deletes), value
 *   trailer:  the SHA-256 of all head and record payloads, which is the hash of the file
 */
import { ByteReader, ByteWriter, NitroError, concatBytes, equalBytes, hex, text, utf8 } from '../../../base/index.ts'
import type { Crypto, KvChange } from '../../../base/index.ts'
import type { Origin } from '../../replica/index.ts'
import { changesFormat, decodeChunk, encodeChunk, payloadBytesMax } from '../../disk/index.ts'

/** A state that can be restored. */
export interface Point {
  readonly index: number
  readonly term: number
  readonly revision: number
  /** The wall time in the last log entry. */
  readonly timeMs: number
}

/** What every file of a chain says about it. */
export interface ChainInfo {
  readonly chain: string
  readonly environment: string
  readonly clusterId: string
  readonly member: string
  /** Undefined if the cluster was not restored, or the member does not know yet. */
  readonly origin: Origin | undefined
  readonly base: Point
}

export interface ChangesHead extends ChainInfo {
  /** File 0 has no batches. It is shipped before the base, so that no base arrives without its description. */
  readonly number: number
  /** The hash of the file before; empty in file 0. */
  readonly previous: string
  readonly batches: readonly { readonly point: Point; readonly bytes: number }[]
}

/** The state after the last batch of a file. */
export function endOf({ batches, base }: ChangesHead): Point {
  return batches.at(-1)?.point ?? base
}

/** Copies the changes. */
export function encodeBatch(changes: readonly KvChange[]): Uint8Array {
  const writer = new ByteWriter(changes.reduce((sum, { key, value }) => sum + 8 + key.length + (value?.length ?? 0), 0))
  for (const { key, value } of changes) {
    writer.u32(key.length)
    writer.raw(key)
    writer.u32(value === undefined ? 0 : value.length + 1)
    if (value !== undefined) writer.raw(value)
  }
  return writer.view()
}

/** The changes of encoded batches, as views. */
export function* changesIn(batches: Uint8Array): Iterable<KvChange> {
  const reader = new ByteReader(batches)
  while (reader.remaining > 0) {
    const key = reader.raw(reader.u32())
    const length = reader.u32()
    yield { key, value: length === 0 ? undefined : reader.raw(length - 1) }
  }
}

export function* encodeChanges(
  crypto: Crypto,
  head: ChangesHead,
  batches: readonly Uint8Array[],
): Iterable<Uint8Array> {
  const sha = crypto.createSha256()
  let number = 0
  for (const [at, part] of [
    concatBytes([Uint8Array.of(changesFormat), utf8(JSON.stringify(head))]),
    ...batches,
  ].entries()) {
    for (let start = 0; start < part.length; start += payloadBytesMax) {
      const payload = part.subarray(start, start + payloadBytesMax)
      sha.update(payload)
      yield encodeChunk(crypto, at === 0 ? 'head' : 'records', number++, payload)
    }
  }
  yield encodeChunk(crypto, 'trailer', number, sha.digest())
}

/** Verifies a whole file. `visit` gets the pieces of its batches before that is done. Throws `SnapshotInvalid`, `UnsupportedFormat`. */
export async function decodeChanges(
  crypto: Crypto,
  chunks: AsyncIterable<Uint8Array>,
  visit?: (piece: Uint8Array) => void,
): Promise<{ readonly head: ChangesHead; readonly hash: string }> {
  const sha = crypto.createSha256()
  const headParts: Uint8Array[] = []
  let hash: Uint8Array | undefined
  for await (const chunk of chunks) {
    if (hash !== undefined) throw new NitroError('SnapshotInvalid', 'there is more after its end')
    const { kind, payload } = decodeChunk(crypto, chunk)
    if (kind === 'trailer') hash = payload
    else sha.update(payload)
    if (kind === 'head') headParts.push(payload)
    if (kind === 'records') visit?.(payload)
  }
  if (hash === undefined || !equalBytes(hash, sha.digest()))
    throw new NitroError('SnapshotInvalid', 'it is cut or altered')
  const head = concatBytes(headParts)
  if (head[0] !== changesFormat) throw new NitroError('UnsupportedFormat', `it has format ${head[0]}`)
  return { head: JSON.parse(text(head.subarray(1))) as ChangesHead, hash: hex(hash) }
}
