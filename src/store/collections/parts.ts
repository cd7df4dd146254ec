/** Finds and replaces the parts of a value by their paths. Only plain objects and arrays have parts. */
import { type ValuePath, copyData } from '../../../base/index.ts'
import { difference, isPlain, namesToCompare, ownField } from './difference.ts'

/** A part of a value. Undefined stands for a field that is absent. */
export interface Part {
  readonly path: ValuePath
  readonly value: unknown
}

/** A part of the second of two compared values. `before` is the part at the same path in the first. */
export interface ChangedPart extends Part {
  readonly before: unknown
}

/** The smallest parts in which two values differ. An array whose length has changed is one part. */
export function changedParts(before: unknown, value: unknown, path: ValuePath = []): ChangedPart[] {
  if (before === value) return []
  const lengthOf = (part: unknown): number => (Array.isArray(part) ? part.length : -1)
  if (!isPlain(before) || !isPlain(value) || lengthOf(before) !== lengthOf(value))
    return difference(before, value) === undefined ? [] : [{ path, before, value }]
  return [...new Set([...namesToCompare(before, value), ...namesToCompare(value, before)])].flatMap((name) =>
    changedParts(ownField(before, name), ownField(value, name), [...path, stepTo(value, name)]),
  )
}

/** The fields that `before` has and `value` lacks. */
export function removedParts(before: unknown, value: unknown): ChangedPart[] {
  return changedParts(before, value).filter((part) => part.value === undefined)
}

/** The value itself, and its parts at every depth. */
export function allParts(value: unknown, path: ValuePath = []): Part[] {
  const inner = isPlain(value) ? Object.entries(value) : []
  return [{ path, value }, ...inner.flatMap(([name, part]) => allParts(part, [...path, stepTo(value, name)]))]
}

export function partAt(value: unknown, path: ValuePath): unknown {
  return path.reduce<unknown>((part, step) => (isPlain(part) ? ownField(part, String(step)) : undefined), value)
}

/** A copy of `value` with these parts. A part is left out if the value has no object or array to hold it. */
export function withParts(value: unknown, parts: readonly Part[]): unknown {
  if (parts.length === 0) return value
  const holder = { root: copyData(value) }
  for (const part of parts) {
    const parent = partAt(holder, ['root', ...part.path].slice(0, -1))
    const name = part.path.at(-1) ?? 'root'
    if (!isPlain(parent)) continue
    if (part.value === undefined) delete parent[name]
    // An assignment to a field named __proto__ would set the prototype.
    else
      Object.defineProperty(parent, name, { value: part.value, configurable: true, enumerable: true, writable: true })
  }
  return holder.root
}

function stepTo(parent: unknown, name: string): string | number {
  return Array.isArray(parent) ? Number(name) : name
}
