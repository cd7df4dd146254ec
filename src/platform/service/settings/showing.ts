/** Settings as they may be shown on a screen. */
import type { RequestOptions, Store } from '../../../api/index.ts'
import { childOf, treeOf } from '../config/merge.ts'
import { serviceName } from '../definition/names.ts'
import { isBelow, pathOf } from './leaves.ts'
import { decodeState, settingsPrefix } from './record.ts'

/** Whose settings are meant, and which of them; all without a path. */
interface Place {
  readonly namespace: string
  readonly service: string
  readonly path: string | undefined
}

/** What is at a path, with `(secret)` in place of each secret. `isSecret`: the path is that of a secret, or leads into one. */
export async function withoutSecrets(
  store: Store,
  { namespace, service, path: typed }: Place,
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
