/** Gives the values of YAML and TOML files the types that they would have in a JSON file. */
import { types } from 'node:util'
import { NitroError } from '../../../../../base/index.ts'
import { depthMax } from '../../../../messages/codec.ts'
import { isBranch } from '../merge.ts'

/** Expects integers as bigints, and keeps only those that a number would change. Throws `InvalidArgument`. */
export function asInJson(value: unknown, depth = 0): unknown {
  if (depth > depthMax)
    throw new NitroError('InvalidArgument', `a value is nested more than ${depthMax} deep, or contains itself`)
  if (typeof value === 'bigint') return String(Number(value)) === String(value) ? Number(value) : value
  if (types.isDate(value)) return value.toISOString()
  if (Array.isArray(value)) return value.map((item) => asInJson(item, depth + 1))
  if (!isBranch(value)) return value
  if (Object.hasOwn(value, '__proto__')) throw new NitroError('InvalidArgument', 'no field may be called __proto__')
  return Object.fromEntries(Object.entries(value).map(([name, field]) => [name, asInJson(field, depth + 1)]))
}
