/**
 * Parses the flags of `nitrostate call` into the endpoint's input: `--name Jane --address.city Bern --tag a --tag b`.
 * Values are converted to the schema's types in the same way as HTML form fields.
 */
import { NitroError, nearestName } from '../../../base/index.ts'
import type { JsonSchema } from '../../platform/service/index.ts'
import { jsonOfFields } from '../../platform/service/tools.ts'
import { fieldsOf, isSwitch, shapeOf, type Shape } from '../../platform/service/codec.ts'

/** The parsed flags. */
export interface Flags {
  /** The fields as JSON. Undefined if no field was given as a flag. */
  readonly input: string | undefined
  /** The value of `--json`, unless the input has a field of that name. */
  readonly json: string | undefined
}

interface ResolvedField {
  readonly path: readonly string[]
  readonly shape: Shape
}

/** Whether the flags request help, rather than set an input field named `help`. */
export function wantsHelp(words: readonly string[], schema: JsonSchema): boolean {
  return (words.includes('--help') && !shapeOf(schema).names.includes('help')) || words[0] === '-h'
}

/** Parses the flags against the input schema. Throws `InvalidArgument`. */
export function readFlags(words: readonly string[], schema: JsonSchema): Flags {
  const root = shapeOf(schema)
  const fields: (readonly [name: string, text: string])[] = []
  const left = [...words]
  let json: string | undefined
  for (let word = left.shift(); word !== undefined; word = left.shift()) {
    const [, name, joined] = /^--([^=]+)(?:=(.*))?$/s.exec(word) ?? []
    if (name === undefined)
      throw invalidArgument(`"${word}" is no flag: fields are given as --name VALUE, and options before the service`)
    const value = (): string => {
      const text = joined ?? (left[0]?.startsWith('--') === true ? undefined : left.shift())
      if (text === undefined)
        throw invalidArgument(`--${name} needs a value; one that begins with -- is written --${name}=VALUE`)
      return text
    }
    if (name === 'json' && !root.names.includes(name)) {
      json = value()
      continue
    }
    const negated =
      name.startsWith('no-') && joined === undefined ? resolveField(root, name.slice('no-'.length)) : undefined
    const isNegated = negated !== undefined && isSwitch(negated.shape)
    const field = isNegated ? negated : resolveField(root, name)
    if (field === undefined) throw unknownField(root, name)
    const isBare = isSwitch(field.shape) && joined === undefined && !/^(true|false)$/.test(left[0] ?? '')
    const [first = '', ...below] = field.path
    fields.push([first + below.map((one) => `[${one}]`).join(''), isNegated ? 'false' : isBare ? 'true' : value()])
  }
  return { input: fields.length === 0 ? undefined : jsonOfFields(fields, schema), json }
}

/**
 * Resolves a dotted flag name to a field of the schema; `first-name` also matches `firstName`. Returns undefined if
 * there is no such field.
 */
function resolveField(shape: Shape, name: string): ResolvedField | undefined {
  const [typed = '', ...rest] = shape.names.includes(name) ? [name] : name.split('.')
  const isItem = shape.types.has('array') && /^\d+$/.test(typed)
  const takesAll = shape.isOpen && (shape.types.size === 0 || shape.types.has('object'))
  const known = shape.names.includes(typed)
    ? typed
    : shape.names.find((one) => normalizeName(one) === normalizeName(typed))
  if (typed === '' || (known === undefined && !isItem && !takesAll)) return undefined
  const word = known ?? typed
  const member = isItem ? shape.item() : shape.member(word)
  const below = rest.length === 0 ? { path: [], shape: member } : resolveField(member, rest.join('.'))
  return below && { path: [word, ...below.path], shape: below.shape }
}

function normalizeName(name: string): string {
  return name.toLowerCase().replaceAll(/[-_]/g, '')
}

function unknownField(root: Shape, name: string): NitroError {
  if (root.types.size > 0 && !root.types.has('object'))
    return invalidArgument('the input has no fields: give it with --json')
  const names = fieldsOf(root).map((field) => field.name)
  const nearest = nearestName(name, names)
  const advice = nearest === undefined ? 'options of nitrostate go before the service' : `did you mean --${nearest}?`
  return invalidArgument(`the input has no field "${name}"; ${advice}`)
}

function invalidArgument(message: string): NitroError {
  return new NitroError('InvalidArgument', message)
}
