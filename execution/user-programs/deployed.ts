/** `deployed`, with which users describe a deployed WebAssembly program so that its calls are type-checked. */
import { NitroError } from '../../base/index.ts'
import type { TypedMethods, TypedProgram, TypedQueries } from './define-program.ts'
import type { ReadView } from './program.ts'

/** Maps interfaces to plain object types, because TypeScript does not accept an interface as a `Value`. */
type Plain<T> = T extends Uint8Array ? T : { [Field in keyof T]: Plain<T[Field]> }

/**
 * Converts the functions of an interface to program functions. All are typed as queries, whose call options include
 * those of methods.
 */
type FunctionsOf<Calls> = {
  readonly [Name in keyof Calls]: Calls[Name] extends (...args: infer Args) => infer Result
    ? (view: ReadView, ...args: Args) => Plain<Awaited<Result>>
    : never
}

/** The names of a deployed program's functions: those that go through the log, and those that are asked as queries. */
export interface DeployedCalls<Calls> {
  readonly methods?: readonly (keyof Calls & string)[]
  readonly queries?: readonly (keyof Calls & string)[]
}

/**
 * Describes a deployed program for the option `programs`, so that its calls are typed. It contains no code, and nothing
 * compares it with the module. The name appears twice, because TypeScript cannot infer one type argument when another
 * is explicit: `deployed<Counter, 'counter'>('counter', { methods: ['add'], queries: ['count'] })`. Throws
 * `InvalidArgument` for a function that is in both lists.
 */
export function deployed<Calls, Name extends string>(
  name: Name,
  { methods = [], queries = [] }: DeployedCalls<Calls>,
): TypedProgram<Name, TypedMethods, Extract<FunctionsOf<Calls>, TypedQueries>> {
  const both = queries.find((query) => methods.includes(query))
  if (both !== undefined) throw new NitroError('InvalidArgument', `program ${name}: ${both} is a method and a query`)
  const tableOf = (names: readonly string[]): Record<string, () => void> =>
    Object.fromEntries(names.map((one) => [one, () => undefined]))
  return Object.freeze({ name, version: 1, methods: tableOf(methods), queries: tableOf(queries), isDeployed: true })
}
