/** What only readers of events need, and a web page loads only when it uses streams. The format is in `stream-event-codec.ts`. */
import { checksum32 } from '../../base/index.ts'
import type { ByteReader } from '../../base/index.ts'
import { eventBits, readEventBits } from './stream-event-codec.ts'
import type { StreamRecord } from './stream-event-codec.ts'

/** Reads an event; its bytes are views. Throws `MalformedFrame`. */
export function readStreamRecord(reader: ByteReader): StreamRecord {
  const bits = readEventBits(reader)
  return {
    key: (bits & eventBits.key) === 0 ? undefined : reader.blob(),
    id: (bits & eventBits.id) === 0 ? undefined : reader.blob(),
    burial:
      (bits & eventBits.buried) === 0
        ? undefined
        : { sequence: reader.uint(), attempts: reader.uint(), reason: reader.blob() },
    value: reader.blob(),
  }
}

/** The partition of an event: that of its key, which never changes; events without a key are spread. */
export function partitionOf(key: Uint8Array | undefined, sequence: number, partitions: number): number {
  return key === undefined ? sequence % partitions : checksum32(key) % partitions
}
