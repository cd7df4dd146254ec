/** JSON Schemas of schemas, for people and tools that read what a service takes. */
import type { Schema } from './contract.ts'
import type { JsonSchema } from './describe.ts'

type Side = 'input' | 'output'

/** Standard JSON Schema (https://standardschema.dev/json-schema): how a schema of any library tells its JSON Schema. */
type Converter = Readonly<Record<Side, (options: ConverterOptions) => unknown>>

interface ConverterOptions {
  readonly target: 'draft-2020-12'
  readonly libraryOptions?: Readonly<Record<string, unknown>>
}

/** What the libraries want to hear, so that a part that JSON Schema lacks, such as a date, becomes `{}` instead of an error. */
const lenient = { unrepresentable: 'any', errorMode: 'ignore' } as const

/**
 * The JSON Schema of what goes into a schema, or comes out of it. `{}` if the schema's library does not know: valibot says it for schemas
 * that went through `toStandardJsonSchema` of `@valibot/to-json-schema`. Never throws.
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
