/**
 * Estimates how much memory a state takes. Values are on disk, so they take next to none. The estimate follows what this
 * node has freed so far, so it differs between nodes and must decide no answer.
 */
import type { Documents } from '../documents/documents.ts'
import type { State } from '../keys/state.ts'
import type { Leases } from '../leases/leases.ts'
import type { Streams } from '../streams/streams.ts'
import type { Sync } from '../sync/sync.ts'

export interface MeasuredParts {
  readonly state: State
  readonly documents: Documents
  readonly streams: Streams
  readonly leases: Leases
  readonly sync: Sync
}

/** The memory of a state in bytes, by what takes it. */
export interface Footprint {
  readonly keys: number
  readonly documents: number
  readonly streams: number
  readonly leases: number
  /** Deleted keys, and the records of earlier versions. */
  readonly history: number
  readonly orphanedLeases: number
  /** The sum of the above. */
  readonly total: number
  /** The part of the total that is on the JavaScript heap, and how much of that belongs to orphaned leases. */
  readonly onHeap: number
  readonly orphanedOnHeap: number
}

/** The bytes of one item of each kind, with its places in indexes. Scrubbing keeps a checksum of each record of the database. */
const sizes = {
  key: 122,
  record: 96,
  lease: 96,
  leasedKey: 32,
  checksum: 80,
  block: 300,
  lock: 1000,
  tail: 700,
} as const

export function footprintOf({ state, documents, streams, leases, sync }: MeasuredParts): Footprint {
  const { index, keys, historyCount, leaseKeys } = state
  const liveKeyBytes = index.keyBytes + index.size * sizes.key
  // `indexBytes` has one record for each deleted key already.
  const earlierRecords = Math.max(0, historyCount - (keys.count - index.size))
  const ofDocuments = documents.state
  const documentBytes = ofDocuments?.indexBytes ?? 0
  const retiredShare = ofDocuments ? Math.min(1, ofDocuments.historyCount / (ofDocuments.keys.count || 1)) : 0
  const nameBytes = ofDocuments ? ofDocuments.index.keyBytes / (ofDocuments.index.size || 1) : 0
  const orphaned = leases.stored.orphaned.size
  const heap = {
    keys: (state.blocks.next - state.blocks.oldest) * sizes.block + sync.count * sizes.lock,
    documents: documents.tails.size * (sizes.tail + nameBytes) + documents.ledgers.heapBytes,
    streams: streams.heapBytes + streams.blocks.count * sizes.checksum,
    leases: leaseKeys.sharedCount * sizes.leasedKey + (leases.count - orphaned) * sizes.checksum,
    orphanedLeases: orphaned * sizes.checksum,
  }
  const kinds = {
    keys: liveKeyBytes + heap.keys,
    documents: documentBytes * (1 - retiredShare) + heap.documents,
    streams: streams.tailBytes + heap.streams,
    leases: (leases.count - orphaned) * sizes.lease + heap.leases,
    history: state.indexBytes - liveKeyBytes + earlierRecords * sizes.record + documentBytes * retiredShare,
    orphanedLeases: orphaned * sizes.lease + heap.orphanedLeases,
  }
  return { ...kinds, total: sumOf(kinds), onHeap: sumOf(heap), orphanedOnHeap: heap.orphanedLeases }
}

function sumOf(parts: Readonly<Record<string, number>>): number {
  return Object.values(parts).reduce((sum, bytes) => sum + bytes, 0)
}
