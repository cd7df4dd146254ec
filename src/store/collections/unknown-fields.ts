/**
 * Keeps the stored fields that a schema strips, when a value of a collection or a record is read and written back. Their values always
 * come from the store, and never from the caller.
 *
 * An object that is written gets the unknown fields of the object that it was spread from, or else of the one that was stored at its
 * path. An index says nothing about an item of an array, because items move. So an item is also recognized by its content.
 */
import { NitroError, type ValuePath, copyData, withPath } from '../../../base/index.ts'
import { ByContent, addTo } from './by-content.ts'
import { difference, isObject, isPlain } from './difference.ts'
import { removedParts } from './parts.ts'

type Fields = Record<string, unknown>

/** What the schema has stripped from one stored object or array. */
interface Stripped {
  readonly fields: readonly (readonly [string, unknown])[]
  /** For the objects and arrays in it, by name or index. */
  readonly parts: ReadonlyMap<string, Stripped>
  /** Whether this or any part has such fields. */
  readonly hasAny: boolean
  /** The names of the fields that the schema has left. */
  readonly names: readonly string[]
  /** The object or array with the stripped fields, and without them. */
  readonly stored: unknown
  readonly read: unknown
}

/**
 * The key under which an object has its {@link Stripped}. A spread copies it, while JSON and `Object.keys` do not see it. Deep
 * comparisons and zod's records do, so only objects that need it get it.
 */
const tag = Symbol('unknown fields')
type Tagged = Fields & { [tag]?: Stripped | undefined }

export class UnknownFields {
  private readonly root: Stripped
  private readonly origins = new Map<unknown, Stripped | undefined>()
  /** The stored objects whose tags have come back. */
  private readonly returned = new Set<Stripped | undefined>()

  /** Returns undefined if the schema has stripped nothing from `stored` to make `read`. */
  static of(stored: unknown, read: unknown): UnknownFields | undefined {
    const root = strippedFrom(stored, read)
    return root?.hasAny ? new UnknownFields(root) : undefined
  }

  private constructor(root: Stripped) {
    this.root = root
  }

  /** Runs the function of an update, and returns its result without tags, which a schema might refuse. */
  async change<T, R>(read: T, change: (value: T) => R | Promise<R>): Promise<R> {
    const names = new Set([...this.root.parts.values()].flatMap(namesBesideUnknown))
    const next = copyData(await change(tagged(copyData(read), this.root, names, false) as T))
    this.untag(next)
    return next
  }

  /**
   * Adds the unknown fields to `written`, which is what would be stored for the caller's value `next`. Throws `InvalidArgument` if an
   * item that has such fields may have been built anew.
   */
  carry(next: unknown, written: unknown): unknown {
    return this.carryPart(next, written, this.root, [])
  }

  private untag(value: unknown): void {
    if (!isPlain(value) || this.origins.has(value)) return
    this.origins.set(value, (value as Tagged)[tag])
    this.returned.add((value as Tagged)[tag])
    delete (value as Tagged)[tag]
    for (const part of Object.values(value)) this.untag(part)
  }

  private carryPart(next: unknown, written: unknown, atPath: Stripped | undefined, path: ValuePath): unknown {
    if (!isPlain(written)) return written
    const stripped = this.origins.get(next) ?? atPath
    if (Array.isArray(written)) return this.carryItems(Array.isArray(next) ? next : [], written, stripped, path)
    const missing = stripped?.fields.filter(([name]) => !Object.hasOwn(written, name)) ?? []
    const known = Object.entries(written).map(([name, part]) => {
      const given = isObject(next) ? (next as Fields)[name] : undefined
      return [name, this.carryPart(given, part, stripped?.parts.get(name), [...path, name])] as const
    })
    return Object.fromEntries([...known, ...missing])
  }

  private carryItems(next: unknown[], written: unknown[], stripped: Stripped | undefined, path: ValuePath): unknown[] {
    const given = sourcesOf(next, written)
    const stored = stripped?.hasAny ? [...stripped.parts.values()] : []
    const moved = stored.filter((item) => !this.returned.has(item))
    const unchanged = new ByContent(moved, ({ read }) => read)
    const found = given.map((item, at) => this.origins.get(item) ?? unchanged.take(written[at]) ?? unchanged.take(item))
    // A read of a record includes the unknown fields, so the caller's copy of a changed item has them too.
    const withUnknown = unchanged.rest().filter(({ hasAny }) => hasAny)
    const changed = new ByContent(withUnknown, (item) => unknownIn(item.stored, item.read))
    const origins = found.map((origin, at) => origin ?? changed.take(unknownIn(given[at], written[at])))
    const lostAfter = lostByPredecessor(stored, new Set(changed.rest()), new Set(origins))
    let predecessor: Stripped | undefined
    return written.map((item, at) => {
      if (origins[at] === undefined) this.refuseIfRebuilt(item, lostAfter.get(predecessor), [...path, at])
      predecessor = origins[at] ?? predecessor
      return this.carryPart(given[at], item, origins[at], [...path, at])
    })
  }

  /** An item in the place of a lost one may be that one, or another, which must not get its fields. */
  private refuseIfRebuilt(item: unknown, lost: Stripped | undefined, path: ValuePath): void {
    const dropped = lost && difference(item, this.carryPart(undefined, item, lost, path))
    if (dropped === undefined) return
    const field = withPath('a stored field that the schema does not know', [...path, ...dropped.path])
    const advice = 'copy each item of an array with { ...item }, or replace the whole value with a plain put'
    throw new NitroError('InvalidArgument', `the write would drop ${field}; ${advice}`)
  }
}

