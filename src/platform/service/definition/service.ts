/** Writes contracts: `service`, `many`, `type`. */
import { NitroError, checkObject } from '../../../../base/index.ts'
import type { Definition, Endpoint, Endpoints, Many, Schema } from './contract.ts'
import type { JsonSchema } from './describe.ts'
import { endpointName, serviceName } from './names.ts'

/**
 * Defines a service by its endpoints. Both sides import the definition, and their types follow from it. Throws `InvalidArgument` for
 * names that can't be, or that are the same endpoint, for a side of an endpoint that is no schema, and for what endpoints do not have.
 */
export function service<const E extends Endpoints>(name: string, endpoints: E): Definition<E> {
  const canonical = serviceName(name)
  const seen = new Map<string, string>()
  for (const [typed, endpoint] of Object.entries(endpoints)) {
    const one = endpointName(canonical, typed)
    const other = seen.get(one)
    if (other !== undefined)
      throw refused(`"${other}" and "${typed}" of the service ${canonical} are the same endpoint`)
    seen.set(one, typed)
    checkParts(`${canonical}.${typed}`, endpoint)
    checkSides(`${canonical}.${typed}`, endpoint)
  }
  return { name: canonical, endpoints }
}

/** That side of a call is any number of messages, each of which follows the schema. Handlers and callers have an AsyncIterable there. */
export function many<const S extends Schema>(schema: S): Many<S> {
  if (!isSchema(schema)) throw refused('many() takes a schema, such as z.string() or type<string>()')
  return { many: schema }
}

/**
 * A schema that has a type but checks nothing: `input: type<{ name: string }>()`. Whoever reads the service's description sees the
 * given JSON Schema.
 */
export function type<T>(jsonSchema: JsonSchema = {}): Schema<T> {
  const given = (): JsonSchema => jsonSchema
  const standard = {
    version: 1,
    vendor: 'nitrostate',
    validate: (value: unknown) => ({ value: value as T }),
    jsonSchema: { input: given, output: given },
  } as const
  return { '~standard': standard }
}

/** Whether a side of an endpoint is {@link many}. */
export function isMany(side: Schema | Many | undefined): side is Many {
  return side !== undefined && 'many' in side && isSchema(side.many)
}

function isSchema(value: unknown): value is Schema {
  // Schemas of arktype are functions.
  if ((typeof value !== 'object' && typeof value !== 'function') || value === null) return false
  return typeof (value as Partial<Schema>)['~standard']?.validate === 'function'
}

const parts: Readonly<Record<keyof Endpoint, true>> = {
  input: true,
  output: true,
  reads: true,
  idempotent: true,
  timeoutMs: true,
  doc: true,
}

/** Finds mistyped names, which the types let pass beside right ones. */
function checkParts(name: string, endpoint: Endpoint): void {
  checkObject(endpoint, name, '{ input: z.string() }')
  const unknown = Object.keys(endpoint).find((part) => !Object.hasOwn(parts, part))
  if (unknown === undefined) return
  throw refused(`${name} has "${unknown}", but endpoints only have ${Object.keys(parts).join(', ')}`)
}

function checkSides(name: string, endpoint: Endpoint): void {
  for (const side of ['input', 'output'] as const) {
    const given = endpoint[side]
    if (given === undefined || isSchema(given) || isMany(given)) continue
    throw refused(
      `the ${side} of ${name} is no schema; it takes one of zod, valibot or arktype, type<T>(), or many() of one`,
    )
  }
}

function refused(message: string): NitroError {
  return new NitroError('InvalidArgument', message)
}
