/** Finds the namespaces that have data. Without authentication an app can use a namespace that nobody has added. */
import type { Client } from '../../../client/web.ts'
import { listQueues } from '../../service/codec.ts'
import { productPrefix, spanOf } from '../data/keys.ts'
import { readListing } from '../data/listing.ts'
import { committed } from '../session/current-user.ts'

const foldersMax = 200

/** Requires root. */
export async function readUsedNamespaces(
  { engine, store, streams }: Pick<Client, 'engine' | 'store' | 'streams'>,
  signal?: AbortSignal,
): Promise<readonly string[]> {
  const request = { prefix: productPrefix, spans: [spanOf(productPrefix)], from: '', rowsMax: foldersMax }
  const names = (await readListing(store, request, signal)).rows.map(({ key }) => key.slice(productPrefix.length))
  for await (const { name } of streams.list({ ...committed, signal })) names.push(name)
  for (const name of await listQueues(engine, '', { ...committed, signal })) names.push(name)
  return [...new Set(names.flatMap((name) => /^[a-z][a-z\d-]*(?=\/)/.exec(name) ?? []))]
}
