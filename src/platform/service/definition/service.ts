/** The functions with which users write service definitions: `service`, `many` and `type`. */
import { NitroError, checkObject } from '../../../../base/index.ts'
import type { Definition, Endpoint, Endpoints, Many, Schema } from './contract.ts'
import type { JsonSchema } from './describe.ts'
import { endpointName, serviceName } from './names.ts'

/**
 * Defines a service by its endpoints. Server and callers import the definition and infer their types from it. Throws
 * `InvalidArgument` for an invalid or duplicate name, an input or output that is not a schema, or an unknown endpoint
 * property.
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

/**
 * Marks an input or output as a stream of messages that each match the schema. Handlers and callers see an
 * AsyncIterable.
 */
export function many<const S extends Schema>(schema: S): Many<S> {
  if (!isSchema(schema)) throw refused('many() takes a schema, such as z.string() or type<string>()')
  return { many: schema }
}

/**
 * Creates a schema that provides a type but validates nothing: `input: type<{ name: string }>()`. The optional JSON
 * Schema appears in the service's description.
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

/** Rejects misspelled properties, which TypeScript accepts if valid ones are also present. */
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
