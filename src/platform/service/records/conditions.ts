/** The conditions of a query. Each tells which part of its field's index to read, and whether a value meets it. */
import { NitroError, OptionRules, isRecord } from '../../../../base/index.ts'
import { wrongOption } from '../../../messages/codec.ts'
import { missing } from './api.ts'
import type { FieldRange } from './api.ts'
import { upperBoundByte } from './pages.ts'
import { isComparable, sortable, spanOfType } from './sortable.ts'

const rangeRules = new OptionRules<FieldRange<unknown>>(
  { gt: 'any', gte: 'any', lt: 'any', lte: 'any' },
  { strict: true },
)

interface FieldTest {
  readonly field: string
  /** Compares whole values, while the index has only the beginning of long ones. */
  isMetBy(value: unknown): boolean
}

interface Equality extends FieldTest {
  readonly kind: 'equality'
  /** The sortable value, as the index has it. */
  readonly form: string
}

/** The index entries of all values in the range lie from `start` to before `end`. */
interface Range extends FieldTest {
  readonly kind: 'range'
  readonly start: string
  readonly end: string
}

export type Condition = Equality | Range

/** Throws `InvalidArgument`. */
export function equalityOf(field: string, given: unknown): Condition {
  if (given === undefined) {
    const must =
      'a value, or `missing` to find the records that lack the field; for an optional filter, leave the field out'
    throw wrongOption(`where.${field}`, given, must)
  }
  const value = given === missing ? undefined : given
  if (!isComparable(value)) throw wrongOption(`where.${field}`, value, 'a text, number, date, boolean, bytes or null')
  const whole = sortable(value, Infinity)
  return { kind: 'equality', field, form: sortable(value), isMetBy: (other) => sortable(other, Infinity) === whole }
}

/** Returns undefined for a range without bounds. Throws `InvalidArgument`. */
export function rangeOf(field: string, given: unknown): Condition | undefined {
  const name = `range.${field}`
  if (!isRecord(given)) throw wrongOption(name, given, 'an object such as { gte: 18, lt: 65 }')
  rangeRules.check(given, name)
  const { gt, gte, lt, lte } = given
  if (gt !== undefined && gte !== undefined) throw wrongRange(name, 'has both gt and gte; leave out one')
  if (lt !== undefined && lte !== undefined) throw wrongRange(name, 'has both lt and lte; leave out one')
  const type = typeOfBounds(name, { gt, gte, lt, lte })
  if (type === undefined) return undefined
  const lower = cutAt(gt ?? gte, gt === undefined ? 'before' : 'after')
  const upper = cutAt(lt ?? lte, lt === undefined ? 'after' : 'before')
  const [from, to] = [lower?.exact ?? type.start, upper?.exact ?? type.end]
  return {
    kind: 'range',
    field,
    start: lower?.earliest ?? type.start,
    end: upper?.latest ?? type.end,
    isMetBy(value) {
      const form = sortable(value, Infinity)
      return from <= form && form < to
    },
  }
}

/** Returns the span of the type that all bounds have, if there are any. */
function typeOfBounds(
  name: string,
  bounds: Readonly<Record<string, unknown>>,
): Record<'start' | 'end', string> | undefined {
  const [first, second] = Object.entries(bounds).flatMap(([bound, value]) => {
    if (value === undefined) return []
    const span = spanOfType(value)
    if (span === undefined) throw wrongOption(`${name}.${bound}`, value, 'a number, bigint, date, text or bytes')
    return [span]
  })
  if (second !== undefined && second.start !== first?.start) throw wrongRange(name, 'has bounds of two types')
  return first
}

/** A place in the order of values. In the index it lies somewhere from `earliest` to `latest`. */
interface Cut {
  readonly exact: string
  readonly earliest: string
  readonly latest: string
}

function cutAt(bound: unknown, side: 'before' | 'after'): Cut | undefined {
  if (bound === undefined) return undefined
  const [whole, indexed] = [sortable(bound, Infinity), sortable(bound)]
  const exact = side === 'before' ? whole : whole + upperBoundByte
  if (whole === indexed) return { exact, earliest: exact, latest: exact }
  // Long values that begin like the bound share its place in the index, and may be on either side of it.
  return { exact, earliest: indexed, latest: indexed + upperBoundByte }
}

function wrongRange(name: string, problem: string): NitroError {
  return new NitroError('InvalidArgument', `${name} ${problem}`, { details: { option: name } })
}
