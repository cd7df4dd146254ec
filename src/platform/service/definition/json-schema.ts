/** Converts a Standard Schema to JSON Schema, for service descriptions and configuration. */
import type { Schema } from './contract.ts'
import type { JsonSchema } from './describe.ts'

type Side = 'input' | 'output'

/** The converter interface of Standard JSON Schema (https://standardschema.dev/json-schema). */
type Converter = Readonly<Record<Side, (options: ConverterOptions) => unknown>>

interface ConverterOptions {
  readonly target: 'draft-2020-12'
  readonly libraryOptions?: Readonly<Record<string, unknown>>
}

/** Library options that turn a type that JSON Schema lacks, such as a date, into `{}` instead of an error. */
const lenient = { unrepresentable: 'any', errorMode: 'ignore' } as const

/**
 * Returns the JSON Schema of a schema's input or output, or `{}` if its library provides none. Valibot provides one
 * only for schemas wrapped in `toStandardJsonSchema` of `@valibot/to-json-schema`. Never throws.
 */
export function jsonSchemaOf(schema: Schema, side: Side): JsonSchema {
  const { jsonSchema } = schema['~standard'] as { readonly jsonSchema?: Partial<Converter> }
  const convert = jsonSchema?.[side]
  if (typeof convert !== 'function') return {}
  const target = 'draft-2020-12'
  return attempt(() => convert({ target, libraryOptions: lenient })) ?? attempt(() => convert({ target })) ?? {}
}

function attempt(convert: () => unknown): JsonSchema | undefined {
  try {
    const converted = convert()
    return typeof converted === 'object' && converted !== null ? (converted as JsonSchema) : undefined
  } catch {
    return undefined
  }
}
