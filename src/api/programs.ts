/** The public API for calling state machine programs, by name or through functions with inferred types. */
import type { Value } from '../../base/index.ts'
import type { Program, TypedProgram } from '../../execution/index.ts'
import type { ReadOptions, RequestOptions } from './engine.ts'

/** Calls registered programs by name. Arguments and results are canonical values. */
export interface Programs {
  /** Runs a method through the log. */
  call(program: string, method: string, args: Value, options?: RequestOptions): Promise<Value>
  /** Runs a read-only query. */
  query(program: string, method: string, args: Value, options?: ReadOptions): Promise<Value>
}

/** The signature of a call: the arguments of the program's function without its view, and then options. */
type CallOf<F, Options> = F extends (...parameters: infer Parameters) => infer Result
  ? Parameters extends readonly [] | readonly [unknown]
    ? (args?: null, options?: Options) => Promise<Answer<Result>>
    : Parameters extends readonly [unknown, infer Args]
      ? (args: Args, options?: Options) => Promise<Answer<Result>>
      : Parameters extends readonly [unknown, (infer Args)?]
        ? (args?: Args | null, options?: Options) => Promise<Answer<Result>>
        : never
  : never

/** The call resolves with null if the program's function returns nothing. */
type Answer<Result> = Result extends void | undefined ? null : Result

/** The methods and queries of one program, as functions. */
export type ProgramCalls<P> =
  P extends TypedProgram<string, infer Methods, infer Queries>
    ? Calls<Methods, RequestOptions> & Calls<Queries, ReadOptions>
    : never

/** A table whose names are not known to the type system has no typed calls. */
type Calls<Table, Options> = string extends keyof Table
  ? unknown
  : { readonly [Name in keyof Table]: CallOf<Table[Name], Options> }

/**
 * Typed calls for each program in the list that was created with `defineProgram`, by name. Call untyped programs with
 * {@link Programs.call}.
 */
export type ProgramsOf<List extends readonly Program[]> = Programs & {
  readonly [P in List[number] as string extends P['name'] ? never : P['name']]: ProgramCalls<P>
}
