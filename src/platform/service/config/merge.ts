/** Builds, merges and traverses the trees of values that make up a configuration. */
import { isPlainObject } from '../../../../base/index.ts'
import { depthMax } from '../../../messages/codec.ts'
import { LooseText } from './source.ts'
import type { ServiceLink } from './source.ts'

export type Branch = Readonly<Record<string, unknown>>

/** Whether a value has fields that can be merged. Lists, dates and others are replaced as a whole. */
export function isBranch(value: unknown): value is Branch {
  return typeof value === 'object' && value !== null && isPlainObject(value)
}

/** The field of a tree; undefined if it has none of this name. */
export function childOf(tree: unknown, name: PropertyKey): unknown {
  return typeof tree === 'object' && tree !== null && Object.hasOwn(tree, name)
    ? (tree as Record<PropertyKey, unknown>)[name]
    : undefined
}

export function valueAt(tree: unknown, path: readonly PropertyKey[]): unknown {
  return path.reduce(childOf, tree)
}

/** Merges objects field by field. For other values `above` wins, unless it is undefined. */
export function deepMerge(below: unknown, above: unknown): unknown {
  if (!isBranch(above)) return above === undefined ? below : above
  const merged: Record<string, unknown> = isBranch(below) ? { ...below } : {}
  for (const [name, value] of Object.entries(above)) {
    // Assigning this name would change the object's prototype.
    if (name !== '__proto__') merged[name] = deepMerge(childOf(merged, name), value)
  }
  return merged
}

/**
 * Builds a tree from paths and values. If one path is a prefix of another, the longer one wins. Paths beyond the
 * nesting limit of messages are skipped.
 */
export function treeOf(values: Iterable<readonly [path: readonly string[], value: unknown]>): Branch {
  const tree: Record<string, unknown> = {}
  for (const [path, value] of [...values].sort(([a], [b]) => a.length - b.length)) {
    if (path.length > depthMax || path.includes('__proto__')) continue
    let branch = tree
    for (const name of path.slice(0, -1)) {
      const next = childOf(branch, name)
      const child = isBranch(next) ? next : {}
      if (child !== next) branch[name] = child
      branch = child
    }
    const last = path.at(-1)
    if (last !== undefined) branch[last] = value
  }
  return tree
}

/** Returns a copy of the tree with each `LooseText` replaced by the result of `read`. */
export function withTexts(tree: unknown, read: (text: LooseText) => unknown): unknown {
  if (tree instanceof LooseText) return read(tree)
  if (!isBranch(tree)) return tree
  return Object.fromEntries(Object.entries(tree).map(([name, value]) => [name, withTexts(value, read)]))
}

/** Returns the tree as it would be without a link. That is undefined if the tree has nothing else. */
export function withoutLink(tree: unknown, link: ServiceLink): unknown {
  if (tree === link) return link.replaced
  if (!isBranch(tree) || !textsIn(tree).includes(link)) return tree
  const fields = Object.entries(tree)
    .map(([name, value]) => [name, withoutLink(value, link)] as const)
    .filter(([, value]) => value !== undefined)
  return fields.length === 0 ? undefined : Object.fromEntries(fields)
}

/** The texts in a tree, at a path and below it. */
export function textsAt(tree: unknown, path: readonly PropertyKey[]): readonly LooseText[] {
  let at = tree
  for (const name of path) {
    if (at instanceof LooseText) break
    at = childOf(at, name)
  }
  return textsIn(at)
}

function textsIn(tree: unknown): readonly LooseText[] {
  if (tree instanceof LooseText) return [tree]
  return isBranch(tree) ? Object.values(tree).flatMap(textsIn) : []
}
