/**
 * The documents section of the state machine's metadata record, and its codec. It is absent until the first document is
 * created.
 */
import type { ByteReader, ByteWriter, Hash128 } from '../../base/index.ts'
import type { CountMark } from '../keys/revision-window.ts'

/** The replicated metadata of documents, identical on every node. */
export interface DocumentsMetadata {
  /** How many revisions have changed documents. */
  readonly revisions: number
  /** The latest timestamp of any merged change, in ms since 1970. */
  readonly latestMs: number
  readonly compactRevision: number
  readonly marks: readonly CountMark[]
  /** The marks that determine how far back ordinary (strong) keys can be watched. */
  readonly strongMarks: readonly CountMark[]
  readonly count: number
  readonly recordSum: Hash128
  readonly chain: Hash128
}

/** The node-local metadata of documents: the range of stored blocks, and how much history they contain. */
export interface DocumentsLayout {
  readonly oldestBlock: number
  readonly nextBlock: number
  readonly freedRevision: number
  readonly historyCount: number
}

export function writeDocumentsMetadata(writer: ByteWriter, metadata: DocumentsMetadata): void {
  writer.u64(metadata.revisions)
  writer.u64(metadata.latestMs)
  writer.u64(metadata.compactRevision)
  for (const marks of [metadata.marks, metadata.strongMarks]) {
    writer.uint(marks.length)
    for (const { count, revision } of marks) {
      writer.u64(count)
      writer.u64(revision)
    }
  }
  writer.u64(metadata.count)
  for (const hash of [metadata.recordSum, metadata.chain]) for (const lane of hash) writer.u32(lane)
}

export function readDocumentsMetadata(reader: ByteReader): DocumentsMetadata {
  const readHash = (): Hash128 => Uint32Array.of(reader.u32(), reader.u32(), reader.u32(), reader.u32())
  return {
    revisions: reader.u64(),
    latestMs: reader.u64(),
    compactRevision: reader.u64(),
    marks: readMarks(reader),
    strongMarks: readMarks(reader),
    count: reader.u64(),
    recordSum: readHash(),
    chain: readHash(),
  }
}

function readMarks(reader: ByteReader): CountMark[] {
  const marks: CountMark[] = []
  for (let left = reader.uint(); left > 0; left--) marks.push({ count: reader.u64(), revision: reader.u64() })
  return marks
}

export function writeDocumentsLayout(writer: ByteWriter, layout: DocumentsLayout): void {
  const { oldestBlock, nextBlock, freedRevision, historyCount } = layout
  for (const number of [oldestBlock, nextBlock, freedRevision, historyCount]) writer.u64(number)
}

export function readDocumentsLayout(reader: ByteReader): DocumentsLayout {
  const oldestBlock = reader.u64()
  const nextBlock = reader.u64()
  return { oldestBlock, nextBlock, freedRevision: reader.u64(), historyCount: reader.u64() }
}
