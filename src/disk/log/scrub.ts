/**
 * Reads the segments of an open log from the disk and verifies their records, which otherwise only the next start
 * would do. A segment may be removed and recycled meanwhile, so a fault counts only while its segment is still needed.
 */
import { isNitroError, readFromDisk } from '../../../base/index.ts'
import type { Crypto, Files } from '../../../base/index.ts'
import { dataView, sectorBytes } from './bytes.ts'
import { damaged } from './damage.ts'
import { bodyIsIntact, decodeHeader, recordSize } from './record.ts'
import { decodeSegmentHeader, segmentName } from './segment.ts'

export interface ScrubbedLog {
  readonly files: Files
  readonly crypto: Crypto
  readonly directory: string
  readonly incarnation: Uint8Array
  /** The segments at the start of the scrub, oldest first. */
  readonly sequences: readonly number[]
  /** The number of the last record that was synced by then. */
  readonly lastNumber: number
  readonly isNeeded: (sequence: number) => boolean
}

/** Yields the number of bytes verified. Throws `LogDamaged`. */
export async function* scrubSegments(log: ScrubbedLog): AsyncGenerator<number, void> {
  let { lastNumber } = log
  // Each header says where the segment before it ends.
  for (const sequence of log.sequences.toReversed()) {
    const outcome = yield* scrubSegment(log, sequence, lastNumber)
    if (!log.isNeeded(sequence)) return
    if (typeof outcome === 'string') throw damaged(outcome, `${log.directory}/${segmentName(sequence)}`)
    lastNumber = outcome
  }
}

/** Returns the number of the last record before the segment, or what is wrong. */
async function* scrubSegment(
  { files, crypto, directory, incarnation }: ScrubbedLog,
  sequence: number,
  lastNumber: number,
): AsyncGenerator<number, number | string> {
  const bytes = await readFromDisk(files, `${directory}/${segmentName(sequence)}`).catch((error: unknown) => {
    if (isNitroError(error, 'DataCorrupt')) return error.message
    throw error
  })
  if (bytes === undefined || typeof bytes === 'string') return bytes ?? 'the segment is missing'
  const segment = decodeSegmentHeader(crypto, incarnation, bytes)
  if (typeof segment === 'string') return segment
  if (segment.sequence !== sequence) return 'the segment is in the place of another'
  if (segment.capacity !== bytes.length) return `the segment has ${bytes.length} of ${segment.capacity} bytes`
  const view = dataView(bytes)
  let { chain } = segment
  for (let number = segment.number + 1, at = sectorBytes; number <= lastNumber; number++) {
    const header = decodeHeader(crypto, bytes, view, at)
    if (header?.number !== number || header.previous !== chain || !bodyIsIntact(crypto, bytes, view, at, header))
      return `the record at ${at} is not what was written`
    chain = header.checksum
    at += recordSize(header.length)
    yield recordSize(header.length)
  }
  return segment.number
}
