/**
 * Parses JSON without rounding integers. An integer stays a number if that number prints with the same digits, so every number that
 * `JSON.stringify` wrote is read back as a number. Fractions and exponents mean floating point, and are rounded as usual.
 *
 * A reviver would overflow the stack on deeply nested text. So a text with large numbers is parsed a second time, with those numbers in quotes.
 */
import { NitroError } from './errors.ts'
import { withPath, type ValuePath } from './value-path.ts'

type Container = Record<string, unknown>

/** One position in the results of both parses. */
interface Position {
  readonly rounded: Container
  readonly quoted: Container
  readonly key: string
  readonly parent: Position | undefined
}

/** Throws `InvalidArgument` if the option `largeIntegers`, or else its variable, asks for anything but bigints. */
export function refuseRounding(option: unknown, environment: Readonly<Record<string, string | undefined>>): void {
  const variable = 'NITROSTATE_LARGE_INTEGERS'
  if ((option ?? (environment[variable]?.trim() || 'bigint')) === 'bigint') return
  const name = option === undefined ? variable : 'largeIntegers (--large-integers)'
  const step = 'and accept bigints, or convert them with Number(), as z.coerce.number() does'
  throw new NitroError('InvalidArgument', `integers beyond 2^53 are never rounded: remove ${name}, ${step}`)
}

/**
 * The value of a JSON text. Throws `SyntaxError`, and `InvalidArgument` for an integer that would lose digits or a number that would be
 * infinite; that error has the path but not the digits, which may be secret.
 */
export function parseExactJson(text: string): unknown {
  return parse(text, refuse)
}

/** As {@link parseExactJson}, but an integer that would lose digits becomes a bigint. */
export function parseJsonWithBigints(text: string): unknown {
  return parse(text, keepDigits)
}

function keepDigits(position: Position): void {
  const { rounded, quoted, key } = position
  if (!Number.isFinite(rounded[key])) refuse(position)
  rounded[key] = BigInt(quoted[key] as string)
}

function refuse(position: Position): never {
  throw new NitroError('InvalidArgument', problemAt(position))
}

function parse(text: string, onInexact: (position: Position) => void): unknown {
  const value: unknown = JSON.parse(text)
  if (!mayHaveLargeNumber(value, 0)) return value
  const root: Container = { value }
  const quotedRoot: Container = { value: JSON.parse(quoteInexactNumbers(text)) }
  // A loop, because the text may be nested more deeply than the call stack allows.
  const pending: Position[] = [{ rounded: root, quoted: quotedRoot, key: 'value', parent: undefined }]
  for (let position = pending.pop(); position !== undefined; position = pending.pop()) {
    const rounded = position.rounded[position.key]
    const quoted = position.quoted[position.key]
    if (isContainer(rounded) && isContainer(quoted)) {
      for (const key of Object.keys(rounded)) {
        if (rounded[key] !== quoted[key]) pending.push({ rounded, quoted, key, parent: position })
      }
    } else if (typeof quoted === 'string') {
      onInexact(position)
    }
  }
  return root['value']
}

/** The quick search gives up at this depth, and paths in messages end there. */
const depthMax = 100

function mayHaveLargeNumber(value: unknown, depth: number): boolean {
  if (typeof value === 'number') return Math.abs(value) > Number.MAX_SAFE_INTEGER
  if (!isContainer(value)) return false
  if (depth === depthMax) return true
  if (Array.isArray(value)) {
    for (const item of value) if (mayHaveLargeNumber(item, depth + 1)) return true
  } else {
    for (const key in value) if (mayHaveLargeNumber(value[key], depth + 1)) return true
  }
  return false
}

function isContainer(value: unknown): value is Container {
  return typeof value === 'object' && value !== null
}

/** The text must be valid JSON. */
function quoteInexactNumbers(text: string): string {
  let isInString = false
  return text.replaceAll(/\\.|"|-?\d[\d.eE+-]*/g, (token) => {
    if (token === '"') isInString = !isInString
    if (isInString || token === '"') return token
    // Exports of decimal columns write integers as `12.0`.
    const literal = token.replace(/\.0+$/, '')
    return isInexact(literal) ? `"${literal}"` : token
  })
}

function isInexact(literal: string): boolean {
  const number = Number(literal)
  if (Math.abs(number) <= Number.MAX_SAFE_INTEGER) return false
  return !Number.isFinite(number) || (/^-?\d+$/.test(literal) && String(number) !== literal)
}

function problemAt(position: Position): string {
  const problem = Number.isFinite(position.rounded[position.key])
    ? 'an integer beyond 2^53 would lose digits'
    : 'a number is too large for floating point'
  return `${withPath(problem, pathOf(position))}; write it as a string`
}

function pathOf(position: Position): ValuePath {
  const steps: (string | number)[] = []
  for (let at = position; at.parent !== undefined; at = at.parent) {
    steps.push(Array.isArray(at.rounded) ? Number(at.key) : at.key)
  }
  return steps.reverse().slice(0, depthMax)
}
