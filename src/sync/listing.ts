/** Reads the resources that have holders, waiters or a stored value, page by page. */
import { equalBytes } from '../../base/index.ts'
import {
  decodeRangeResult,
  decodeSyncCellKey,
  decodeSyncListResult,
  encodeRangeArgs,
  encodeSyncListArgs,
  syncCellRange,
} from '../../execution/codec.ts'
import type { SyncListItem, SyncListRequest, SyncResource } from '../../execution/codec.ts'
import type { Engine, ReadOptions, SyncListOptions } from '../api/index.ts'
import { nameBytes, namespaceBytes } from './names.ts'

/** How many resources of a list are requested at once. */
export const pageSize = 500

export type NameFilter = Pick<SyncListRequest, 'namespace' | 'prefix'>

/** Throws `InvalidArgument`, `KeyTooLarge`. */
export function filterOf({ namespace, prefix }: SyncListOptions): NameFilter {
  return {
    namespace: namespace === undefined ? undefined : namespaceBytes(namespace),
    prefix: prefix === undefined || prefix.length === 0 ? undefined : nameBytes(prefix, 'the prefix'),
  }
}

export function hasPrefix(name: Uint8Array, { prefix }: NameFilter): boolean {
  return prefix === undefined || equalBytes(name.subarray(0, prefix.length), prefix)
}

/** `revision` is that of the first page. */
export async function readResources(
  engine: Engine,
  request: SyncListRequest,
  options: ReadOptions,
): Promise<{ readonly revision: number; readonly resources: readonly SyncListItem[] }> {
  const resources: SyncListItem[] = []
  for (let revision: number | undefined; ;) {
    const args = encodeSyncListArgs({ ...request, limit: pageSize, after: resources.at(-1) })
    const page = decodeSyncListResult(new Uint8Array(await engine.query('sync', 'list', args, options)))
    revision ??= page.revision
    resources.push(...page.resources)
    if (!page.more || page.resources.length === 0) return { revision, resources }
  }
}

/** Yields all cells of one kind. `range` answers the query `kv.range`. */
export async function* storedCells(
  range: (args: Uint8Array) => Promise<Uint8Array>,
  kind: number,
  limit = pageSize,
): AsyncGenerator<{ readonly resource: SyncResource; readonly value: Uint8Array }> {
  const all = syncCellRange(kind)
  for (let { start } = all; ;) {
    const { records, more } = decodeRangeResult(new Uint8Array(await range(encodeRangeArgs({ ...all, start, limit }))))
    for (const { key, value } of records) yield { resource: decodeSyncCellKey(key), value }
    const last = records.at(-1)
    if (!more || last === undefined) return
    start = Uint8Array.of(...last.key, 0)
  }
}
