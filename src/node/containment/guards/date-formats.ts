/**
 * Guards `Intl.DateTimeFormat`, which reads the real clock when it is given no date. Replacing its getter is too slow to do for
 * each call, so it gets permanent wrappers, which act only inside a method and only with `programsFlag`.
 */
import type { AnyFunction } from './functions.ts'
import { readTimes, running } from './rules.ts'

/** A formatter returns the same bound `format` each time, and so must its guarded getter. */
const wrappers = new WeakMap<AnyFunction, AnyFunction>()
let isGuarded = false

/** Does nothing in a runtime that lacks `Intl`, or has frozen it. */
export function guardDateFormats(): void {
  if (isGuarded || typeof Intl === 'undefined') return
  isGuarded = true
  const { prototype } = Intl.DateTimeFormat
  const originals = Object.create(null, Object.getOwnPropertyDescriptors(prototype)) as object
  Reflect.set(prototype, 'formatToParts', wrapperOf(Reflect.get(originals, 'formatToParts') as AnyFunction))
  Reflect.defineProperty(prototype, 'format', {
    get(this: unknown): AnyFunction {
      return wrapperOf(Reflect.get(originals, 'format', this) as AnyFunction)
    },
  })
}

function wrapperOf(format: AnyFunction): AnyFunction {
  const wrapper = wrappers.get(format) ?? new Proxy(format, { apply: formatWithLogTime })
  wrappers.set(format, wrapper)
  return wrapper
}

function formatWithLogTime(format: AnyFunction, self: unknown, [date]: readonly unknown[]): unknown {
  const { method } = running
  const readsClock = date === undefined && method?.times !== undefined
  return format.call(self, readsClock ? readTimes(method, 'Intl.DateTimeFormat').wallTime : date)
}
