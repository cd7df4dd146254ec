/**
 * Represents an app's settings as a flat map of leaves (a path and a value), and computes the undo record of a change.
 * No leaf's path is a prefix of another's.
 */
import {
  NitroError,
  RefusedValue,
  decodeValue,
  encodeDefined,
  equalBytes,
  equalValues,
} from '../../../../base/index.ts'
import type { Value } from '../../../../base/index.ts'
import { depthMax } from '../../../messages/codec.ts'
import { isBranch } from '../config/merge.ts'

export type Path = readonly string[]

export interface Leaf {
  readonly path: Path
  /** The plain value, or the ciphertext of a secret. */
  readonly content: { readonly value: Value } | { readonly sealed: Uint8Array }
}

/** Keyed by {@link nameOf} of each path. */
export type Leaves = ReadonlyMap<string, Leaf>

/** Returns the map key of a path. */
export function nameOf(path: Path): string {
  return JSON.stringify(path)
}

/** Parses a path such as `db.url`. Throws `InvalidArgument`. */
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
    return decodeValue(encodeDefined(value as Value))
  } catch (thrown) {
    throw RefusedValue.at(thrown, ...path)
  }
}

/** Returns the leaves with the subtree at `path` replaced. Throws `InvalidArgument` for a write inside a secret. */
export function replaced(leaves: Leaves, path: Path, by: readonly Leaf[]): Leaves {
  const next = new Map<string, Leaf>()
  for (const [name, leaf] of leaves) {
    if (isBelow(leaf.path, path)) continue
    if (isBelow(path, leaf.path)) {
      if ('sealed' in leaf.content) {
        const whole = leaf.path.join('.')
        throw new NitroError('InvalidArgument', `${whole} is one secret, so it can only be set or deleted as a whole`)
      }
      // A leaf above the path is replaced by the new object.
      if (by.length > 0) continue
    }
    next.set(name, leaf)
  }
  for (const leaf of by) next.set(nameOf(leaf.path), leaf)
  return next
}

/** Throws `InvalidArgument` if one of the plain leaves would take the place of a secret, or of a part of one. */
export function checkNoSecretReplaced(leaves: Leaves, plain: readonly Leaf[]): void {
  for (const { path, content } of leaves.values()) {
    if ('value' in content || !plain.some((leaf) => isBelow(leaf.path, path))) continue
    const advice = 'set it with secret: true (--secret), or delete it first if it is no secret any more'
    throw new NitroError('InvalidArgument', `${path.join('.')} is a secret, and would be stored unencrypted; ${advice}`)
  }
}

/** Whether `path` equals `above` or is below it. */
export function isBelow(path: Path, above: Path): boolean {
  return above.every((name, at) => path[at] === name)
}

/** The data needed to revert one change. */
export interface Undo {
  /** The paths of the leaves that the change wrote. */
  readonly added: readonly Path[]
  /** The leaves that the change deleted or overwrote, with their old content. */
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
