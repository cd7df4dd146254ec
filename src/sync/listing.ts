/** Reads the resources that have holders or waiters, page by page. */
import { equalBytes } from '../../base/index.ts'
import { decodeSyncListResult, encodeSyncListArgs } from '../../execution/codec.ts'
import type { SyncListItem, SyncListRequest } from '../../execution/codec.ts'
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
