/**
 * Guards the functions that programs import by name from Node's modules. Updating such imports is far too slow to do for each
 * call, so these functions get permanent wrappers, which act only inside a method and only with `programsFlag`.
 */
import { syncBuiltinESMExports } from 'node:module'
import { alwaysGuarded, guardedIfStrict, moduleOf } from './functions.ts'
import type { AnyFunction, Holder } from './functions.ts'
import { callGuarded, running, schedulers } from './rules.ts'

const modules: ReadonlySet<string> = new Set(['child_process', 'crypto', 'fs', 'os', 'process', 'timers'])

/** These are guarded by their wrappers alone. */
const furtherExports: readonly string[] = [
  'crypto.generateKeyPairSync',
  'crypto.generateKeySync',
  'crypto.generatePrimeSync',
  'process.hrtime.bigint',
  'timers.setInterval',
]

const wrappers = new WeakSet<object>()

/** Wraps the exports that are not wrapped yet; with `isStrict`, also those that only test mode refuses. */
export function guardModuleExports(isStrict: boolean): void {
  const wrapped = [
    ...furtherExports.map((what) => wrap(what, false)),
    ...alwaysGuarded.map(([what]) => wrap(what, false)),
    ...(isStrict ? guardedIfStrict : []).map(([what]) => wrap(what, true)),
  ]
  if (wrapped.includes(true)) syncBuiltinESMExports()
}

export function isGuardedExport(value: unknown): boolean {
  return wrappers.has(value as object)
}

/** Returns whether it has changed an export. A proxy keeps the name, length and properties of the function. */
function wrap(what: string, onlyIfStrict: boolean): boolean {
  const [module = '', ...path] = what.split('.')
  const name = path.pop()
  if (name === undefined || !modules.has(module) || schedulers.has(what)) return false
  const holder = path.reduce(
    (outer, part) => outer?.[part] as Holder | undefined,
    moduleOf(module) as Holder | undefined,
  )
  const found = holder?.[name]
  if (holder === undefined || typeof found !== 'function' || wrappers.has(found)) return false
  const wrapper = new Proxy(found as AnyFunction, {
    apply(original, self, args: unknown[]): unknown {
      const { method } = running
      const isGuarded = method?.times !== undefined && (method.isStrict || !onlyIfStrict)
      return isGuarded ? callGuarded(what, original, self, args) : original.apply(self, args)
    },
  })
  wrappers.add(wrapper)
  return Reflect.set(holder, name, wrapper)
}
