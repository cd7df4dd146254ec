/** Lists the namespaces that a dashboard user can select. */
import { text } from '../../../../base/index.ts'
import { ownNamespace } from '../../runner/codec.ts'
import type { Rights } from './rights.ts'

/**
 * Root gets `home`, `default` and the cluster's namespaces, `added`. Other users get the namespaces that their
 * permissions name, or else `home`.
 */
export function namespacesFor({ isRoot, permissions }: Rights, home: string, added: Iterable<string>): string[] {
  const named = permissions.flatMap(({ key }) => /^\0n([a-z][a-z\d-]*)\//.exec(text(key))?.[1] ?? [])
  const all = new Set(isRoot ? [home, 'default', ...added] : named)
  all.delete(ownNamespace)
  if (all.size === 0) return [home]
  return [...all].sort((one, other) => Number(other === home) - Number(one === home) || (one < other ? -1 : 1))
}
