/**
 * The logic of the dashboard's form for calling an endpoint: derives fields from the input schema, builds the input
 * from the typed values, and produces the equivalent `curl` command.
 */
import { NitroError, isNitroError, parseExactJson, parseJsonWithBigints } from '../../../../base/index.ts'
import { fieldsOf, isSwitch, shapeOf } from '../../service/codec.ts'
import type { EndpointDescription, Field } from '../../service/codec.ts'

export interface FormField extends Field {
  readonly kind: 'text' | 'number' | 'choice' | 'json'
  /** The options of a `choice` field, as JSON. */
  readonly choices: readonly string[]
}

/** Returns no fields unless the input is an object with known properties. The user then types JSON. */
export function formOf({ input, manyInputs }: EndpointDescription): readonly FormField[] {
  if (manyInputs) return []
  return fieldsOf(shapeOf(input)).map((field) => {
    const types = [...field.shape.types].filter((type) => type !== 'null')
    const isOnly = (...some: string[]): boolean => types.length > 0 && types.every((type) => some.includes(type))
    const choices = (isSwitch(field.shape) ? [true, false] : field.shape.choices).map((one) => JSON.stringify(one))
    const typed = isOnly('string') ? 'text' : isOnly('number', 'integer') ? 'number' : 'json'
    return { ...field, choices, kind: choices.length > 0 ? 'choice' : typed }
  })
}

type Members = Record<string, unknown>

/**
 * Builds the input. Empty fields are omitted, except required strings. Throws `InvalidArgument`, which names the field.
 */
export function inputOf(fields: readonly FormField[], typed: ReadonlyMap<string, string>): unknown {
  // Without a prototype, a name such as __proto__ is a name like any other.
  const empty = (): Members => Object.create(null) as Members
  const input = empty()
  for (const field of fields) {
    const text = typed.get(field.name) ?? ''
    if (field.kind === 'text' ? text === '' && !field.isRequired : text.trim() === '') continue
    let holder = input
    for (const name of field.path.slice(0, -1)) {
      holder[name] ??= empty()
      holder = holder[name] as Members
    }
    holder[field.path.at(-1) as string] = valueOf(field, text)
  }
  return input
}

function valueOf({ kind, name }: FormField, text: string): unknown {
  if (kind === 'text') return text
  if (kind !== 'number' || /^\s*-?[1-9]\d*\s*$/.test(text)) return parsed(text, name)
  if (Number.isFinite(Number(text))) return Number(text)
  throw new NitroError('InvalidArgument', `${name} is no number`)
}

/** Throws `InvalidArgument`. */
export function parsed(text: string, what: string, largeIntegers: 'bigint' | 'refuse' = 'refuse'): unknown {
  try {
    return largeIntegers === 'refuse' ? parseExactJson(text) : parseJsonWithBigints(text)
  } catch (error) {
    if (isNitroError(error)) throw new NitroError('InvalidArgument', `${what}: ${error.message}`)
    throw new NitroError('InvalidArgument', `${what} is no JSON, such as "text", 1, [1, 2] or {"a": 1}`)
  }
}

export interface Call {
  readonly service: string
  readonly endpoint: EndpointDescription
  readonly namespace: string
  readonly body: string
}

export function pathOf({ service, endpoint }: Call): string {
  return [service, ...endpoint.name.split('.')].map(encodeURIComponent).join('/')
}

export const typeOf = ({ manyInputs }: EndpointDescription): string => `application/json${manyInputs ? 'l' : ''}`

/** The base URL for calling services. A tunnel or proxy may forward no other port of the gateway than that of the page. */
export const callsUrl = (page: string): string => new URL('call/', page).href

/**
 * Returns the equivalent `curl` command. It has the placeholder `TOKEN`, so that sharing it does not leak the login.
 */
export function curlOf(call: Call, base: string, home: string, hasLogin: boolean): readonly string[] {
  const headers = [
    `Content-Type: ${typeOf(call.endpoint)}`,
    ...(call.namespace === home ? [] : [`Nitro-Namespace: ${call.namespace}`]),
    ...(hasLogin ? ['Authorization: Bearer TOKEN'] : []),
  ]
  // Unlike -d, --data-raw never treats the body as a file name.
  return ['curl', base + pathOf(call), ...headers.flatMap((one) => ['-H', one]), '--data-raw', call.body]
}
