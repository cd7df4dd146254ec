/** Compares values by their content, such as a value with what was read back from its JSON. */
import type { ValuePath } from '../../../base/index.ts'

type Fields = Record<string, unknown>

/** The first part of a value that has changed. */
export interface Difference {
  readonly path: ValuePath
  readonly written: unknown
}

/** A field that is undefined equals a missing one, and -0 equals 0. */
export function difference(written: unknown, read: unknown): Difference | undefined {
  if (written === read || Object.is(written, read)) return undefined
  // JSON holds no functions, so the schema has made both.
  if (typeof written === 'function' && typeof read === 'function') return undefined
  if (!isObject(written) || !isObject(read) || classOf(written) !== classOf(read)) return { path: [], written }
  const ours = contentOf(written)
  const theirs = contentOf(read)
  if (Array.isArray(ours) && ours.length !== theirs['length']) return { path: [], written }
  for (const name of new Set([...namesToCompare(ours, theirs), ...namesToCompare(theirs, ours)])) {
    const found = difference(ownField(ours, name), ownField(theirs, name))
    if (found !== undefined) return { ...found, path: [Array.isArray(ours) ? Number(name) : name, ...found.path] }
  }
  return undefined
}

export function isSame(one: unknown, other: unknown): boolean {
  return difference(one, other) === undefined
}

/** Leaves out identical fields early, because a set of all indexes of a long array takes seconds to build. */
export function namesToCompare(fields: Fields, others: Fields): string[] {
  if (!Array.isArray(fields)) return Object.keys(fields).filter((name) => fields[name] !== ownField(others, name))
  const names: string[] = []
  let items = 0
  fields.forEach((item, at) => {
    items++
    if (item !== others[at]) names.push(String(at))
  })
  // An array may have named fields too, as the result of a match does.
  return Object.values(fields).length === items ? names : Object.keys(fields)
}

/** Classes are told apart by name, because Jest runs tests in another realm, which has its own `Object` and `Date`. */
export function classOf(value: object): string {
  return (Object.getPrototypeOf(value) as object | null)?.constructor?.name ?? 'Object'
}

/** Whether the value is a plain object or an array. */
export function isPlain(value: unknown): value is Fields {
  return Array.isArray(value) || (isObject(value) && classOf(value) === 'Object')
}

export function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null
}

/** Maps, sets, dates and URLs do not keep their content in fields. */
function contentOf(value: object): Fields {
  if (isPlain(value)) return value
  if (Symbol.iterator in value) return { items: [...(value as Iterable<unknown>)] }
  return { ...value, toJSON: (value as { toJSON?: () => unknown }).toJSON?.() }
}

export function ownField(fields: Fields, name: string): unknown {
  return Object.hasOwn(fields, name) ? fields[name] : undefined
}
