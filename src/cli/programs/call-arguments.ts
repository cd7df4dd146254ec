/** Parses the arguments of `nitrostate program call`: `NAME=VALUE` pairs, or JSON. */
import { NitroError, messageOf, text } from '../../../base/index.ts'
import type { Value } from '../../../base/index.ts'
import { oneMessage } from '../call/input.ts'
import type { CliContext } from '../context.ts'

/**
 * Returns null if there are no arguments, as the typed client API sends. Throws `InvalidArgument`, `RequestTooLarge`.
 */
export async function argumentsOf(context: CliContext, words: readonly string[], json?: string): Promise<Value> {
  if (json === undefined) return words.length === 0 ? null : fieldsOf(words)
  if (words.length > 0) throw invalid('give the arguments as NAME=VALUE or with --json, not both')
  const isScalar = /^(?:-?\d[\d.e+-]*|true|false|null)$/i.test(json)
  const given = isScalar ? json : text(await oneMessage(context, json))
  try {
    return JSON.parse(given, (_name, value: unknown) => {
      if (typeof value !== 'number' || Math.abs(value) <= Number.MAX_SAFE_INTEGER) return value
      throw new Error('a number beyond 2^53 would lose digits; give it as NAME=VALUE')
    }) as Value
  } catch (error) {
    throw invalid(`--json: ${messageOf(error)}`)
  }
}

function fieldsOf(words: readonly string[]): Value {
  const fields = new Map<string, Value>()
  for (const word of words) {
    const at = word.indexOf('=')
    if (/^[{[]/.test(word)) throw invalid('JSON is given with --json')
    if (at < 1) throw invalid(`an argument is NAME=VALUE, such as by=1, and ${word} is none`)
    const name = word.slice(0, at)
    if (fields.has(name)) throw invalid(`${name} is given twice`)
    fields.set(name, valueOf(word.slice(at + 1)))
  }
  return Object.fromEntries(fields)
}

/** Only plain decimals are numbers, so that `007` and `1e3` stay what was typed. */
function valueOf(typed: string): Value {
  if (typed === 'true' || typed === 'false') return typed === 'true'
  if (!/^-?(?:0|[1-9]\d*)(?:\.\d+)?$/.test(typed)) return typed
  const number = Number(typed) || 0
  if (Math.abs(number) <= Number.MAX_SAFE_INTEGER) return number
  if (!typed.includes('.') && BigInt.asIntN(64, BigInt(typed)) === BigInt(typed)) return BigInt(typed)
  throw invalid(`${typed} is no whole number of 64 bits; give it as a text with --json`)
}

function invalid(message: string): NitroError {
  return new NitroError('InvalidArgument', message)
}
