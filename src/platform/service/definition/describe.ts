/** The types of a service's self-description, which lists its endpoints with their JSON Schemas. */
import type { FileDescriptor } from '../codecs/protobuf-descriptors.ts'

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

/** A `.proto` file of a service, for gRPC reflection. */
export interface ProtoDescription {
  /** The file, followed by its imports. */
  readonly files: readonly FileDescriptor[]
  /** The rpcs that have handlers. `name` is `package.Service.Method`. */
  readonly methods: readonly { readonly name: string; readonly endpoint: string }[]
}

/**
 * The built-in endpoint that returns a service's {@link Description}. It requires a call permission like any other. The
 * input `{ protos: true }` adds `protos`, a list of {@link ProtoDescription}.
 */
export const describeEndpoint = 'nitro.describe'
