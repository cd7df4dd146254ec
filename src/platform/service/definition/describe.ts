/** The types of a service's self-description, which lists its endpoints with their JSON Schemas. */

/** A JSON Schema, draft 2020-12. */
export type JsonSchema = Readonly<Record<string, unknown>>

/** The contract of an endpoint, for people and tools. */
export interface EndpointDescription {
  /** `method`, or `group.method`. */
  readonly name: string
  readonly doc: string | undefined
  readonly reads: boolean
  readonly idempotent: boolean
  readonly timeoutMs: number | undefined
  /** `{}` if any value is allowed, or if the schema library can't produce a JSON Schema. */
  readonly input: JsonSchema
  readonly output: JsonSchema
  readonly manyInputs: boolean
  readonly manyOutputs: boolean
}

/** The contract of a service, for people and tools. */
export interface Description {
  readonly name: string
  readonly version: string
  readonly endpoints: readonly EndpointDescription[]
}

/** The built-in endpoint that returns a service's {@link Description}. It requires a call permission like any other. */
export const describeEndpoint = 'nitro.describe'
