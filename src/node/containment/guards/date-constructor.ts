/**
 * Implements the option `guardDateConstructor`: while a method runs, the global `Date` and the `constructor` of every date are
 * the same guarded function. Unlike the usual stub, it also has the name and the other properties of the original.
 */
import { presentTime } from './rules.ts'

const handler: ProxyHandler<DateConstructor> = {
  apply: (original) => String(Reflect.construct(original, presentTime())),
  construct: (original, args, target) =>
    Reflect.construct(original, args.length === 0 ? presentTime() : args, target) as object,
}

const proxies = new WeakMap<DateConstructor, DateConstructor>()
let replaced: { readonly prototype: Date; readonly found: unknown } | undefined

/** Follows the usual swap of `Date` and `Date.now`, which also puts the global back. `original` is the `Date` before that swap. */
export function guardDateConstructor(original: DateConstructor): void {
  if (original === globalThis.Date) return
  const proxy = proxies.get(original) ?? new Proxy(original, handler)
  proxies.set(original, proxy)
  const { prototype } = original
  replaced = { prototype, found: prototype.constructor }
  Reflect.set(prototype, 'constructor', proxy)
  globalThis.Date = proxy
}

export function restoreDateConstructor(): void {
  if (replaced !== undefined) Reflect.set(replaced.prototype, 'constructor', replaced.found)
  replaced = undefined
}
