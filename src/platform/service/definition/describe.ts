/** What a service tells about itself. */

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
  /** `{}` where everything is allowed, or the schema's library can't say. */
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

/** Every service has this endpoint. It answers with the service's {@link Description}; to call it is a right as for others. */
export const describeEndpoint = 'nitro.describe'
