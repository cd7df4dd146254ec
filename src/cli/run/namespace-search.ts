/** Searches all namespaces for a service, so that the CLI can give a hint to a user who forgot `--namespace`. */
import { isNitroError } from '../../../base/index.ts'
import type { Client } from '../../client/index.ts'
import { defaultNamespace, namespacesPrefix, wantedKey, wantedPrefix } from '../../platform/runner/codec.ts'

interface SearchScope {
  readonly client: Client
  readonly timeoutMs: number
}

/**
 * Returns the namespaces in which the service `name` is deployed, or any service if `name` is omitted. Namespaces that
 * the user may not read are skipped.
 */
export async function namespacesWith({ client: { store }, timeoutMs }: SearchScope, name?: string): Promise<string[]> {
  const options = { consistency: 'committed', timeoutMs } as const
  const unlessRefused = (error: unknown): undefined => {
    if (!isNitroError(error)) throw error
  }
  const listed = await store.range({ prefix: namespacesPrefix, keysOnly: true, ...options }).catch(unlessRefused)
  const added = listed?.entries.map((entry) => entry.keyText().slice(namespacesPrefix.length)) ?? []
  const all = [...new Set([defaultNamespace, ...added])]
  const has = async (one: string): Promise<boolean> =>
    name === undefined
      ? (await store.range({ prefix: wantedPrefix(one), countOnly: true, ...options })).count > 0
      : (await store.get(wantedKey({ namespace: one, name }), options)) !== undefined
  const found = await Promise.all(all.map((one) => has(one).catch(unlessRefused)))
  return all.filter((_one, at) => found[at] === true)
}
