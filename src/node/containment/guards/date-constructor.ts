/**
 * While a method runs, the global `Date` and the `constructor` of every date are the same guarded function, so that libraries
 * recognize dates. Unlike the usual stub, it also has the name and the other properties of the original.
 *
 * Libraries such as rfdc look a value's constructor up in a table, which they may have filled outside of methods. So collections
 * take the guarded function for the original.
 */
import type { AnyFunction, Holder } from './functions.ts'
import { presentTime } from './rules.ts'

const handler: ProxyHandler<DateConstructor> = {
  apply: (original) => String(Reflect.construct(original, presentTime())),
  construct: (original, args, target) =>
    Reflect.construct(original, args.length === 0 ? presentTime() : args, target) as object,
}

/** The functions that search a collection, and what each returns if it finds nothing. */
const lookups: readonly (readonly [holder: object, name: string, missing: unknown])[] = [
  [Map.prototype, 'get', undefined],
  [Map.prototype, 'has', false],
  [Map.prototype, 'delete', false],
  [WeakMap.prototype, 'get', undefined],
  [WeakMap.prototype, 'has', false],
  [Set.prototype, 'has', false],
  [WeakSet.prototype, 'has', false],
  [Array.prototype, 'includes', false],
  [Array.prototype, 'indexOf', -1],
]

interface Replacement {
  readonly holder: object
  readonly name: string
  readonly found: unknown
  readonly stub: unknown
}

const proxies = new WeakMap<DateConstructor, DateConstructor>()
let replaced: readonly Replacement[] = []

/** Follows the usual swap of `Date` and `Date.now`, which also puts the global back. `original` is the `Date` before that swap. */
export function guardDateConstructor(original: DateConstructor): void {
  if (original === globalThis.Date) return
  const proxy = proxies.get(original) ?? new Proxy(original, handler)
  proxies.set(original, proxy)
  replaced = [
    replacement(original.prototype, 'constructor', () => proxy),
    // A library that is first used in a method must also work in queries and in the application afterwards.
    replacement(
      Map.prototype,
      'set',
      (set) =>
        function (this: unknown, key: unknown, value: unknown): unknown {
          return set.call(this, key === proxy ? original : key, value)
        },
    ),
    ...lookups.map(([holder, name, missing]) =>
      replacement(
        holder,
        name,
        (search) =>
          function (this: unknown, key: unknown, from: unknown): unknown {
            const result = search.call(this, key, from)
            return key === proxy && result === missing ? search.call(this, original, from) : result
          },
      ),
    ),
  ]
  for (const { holder, name, stub } of replaced) Reflect.set(holder, name, stub)
  globalThis.Date = proxy
}

export function restoreDateConstructor(): void {
  if (replaced.length === 0) return
  for (const { holder, name, found } of replaced) Reflect.set(holder, name, found)
  replaced = []
}

function replacement(holder: object, name: string, stubOf: (found: AnyFunction) => unknown): Replacement {
  const found = (holder as Holder)[name] as AnyFunction
  return { holder, name, found, stub: stubOf(found) }
}