/** The caller's item for each written one. A schema may sort or filter the items, or change their fields. */
function sourcesOf(next: unknown[], written: unknown[]): unknown[] {
  let byField: Map<string, unknown[]> | undefined
  let common: string[] | undefined
  const search = (item: Fields): unknown => {
    const lists = (byField ??= itemsByField(next))
    // If the schema has converted a field that all items have, none can agree, and to try each would take seconds.
    const isConverted = (name: string): boolean =>
      Object.hasOwn(item, name) && !lists.has(`${name}:${String(item[name])}`)
    common ??= commonNames(next)
    if (common.some(isConverted)) return undefined
    const alike = scalarFields(item).map((field) => lists.get(field) ?? next)
    const [fewest = next] = alike.sort((one, other) => one.length - other.length)
    return fewest.find((other) => isSameItem(other, item))
  }
  const found = written.map((item, at) => (!isPlain(item) || isSameItem(next[at], item) ? next[at] : search(item)))
  const hasSameOrder =
    next.length === written.length && found.every((item, at) => item === undefined || item === next[at])
  return hasSameOrder ? next : found
}

/** The names of the fields that {@link isSameItem} compares in every item. */
function commonNames(items: unknown[]): string[] {
  const objects = items.filter(isPlain)
  return Object.keys(objects[0] ?? {}).filter((name) => objects.every((item) => isCompared(item[name])))
}

function itemsByField(items: unknown[]): Map<string, unknown[]> {
  const lists = new Map<string, unknown[]>()
  for (const item of items.filter(isPlain)) for (const field of scalarFields(item)) addTo(lists, field, item)
  return lists
}

function scalarFields(item: Fields): string[] {
  return Object.entries(item).flatMap(([name, part]) => (isObject(part) ? [] : [`${name}:${String(part)}`]))
}

/** The fields that `whole` has and `known` lacks, by their paths. */
function unknownIn(whole: unknown, known: unknown): Fields {
  return Object.fromEntries(removedParts(whole, known).map(({ path, before }) => [JSON.stringify(path), before]))
}

/** The lost items that have unknown fields, by the last item before them that is still in the array. */
function lostByPredecessor(
  stored: readonly Stripped[],
  lost: ReadonlySet<Stripped>,
  remaining: ReadonlySet<Stripped | undefined>,
): Map<Stripped | undefined, Stripped> {
  const found = new Map<Stripped | undefined, Stripped>()
  let predecessor: Stripped | undefined
  for (const item of stored) {
    if (remaining.has(item)) predecessor = item
    else if (lost.has(item)) found.set(predecessor, item)
  }
  return found
}

function strippedFrom(stored: unknown, read: unknown): Stripped | undefined {
  if (!isPlain(stored) || !isObject(read)) return undefined
  // The schema has given the value another shape, so its fields cannot be compared.
  if (Array.isArray(stored) ? !Array.isArray(read) || read.length !== stored.length : Symbol.iterator in read)
    return undefined
  const fields: [string, unknown][] = []
  const parts = new Map<string, Stripped>()
  const visit = (value: unknown, name: string | number): void => {
    if (!Object.hasOwn(read, name)) return void fields.push([String(name), value])
    const part = strippedFrom(value, (read as Fields)[name])
    if (part !== undefined) parts.set(String(name), part)
  }
  if (Array.isArray(stored)) stored.forEach(visit)
  else for (const [name, value] of Object.entries(stored)) visit(value, name)
  const hasAny = fields.length > 0 || [...parts.values()].some((part) => part.hasAny)
  return { fields, parts, hasAny, names: Array.isArray(read) ? [] : Object.keys(read), stored, read }
}

/** The known fields of all objects that have unknown ones too. */
function namesBesideUnknown({ fields, names, parts }: Stripped): readonly string[] {
  return [...(fields.length > 0 ? names : []), ...[...parts.values()].flatMap(namesBesideUnknown)]
}

/**
 * Makes a copy, because a schema may freeze its output. An object gets a tag if it has unknown fields, or could be mistaken for one that
 * has: because it has one of its `names`, or because they are items of one array.
 */
function tagged(read: unknown, stripped: Stripped | undefined, names: ReadonlySet<string>, mustTag: boolean): unknown {
  if (stripped === undefined || !isPlain(read)) return read
  const { fields, hasAny, parts } = stripped
  if (Array.isArray(read)) return read.map((item, at) => tagged(item, parts.get(String(at)), names, hasAny))
  const copy = Object.fromEntries(
    Object.entries(read).map(([name, part]) => [name, tagged(part, parts.get(name), names, false)]),
  )
  const needsTag = mustTag || fields.length > 0 || stripped.names.some((name) => names.has(name))
  return needsTag ? Object.assign(copy, { [tag]: stripped }) : copy
}

/** Compares only fields that hold no objects, and as text, because a schema may add defaults and coerce types. */
function isSameItem(given: unknown, written: Fields): boolean {
  const agrees = ([name, part]: [string, unknown]): boolean =>
    !isCompared(part) || !Object.hasOwn(written, name) || String(part) === String(written[name])
  return isPlain(given) && Object.entries(given).every(agrees)
}

function isCompared(part: unknown): boolean {
  return ['string', 'number', 'boolean'].includes(typeof part)
}
