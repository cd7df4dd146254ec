/** Finds the namespaces that have data. Without authentication an app can use a namespace that nobody has added. */
import type { Client } from '../../../client/web.ts'
import { listQueues } from '../../service/codec.ts'
import { readFolders } from '../data/folders.ts'
import { productPrefix, spanOf } from '../data/keys.ts'
import { committed } from '../session/current-user.ts'

/** `prefix` is empty for all namespaces, and `shop/` for one. Requires root. */
export async function readUsedNamespaces(
  { engine, store, streams }: Pick<Client, 'engine' | 'store' | 'streams'>,
  prefix: string,
  signal?: AbortSignal,
): Promise<readonly string[]> {
  const folders = await readFolders(store, spanOf(productPrefix + prefix), /^[^/]*\//, signal)
  const names = folders.map((folder) => folder.slice(productPrefix.length))
  for await (const { name } of streams.list({ ...committed, prefix, signal })) names.push(name)
  for (const name of await listQueues(engine, prefix, { ...committed, signal })) names.push(name)
  return [...new Set(names.flatMap((name) => /^[a-z][a-z\d-]*(?=\/)/.exec(name) ?? []))]
}
