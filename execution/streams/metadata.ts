/**
 * The streams section of the state machine's metadata record, and its codec. It is absent until the first stream is
 * created.
 */
import type { ByteReader, ByteWriter, Hash128 } from '../../base/index.ts'

/** The replicated metadata of streams, identical on every node. */
export interface StreamsMetadata {
  /** How many streams were ever made, how many appends there were, and how many blocks. */
  readonly made: number
  readonly appends: number
  readonly nextBlock: number
  /** Counts head and group records. A head includes the hash of its stream's tail. */
  readonly recordCount: number
  readonly recordSum: Hash128
  readonly blockCount: number
  readonly blockSum: Hash128
}

export function writeStreamsMetadata(writer: ByteWriter, metadata: StreamsMetadata): void {
  const { made, appends, nextBlock, recordCount, blockCount, recordSum, blockSum } = metadata
  for (const number of [made, appends, nextBlock, recordCount, blockCount]) writer.u64(number)
  for (const lane of [...recordSum, ...blockSum]) writer.u32(lane)
}

export function readStreamsMetadata(reader: ByteReader): StreamsMetadata {
  const readHash = (): Hash128 => Uint32Array.of(reader.u32(), reader.u32(), reader.u32(), reader.u32())
  return {
    made: reader.u64(),
    appends: reader.u64(),
    nextBlock: reader.u64(),
    recordCount: reader.u64(),
    blockCount: reader.u64(),
    recordSum: readHash(),
    blockSum: readHash(),
  }
}
