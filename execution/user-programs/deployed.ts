/** Typed calls of a program that is deployed as WebAssembly. */
import { NitroError } from '../../base/index.ts'
import type { TypedMethods, TypedProgram, TypedQueries } from './define-program.ts'
import type { ReadView } from './program.ts'

/** The same type without interfaces, which TypeScript does not take for values. */
type Plain<T> = T extends Uint8Array ? T : { [Field in keyof T]: Plain<T[Field]> }

/** The functions of an interface as those of a program. They stand as queries, whose options include those of methods. */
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
 * Describes a deployed program for the option `programs`, so that its calls are typed. It brings no code, and nothing compares it with
 * the module. The name stands twice, since TypeScript infers no type argument beside one that is given:
 * `deployed<Counter, 'counter'>('counter', { methods: ['add'], queries: ['count'] })`.
 * Throws `InvalidArgument` for a function that is in both lists.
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
