/** Settings as a set of leaves: values by their paths. No leaf stands below another one. */
import { NitroError, RefusedValue, encodeValue, equalBytes, equalValues } from '../../../../base/index.ts'
import type { Value } from '../../../../base/index.ts'
import { depthMax } from '../codecs/refusals.ts'
import { isBranch } from '../config/merge.ts'

export type Path = readonly string[]

export interface Leaf {
  readonly path: Path
  /** What was set, or what was made of a secret. */
  readonly content: { readonly value: Value } | { readonly sealed: Uint8Array }
}

/** By {@link nameOf} their paths. */
export type Leaves = ReadonlyMap<string, Leaf>

/** What a path is called in a map. */
export function nameOf(path: Path): string {
  return JSON.stringify(path)
}

/** The path that people write as `db.url`. Throws `InvalidArgument`. */
export function pathOf(typed: string): Path {
  const path = typeof typed === 'string' ? typed.split('.') : []
  if (path.length > 0 && path.length <= depthMax && path.every((name) => name !== '' && name !== '__proto__'))
    return path
  throw new NitroError('InvalidArgument', `"${typed}" is no path of a setting; write one such as db.url`)
}

/** The leaves of a value: objects are taken apart, so that their fields can be changed alone. Throws `InvalidArgument`, `NotCanonical`. */
export function leavesOf(path: Path, value: unknown): readonly Leaf[] {
  if (path.length > depthMax || path.at(-1) === '__proto__') {
    throw new NitroError('InvalidArgument', `no setting can be at ${path.slice(0, 8).join('.')}`)
  }
  const fields = isBranch(value) ? Object.entries(value).filter(([, field]) => field !== undefined) : []
  if (fields.length === 0) return [{ path, content: { value: isBranch(value) ? {} : checkedValue(path, value) } }]
  return fields.flatMap(([name, field]) => leavesOf([...path, name], field))
}

/** Returns a value that can be stored. Throws `NotCanonical`, with the path from the root of the settings. */
export function checkedValue(path: Path, value: unknown): Value {
  try {
    encodeValue(value as Value)
    return value as Value
  } catch (thrown) {
    throw RefusedValue.at(thrown, ...path)
  }
}

/** The leaves with other ones in place of everything at a path. Throws `InvalidArgument` within a secret. */
export function replaced(leaves: Leaves, path: Path, by: readonly Leaf[]): Leaves {
  const next = new Map<string, Leaf>()
  for (const [name, leaf] of leaves) {
    if (isBelow(leaf.path, path)) continue
    // A value that is no object makes room for one.
    if (by.length > 0 && isBelow(path, leaf.path)) {
      if ('value' in leaf.content) continue
      const whole = leaf.path.join('.')
      throw new NitroError('InvalidArgument', `${whole} is one secret, so it can only be set as a whole`)
    }
    next.set(name, leaf)
  }
  for (const leaf of by) next.set(nameOf(leaf.path), leaf)
  return next
}

/** Whether a path is another one, or goes on behind it. */
export function isBelow(path: Path, above: Path): boolean {
  return above.every((name, at) => path[at] === name)
}

/** What leads from one state back to another one. */
export interface Undo {
  /** Leaves that were not there. */
  readonly added: readonly Path[]
  /** Leaves that were there, as they were. */
  readonly removed: readonly Leaf[]
}

export function undoOf(before: Leaves, after: Leaves): Undo {
  const isIn = (leaves: Leaves, leaf: Leaf): boolean => isSame(leaves.get(nameOf(leaf.path)), leaf)
  return {
    added: [...after.values()].filter((leaf) => !isIn(before, leaf)).map(({ path }) => path),
    removed: [...before.values()].filter((leaf) => !isIn(after, leaf)),
  }
}

export function undone(leaves: Leaves, { added, removed }: Undo): Leaves {
  const before = new Map(leaves)
  for (const path of added) before.delete(nameOf(path))
  for (const leaf of removed) before.set(nameOf(leaf.path), leaf)
  return before
}

function isSame(one: Leaf | undefined, { content }: Leaf): boolean {
  if (one === undefined) return false
  if ('value' in content) return 'value' in one.content && equalValues(one.content.value, content.value)
  return 'sealed' in one.content && equalBytes(one.content.sealed, content.sealed)
}
