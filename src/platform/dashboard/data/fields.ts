/** Flattens a collaborative document into fields for the dashboard, and turns edits of a field into CRDT operations. */
import { NitroError, equalValues, hex, isBytes, parseJsonWithBigints } from '../../../../base/index.ts'
import type { Value } from '../../../../base/index.ts'
import type { DocumentValues } from '../../../api/index.ts'
import { spliceOf } from './diff.ts'

/** `entry` is a plain value in a map. `other` can only be read here. */
export type FieldKind = keyof typeof readers | 'entry' | 'other'

export interface DocField {
  /** The names of the enclosing maps, outermost first. */
  readonly maps: readonly string[]
  readonly name: string
  readonly kind: FieldKind
  readonly value: Value
}

type Container = Omit<DocumentValues, 'epoch' | 'value'>

const readers = {
  text: (at, name) => at.text(name).toString(),
  register: (at, name) => at.register(name).get(),
  counter: (at, name) => at.counter(name).value,
  list: (at, name) => at.list(name).values(),
  movableList: (at, name) => at.movableList(name).values(),
  addWinsSet: (at, name) => at.addWinsSet(name).values(),
  removeWinsSet: (at, name) => at.removeWinsSet(name).values(),
  enableWinsFlag: (at, name) => at.enableWinsFlag(name).value,
  disableWinsFlag: (at, name) => at.disableWinsFlag(name).value,
} satisfies Record<string, (at: Container, name: string) => Value | undefined>

/** JSON, in which large whole numbers keep their digits and bytes are `0x` and hexadecimal digits. */
export function valueText(value: Value | undefined): string {
  if (typeof value === 'bigint') return String(value)
  if (isBytes(value)) return `0x${hex(value)}`
  if (Array.isArray(value)) return `[${value.map(valueText).join(', ')}]`
  if (!isMap(value)) return JSON.stringify(value) ?? ''
  const members = Object.entries(value).map(([name, one]) => `${JSON.stringify(name)}: ${valueText(one)}`)
  return `{${members.join(', ')}}`
}

function isMap(value: Value | undefined): value is Readonly<Record<string, Value>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && !isBytes(value)
}

/** Throws `InvalidArgument`. */
export function parseValue(typed: string): Value {
  try {
    return parseJsonWithBigints(typed) as Value
  } catch {
    throw new NitroError('InvalidArgument', 'write the value as JSON, such as "text", 7, true or [1, 2]')
  }
}

/** Whether the value is the same after it was written as text and read again. */
export function isEditable({ kind, value }: DocField): boolean {
  try {
    return kind === 'counter' || (kind !== 'other' && equalValues(parseValue(valueText(value)), value))
  } catch {
    return false
  }
}

export const containerAt = (doc: Container, maps: readonly string[]): Container =>
  maps.reduce<Container>((at, name) => at.map(name), doc)

/**
 * Returns the first `most` fields. A document exposes values but not their CRDT types, so each type is read until one
 * yields the value.
 */
export function fieldsOf(doc: DocumentValues, most: number): readonly DocField[] {
  const fields: DocField[] = []
  const visit = (maps: readonly string[], values: Value): void => {
    const at = containerAt(doc, maps)
    const map = maps.length === 0 ? undefined : (at as ReturnType<Container['map']>)
    for (const [name, value] of Object.entries(isMap(values) ? values : {})) {
      if (fields.length >= most) return
      const shown = valueText(value)
      const kinds = Object.keys(readers) as (keyof typeof readers)[]
      // Registers are tried first, because a register may hold the empty value of another type.
      const has = (one: keyof typeof readers): boolean => valueText(readers[one](at, name)) === shown
      const kind = map?.has(name) === true ? 'entry' : has('register') ? 'register' : kinds.find(has)
      if (kind === undefined && isMap(value)) visit([...maps, name], value)
      else fields.push({ maps, name, kind: kind ?? 'other', value })
    }
  }
  visit([], doc.value())
  return fields
}

/** Whether a change of this kind of field is merged with concurrent changes, and so overwrites none. */
export const isMerged = (kind: FieldKind): boolean => ['counter', 'addWinsSet', 'removeWinsSet'].includes(kind)

/** Throws `Conflict` if {@link assign} would overwrite a change that the document has received since `field` was read. */
export function checkUnchanged(doc: Container, { maps, name, kind, value }: DocField): void {
  if (kind === 'other' || isMerged(kind)) return
  const at = containerAt(doc, maps)
  const present = kind === 'entry' ? (at as ReturnType<Container['map']>).get(name) : readers[kind](at, name)
  if (valueText(present) !== valueText(value))
    throw new NitroError('Conflict', 'the value had changed meanwhile, so nothing was saved')
}

/**
 * Applies the difference between `field.value`, which the user saw, and `value`. Concurrent additions to a counter or
 * set are preserved. Throws `InvalidArgument`.
 */
export function assign(doc: Container, { maps, name, kind, value: before }: DocField, value: Value): void {
  const at = containerAt(doc, maps)
  const wrong = (wanted: string): NitroError => new NitroError('InvalidArgument', `this takes ${wanted}`)
  if (kind === 'register') return at.register(name).set(value)
  if (kind === 'entry') return (at as ReturnType<Container['map']>).set(name, value)
  if (kind === 'text' || kind === 'other') throw wrong('no whole value')
  if (kind === 'counter') {
    if (!Number.isSafeInteger(value)) throw wrong('a whole number')
    return at.counter(name).add(BigInt(value as number) - BigInt(before as number))
  }
  if (kind === 'enableWinsFlag' || kind === 'disableWinsFlag') {
    if (typeof value !== 'boolean') throw wrong('true or false')
    return value ? at[kind](name).enable() : at[kind](name).disable()
  }
  if (!Array.isArray(value)) throw wrong('a list, such as ["a", "b"]')
  const [old, fresh] = [before, value] as [readonly Value[], readonly Value[]]
  if (kind === 'addWinsSet' || kind === 'removeWinsSet') {
    const had = new Set(old.map(valueText))
    const has = new Set(fresh.map(valueText))
    for (const one of old) if (!has.has(valueText(one))) at[kind](name).remove(one)
    for (const one of fresh) if (!had.has(valueText(one))) at[kind](name).add(one)
    return
  }
  const list = at[kind](name)
  const { at: first, removed, added } = spliceOf(old.map(valueText), fresh.map(valueText))
  list.delete(first, removed)
  list.insert(first, fresh.slice(first, first + added))
}
