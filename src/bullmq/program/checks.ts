/**
 * Checks the arguments of operations. A check returns a copy with the known fields only, so nothing that a caller has nested
 * or added is ever stored.
 */
import { bytesBeyond, nameBytesMax, priorityMax, textBytesMax } from './limits.ts'

export class InvalidArgument extends Error {}

/** Throws {@link InvalidArgument}, and calls the value `what`. */
export type Check<T> = (value: unknown, what: string) => T

type Checks = Readonly<Record<string, Check<unknown>>>
type OptionalIn<Fields extends Checks> = {
  [Name in keyof Fields]: undefined extends ReturnType<Fields[Name]> ? Name : never
}[keyof Fields]
type Checked<Fields extends Checks> = {
  readonly [Name in Exclude<keyof Fields, OptionalIn<Fields>>]: ReturnType<Fields[Name]>
} & { readonly [Name in OptionalIn<Fields>]?: ReturnType<Fields[Name]> }

export function shape<Fields extends Checks>(fields: Fields): Check<Checked<Fields>> {
  const checks = Object.entries(fields)
  return (value, what) => {
    if (!isObject(value)) throw new InvalidArgument(`${what} must be an object`)
    const copy: Record<string, unknown> = {}
    for (const [field, check] of checks) copy[field] = check(value[field], field)
    return copy as Checked<Fields>
  }
}

export function optional<T>(check: Check<T>): Check<T | undefined> {
  return (value, what) => (value === undefined || value === null ? undefined : check(value, what))
}

export function list<T>(check: Check<T>, lengthMax: number): Check<readonly T[]> {
  return (value, what) => {
    if (!Array.isArray(value) || value.length > lengthMax)
      throw new InvalidArgument(`${what} must be a list of at most ${lengthMax} items`)
    return value.map((item) => check(item, what))
  }
}

export function oneOf<const T extends string>(choices: readonly T[]): Check<T> {
  return (value, what) => {
    if (!choices.includes(value as T)) throw new InvalidArgument(`${what} must be one of ${choices.join(', ')}`)
    return value as T
  }
}

export function between(min: number, max: number): Check<number> {
  return (value, what) => {
    if (typeof value === 'number' && value >= min && value <= max) return value
    throw new InvalidArgument(`${what} must be a number from ${min} to ${max}`)
  }
}

/** Rounds down. */
function wholeBetween(min: number, max: number): Check<number> {
  const check = between(min, max)
  return (value, what) => Math.floor(check(value, what))
}

export const count: Check<number> = wholeBetween(0, Number.MAX_SAFE_INTEGER)

/** A time or a length of time, in milliseconds. */
export const time: Check<number> = wholeBetween(-Number.MAX_SAFE_INTEGER, Number.MAX_SAFE_INTEGER)

export const priority: Check<number> = wholeBetween(-priorityMax, priorityMax)

export const flag: Check<boolean | undefined> = optional((value, what) => {
  if (typeof value !== 'boolean') throw new InvalidArgument(`${what} must be true or false`)
  return value
})

/** Any text whose JSON has at most `bytesMax` bytes. */
export function textUpTo(bytesMax: number): Check<string> {
  return (value, what) => {
    if (typeof value !== 'string') throw new InvalidArgument(`${what} must be a string`)
    // JSON has at most six bytes for a character.
    if (value.length * 6 + 2 > bytesMax) checkSize(JSON.stringify(value), bytesMax, what)
    return value
  }
}

export const name: Check<string> = textUpTo(nameBytesMax)

/** The text of a JSON value. A worker could never parse anything else, and would take the job again and again. */
export const json: Check<string> = (value, what) => {
  parse(value, what)
  return value as string
}

export const jsonObject: Check<string> = (value, what) => {
  if (!isObject(parse(value, what))) throw new InvalidArgument(`${what} must be the JSON of an object`)
  return value as string
}

export const jsonString: Check<string> = (value, what) => {
  if (typeof parse(value, what) !== 'string') throw new InvalidArgument(`${what} must be the JSON of a string`)
  return value as string
}

/** For arguments that are stored together in one value. */
export function fittingOneValue<T>(check: Check<T>, whole: string): Check<T> {
  return (value, what) => {
    const checked = check(value, what)
    checkSize(JSON.stringify(checked), textBytesMax, whole)
    return checked
  }
}

function checkSize(text: string, limit: number, what: string): void {
  const bytes = bytesBeyond(limit, text)
  if (bytes !== undefined) throw new InvalidArgument(`${what} has ${bytes} bytes; the limit is ${limit}`)
}

/** The parser needs no stack for nested values. `JSON.stringify` does, so the result must never be written again. */
function parse(value: unknown, what: string): unknown {
  // UTF-8 has no form for a lone surrogate, which JSON can escape.
  if (typeof value !== 'string' || /\p{Surrogate}/u.test(value)) throw new InvalidArgument(`${what} must be JSON`)
  checkSize(value, textBytesMax, what)
  try {
    return JSON.parse(value)
  } catch {
    throw new InvalidArgument(`${what} must be JSON`)
  }
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}
