/** What a service is defined by: endpoints with the schemas of their messages. */

/** A schema of any library that follows Standard Schema (https://standardschema.dev), such as zod, valibot or arktype. */
export interface Schema<Input = unknown, Output = Input> {
  readonly '~standard': {
    readonly version: 1
    readonly vendor: string
    readonly validate: (value: unknown) => SchemaResult<Output> | Promise<SchemaResult<Output>>
    readonly types?: { readonly input: Input; readonly output: Output } | undefined
  }
}

/** What a schema makes of a value: another value, or issues. */
export type SchemaResult<Output> =
  | { readonly value: Output; readonly issues?: undefined }
  | { readonly issues: readonly SchemaIssue[] }

/** What is wrong with a value, and where in it. */
export interface SchemaIssue {
  readonly message: string
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined
}

/** That side of a call is any number of messages: an AsyncIterable. */
export interface Many<S extends Schema = Schema> {
  readonly many: S
}

/** The contract of one endpoint. */
export interface Endpoint {
  /** Default: anything. */
  readonly input?: Schema | Many | undefined
  readonly output?: Schema | Many | undefined
  /** The call changes nothing: it may be made by GET, and is repeated when it may have run. */
  readonly reads?: boolean | undefined
  /** The call may run twice without harm. */
  readonly idempotent?: boolean | undefined
  /** How long a call may take, in milliseconds. Default: that of the caller's app. */
  readonly timeoutMs?: number | undefined
  /** One sentence for people. */
  readonly doc?: string | undefined
}

/** The endpoints of a service by their names. */
export type Endpoints = Readonly<Record<string, Endpoint>>

/** A service's contract, which both sides import. */
export interface Definition<E extends Endpoints = Endpoints> {
  readonly name: string
  readonly endpoints: E
}
