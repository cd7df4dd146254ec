/** Reads an app's settings for display, with secrets redacted. */
import type { RequestOptions, Store } from '../../../api/index.ts'
import { childOf, treeOf } from '../config/merge.ts'
import { serviceName } from '../definition/names.ts'
import { isBelow, pathOf } from './leaves.ts'
import { decodeState, settingsPrefix } from './record.ts'

/** The settings to read. Without a path, all of them. */
interface SettingsLocation {
  readonly namespace: string
  readonly service: string
  readonly path: string | undefined
}

/**
 * Returns the value at a path, with `(secret)` in place of each secret. `isSecret` is true if the path is at or inside
 * a secret.
 */
export async function withoutSecrets(
  store: Store,
  { namespace, service, path: typed }: SettingsLocation,
  options?: RequestOptions,
): Promise<{ readonly value: unknown; readonly isSecret: boolean }> {
  const path = typed === undefined ? [] : pathOf(typed)
  const entry = await store.get(`${settingsPrefix(namespace, serviceName(service))}now`, options)
  const leaves = entry === undefined ? [] : [...decodeState(entry.value).leaves.values()]
  const tree = treeOf(leaves.map((leaf) => [leaf.path, 'value' in leaf.content ? leaf.content.value : '(secret)']))
  return {
    value: entry === undefined ? undefined : path.reduce<unknown>(childOf, tree),
    isSecret: leaves.some((leaf) => 'sealed' in leaf.content && isBelow(path, leaf.path)),
  }
}
