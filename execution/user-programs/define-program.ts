/**
 * `defineProgram`, with which users declare a replicated program so that the arguments and results of its calls are
 * type-checked.
 */
import type { Value } from '../../base/index.ts'
import type { Program, ReadView, Transaction } from './program.ts'
import { checkProgram } from './user-programs.ts'

/** Methods whose second parameter has the type of their arguments, which must be a canonical value. */
export type TypedMethods = Readonly<Record<string, (tx: Transaction, args: never) => Value | void>>

/** Queries whose second parameter has the type of their arguments. */
export type TypedQueries = Readonly<Record<string, (view: ReadView, args: never) => Value | void>>

/** A program that remembers the types of its methods and queries, so that calls of them are checked. */
export interface TypedProgram<
  Name extends string = string,
  Methods extends TypedMethods = TypedMethods,
  Queries extends TypedQueries = TypedQueries,
> extends Program {
  readonly name: Name
  /** Only for the compiler; there is never a value. */
  readonly types?: { readonly methods: Methods; readonly queries: Queries }
}

/** The argument of {@link defineProgram}: a {@link Program} whose functions may declare the types of their arguments. */
export interface ProgramDefinition<Name extends string, Methods extends TypedMethods, Queries extends TypedQueries> {
  /** Latin1, 1 to 64 chars; not `kv`, `session`, `lease`, `sync`, `system`, `auth`, `call`, `query` or `then`. */
  readonly name: Name
  /** A positive integer, raised with every change of behaviour. */
  readonly version: number
  readonly methods: Methods
  /** No query may have the name of a method. */
  readonly queries?: Queries
  /**
   * Up to 8 prefixes, of at most 64 characters, for keys that change often, and whose past nobody needs. These keys, and the events emitted under them,
   * share the short history of queues, so they do not push out the history of other keys. A watch or past read that overlaps
   * a prefix fails with `Compacted` once a change that it needs is dropped, which can be after a second.
   *
   * It takes effect with the first call of a method, and the cluster keeps a prefix for good. Change it only with a new `version`.
   */
  readonly shortHistory?: readonly string[] | undefined
  /**
   * Makes the `constructor` of a date the guarded `Date` in methods, so that both are equal and show the log's time. It can
   * change results, so set or remove it only with a new `version`. Default false.
   */
  readonly guardDateConstructor?: boolean | undefined
}

/**
 * Makes a program whose calls are typed: `node.programs.bank.transfer({ ... })`. The types hold within one code base only: commands
 * come from any client, so a method must still check its arguments.
 * Throws `InvalidArgument` for bad names or a bad version.
 *
 * Declare results with `type`, because TypeScript does not accept an `interface` as a value here. A call without
 * arguments passes `null`, and a method without a result returns `null`.
 */
export function defineProgram<const Name extends string, Methods extends TypedMethods, Queries extends TypedQueries>(
  definition: ProgramDefinition<Name, Methods, Queries>,
): TypedProgram<Name, Methods, Queries> {
  const program = Object.freeze({ ...definition }) as unknown as TypedProgram<Name, Methods, Queries>
  checkProgram(program)
  return program
}
