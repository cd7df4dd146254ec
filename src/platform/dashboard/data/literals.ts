/**
 * Writes the values of jobs, events and records as text, and reads single values back. The notation is JSON, extended so that
 * every type stays recognizable: `12n`, `2026-01-31T12:00:00.000Z`, `Bytes(00ff)`, `Set [1]`, `Map {1: 2}`.
 */
import { fromHex, hex, isBytes, isNativeMap, isNativeSet } from '../../../../base/index.ts'
import { isDate, newDate } from '../../service/codec.ts'

/** Characters that are invisible, or would reverse the text that follows. */
const unseen = /[\p{Cc}\p{Bidi_Control}\p{Zl}\p{Zp}\u200b\ufeff]/gu

/** `String` drops the sign of -0, and writes zeros for the last digits of an integer above 2^53. */
function numberText(number: number): string {
  if (Object.is(number, -0)) return '-0'
  return Number.isInteger(number) && Math.abs(number) < 1e21 ? String(BigInt(number)) : String(number)
}

function scalarText(value: unknown, lengthMax: number): string {
  if (isBytes(value)) return `Bytes(${hex(value.subarray(0, lengthMax))})`
  if (isDate(value)) return value.toJSON() ?? 'Invalid Date'
  if (typeof value === 'bigint') return `${value}n`
  if (typeof value === 'number') return numberText(value)
  if (typeof value !== 'string') return String(value)
  const escape = (one: string): string => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`
  return JSON.stringify(value.slice(0, lengthMax)).replaceAll(unseen, escape)
}

/** Writes a value without parts in another way, or returns undefined. */
type ScalarWriter = (value: unknown) => string | undefined

/** `line` begins a line at the value's depth; it is empty for a text of one line. */
function* piecesOf(value: unknown, line: string, write: (scalar: unknown) => string): Generator<string, void> {
  if (typeof value !== 'object' || value === null || isBytes(value) || isDate(value)) {
    yield write(value)
    return
  }
  const isList = Array.isArray(value) || isNativeSet(value)
  const entries: Iterable<[unknown, unknown]> = isList || isNativeMap(value) ? value.entries() : Object.entries(value)
  const inner = line && `${line}  `
  let isEmpty = true
  yield (isNativeSet(value) ? 'Set ' : isNativeMap(value) ? 'Map ' : '') + (isList ? '[' : '{')
  for (const [key, item] of entries) {
    yield isEmpty ? inner : `,${inner || ' '}`
    isEmpty = false
    if (!isList) {
      yield* piecesOf(key, inner, write)
      yield ': '
    }
    yield* piecesOf(item, inner, write)
  }
  yield (isEmpty ? '' : line) + (isList ? ']' : '}')
}

/** A text that exceeds `lengthMax` is cut there, and gets an ellipsis. */
export function literalOf(
  value: unknown,
  lengthMax = 160,
  layout: 'line' | 'indented' = 'line',
  special?: ScalarWriter,
): string {
  const write = (scalar: unknown): string => special?.(scalar) ?? scalarText(scalar, lengthMax)
  let text = ''
  for (const piece of piecesOf(value, layout === 'line' ? '' : '\n', write)) {
    text += piece
    if (text.length > lengthMax) return `${text.slice(0, lengthMax)}…`
  }
  return text
}

/** Reads a value without parts. Anything that is not written as {@link literalOf} would write it is a string. */
export function scalarOf(typed: string): unknown {
  if (typed === 'undefined') return undefined
  if (/^-?\d+n$/.test(typed)) return BigInt(typed.slice(0, -1))
  if ([String, numberText].some((write) => write(Number(typed)) === typed)) return Number(typed)
  if (/^Bytes\(.*\)$/.test(typed)) return fromHex(typed.slice('Bytes('.length, -1)) ?? typed
  const date = newDate(typed)
  if (date.toJSON() === typed) return date
  try {
    return /^(?:"|true$|false$|null$)/.test(typed) ? JSON.parse(typed) : typed
  } catch {
    return typed
  }
}
