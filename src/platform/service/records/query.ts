/**
 * Validates the ids, queries and cursors of record tables. Ids and positions are converted to binary strings, with one
 * byte per character.
 */
import {
  NitroError,
  OptionRules,
  checkObject,
  fromHex,
  fromLatin1,
  hex,
  isRecord,
  latin1,
  text,
  utf8,
} from '../../../../base/index.ts'
import { wrongOption } from '../../../messages/codec.ts'
import type { RecordQuery } from './api.ts'
import { equalityOf, rangeOf } from './conditions.ts'
import type { Condition } from './conditions.ts'

const findRules = new OptionRules<RecordQuery<Record<string, unknown>>>(
  { where: 'any', range: 'any', order: 'any', reverse: 'any', prefix: 'any', after: 'any', limit: 'any' },
  { strict: true },
)

const idBytesMax = 512

export interface Query {
  /** Those of `where`, and then those of `range`. */
  readonly conditions: readonly Condition[]
  /** Undefined only if there is no range. */
  readonly order: string | undefined
  readonly reverse: boolean
  readonly prefix: string
  /** A position. */
  readonly after: string | undefined
  /** Infinity for all. */
  readonly limit: number
}

/** Throws `InvalidArgument`, `KeyTooLarge`. */
export function idOf(typed: unknown): string {
  if (typed === '') throw wrongOption('the id', typed, 'a text of at least one character')
  return bytesOf(typed, 'the id')
}

function bytesOf(typed: unknown, name: string): string {
  // UTF-8 encodes all lone surrogates as the same bytes, so different ids would collide.
  if (typeof typed !== 'string' || /\p{Surrogate}/u.test(typed))
    throw wrongOption(name, typed, 'a string without lone surrogates')
  const bytes = utf8(typed)
  if (bytes.length <= idBytesMax) return latin1(bytes)
  throw new NitroError('KeyTooLarge', `${name} has ${bytes.length} bytes; at most ${idBytesMax} are allowed`)
}

/** Converts a binary id back to the user's string. */
export function typedId(id: string): string {
  return text(fromLatin1(id))
}

/** Throws `InvalidArgument`, `KeyTooLarge`. */
export function queryOf(given: RecordQuery<Record<string, unknown>>, indexes: readonly string[]): Query {
  checkObject(given, 'the last argument of find()', '{ where, order }')
  findRules.check(given, 'find()')
  const { range = {}, reverse = false, after, limit = Infinity } = given
  // An undefined selector is refused, because it would select every record.
  const where = 'where' in given ? given.where : {}
  const prefix = 'prefix' in given ? given.prefix : ''
  // A promise or a Map has no fields, so it would select every record.
  if (!isRecord(where))
    throw new NitroError(
      'InvalidArgument',
      "where must be an object such as { email: 'ada@example.org' }, or {} for all records",
    )
  if (!isRecord(range)) throw new NitroError('InvalidArgument', 'range must be an object such as { age: { gte: 18 } }')
  for (const field of Object.keys(where)) checkIndexed('where', field, indexes)
  for (const field of Object.keys(range)) checkIndexed('range', field, indexes)
  const equalities = Object.entries(where).map(([field, value]) => equalityOf(field, value))
  const ranged = Object.keys(range).filter((field) => range[field] !== undefined)
  const ranges = ranged.flatMap((field) => rangeOf(field, range[field]) ?? [])
  // A range without bounds still sets the order, so that a list is sorted alike with and without its optional filters.
  const { order = ranged[0] } = given
  if (order !== undefined) checkIndexed('order', order, indexes)
  if (typeof reverse !== 'boolean') throw wrongOption('reverse', reverse, 'true or false')
  if (limit !== Infinity && !(Number.isInteger(limit) && limit >= 0))
    throw wrongOption('limit', limit, 'a whole number')
  return {
    conditions: [...equalities, ...ranges],
    order,
    reverse,
    prefix: prefixOf(prefix),
    limit,
    after: after === undefined ? undefined : positionAt(after, order),
  }
}

function prefixOf(typed: unknown): string {
  if (typed === undefined) throw wrongOption('prefix', typed, "a string, or '' for all records")
  return bytesOf(typed, 'prefix')
}

function checkIndexed(option: string, field: string, indexes: readonly string[]): void {
  if (indexes.includes(field)) return
  const known = indexes.length === 0 ? 'none' : indexes.join(', ')
  throw new NitroError('InvalidArgument', `${option}: ${field} has no index; the option indexes names ${known}`)
}

/**
 * Encodes a position as a cursor. It includes the `order` field, because a position is meaningless in another order.
 */
export function cursorOf(position: string, order: string | undefined): string {
  return order === undefined ? typedId(position) : `${order}~${hex(fromLatin1(position))}`
}

/** An upper bound on the length of a position. */
const positionBytesMax = 2_048

function positionAt(cursor: unknown, order: string | undefined): string {
  if (order === undefined) return bytesOf(cursor, 'after')
  const start = `${order}~`
  const bytes = typeof cursor === 'string' && cursor.startsWith(start) ? fromHex(cursor.slice(start.length)) : undefined
  if (bytes !== undefined && bytes.length <= positionBytesMax) return latin1(bytes)
  throw wrongOption('after', cursor, `the cursor of a record that was found in the order of ${order}`)
}
