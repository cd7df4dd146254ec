import type { BlockReader } from '../../../execution/index.ts'
import { blockKey } from '../../../execution/index.ts'
import type { StateDirectory } from '../../storage/index.ts'

/**
 * Lets the state machine read its blocks from the state database. `kv` is called for each read, because a snapshot can
 * replace the database.
 */
export function blockReader(kv: () => StateDirectory['kv']): BlockReader {
  return (id, offset, length = 0) =>
    offset === undefined ? kv().getSync(blockKey(id)) : kv().getPartSync(blockKey(id), offset, length)
}
