/** Lists the namespaces that a dashboard user can select. */
import { text } from '../../../../base/index.ts'
import { ownNamespace } from '../../runner/codec.ts'
import { allowedSpans, productPrefix } from './keys.ts'
import type { Rights } from '../session/rights.ts'

/**
 * Returns the namespaces that the user's permissions name, and those of `home`, `default` and `known` in which the user
 * may read something. Without any, it returns `home`.
 */
export function namespacesFor(rights: Rights, home: string, known: Iterable<string>): string[] {
  const permissions = rights.isRoot ? [] : rights.permissions
  const named = permissions.flatMap(({ key }) => /^\0n([a-z][a-z\d-]*)\//.exec(text(key))?.[1] ?? [])
  const isReadable = (one: string): boolean => allowedSpans(rights, 'read', `${productPrefix}${one}/`).length > 0
  const all = new Set([...named, ...[home, 'default', ...known].filter(isReadable)])
  all.delete(ownNamespace)
  if (all.size === 0) return [home]
  return [...all].sort((one, other) => Number(other === home) - Number(one === home) || (one < other ? -1 : 1))
}
