/** Reads a state database for the machine. */
import type { KvView } from '../../../base/index.ts'
import type { BlockReader, Machine } from '../../../execution/index.ts'
import { blockKey, metadataKey } from '../../../execution/index.ts'
import type { StateDirectory } from '../../disk/index.ts'
import type { LoadProgress } from './load-progress.ts'

/**
 * Lets the state machine read its blocks from the state database. `kv` is called for each read, because a snapshot can
 * replace the database.
 */
export function blockReader(kv: () => StateDirectory['kv']): BlockReader {
  return (id, offset, length = 0) =>
    offset === undefined ? kv().getSync(blockKey(id)) : kv().getPartSync(blockKey(id), offset, length)
}

/** The metadata is loaded first, so that records which it marks as obsolete take no memory. */
const metadataRange = { gte: metadataKey, lt: Uint8Array.of(...metadataKey, 0) }

/** Loads and verifies all records of a database. Throws `StateDamaged`. */
export async function loadMachine(machine: Machine, database: KvView, progress?: LoadProgress): Promise<void> {
  for (const range of [metadataRange, undefined]) {
    for await (const page of database.pages(range)) {
      for (const [key, value] of page) machine.load(key, value)
      progress?.loaded(page)
    }
  }
  progress?.log('indexing and verifying the state')
  machine.finishLoad()
  progress?.log('the state is loaded')
}
