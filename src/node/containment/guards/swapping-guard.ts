/** Replaces functions of the process with stubs while a method runs, and then puts back what it found. */
import type { GuardedCall, MethodGuard } from '../../../../execution/index.ts'
import { guardDateConstructor, restoreDateConstructor } from './date-constructor.ts'
import type { AnyFunction, GuardedFunction, Holder, Put } from './functions.ts'
import { isGuardedExport } from './module-exports.ts'
import { restoreOutput, unguardOutput } from './output.ts'
import { callGuarded, presentTime, running, schedulers } from './rules.ts'

/** A method can be terminated at any point, even inside `enter` or `leave`, so `leave` may be called at any time and repeatedly. */
export class SwappingGuard implements MethodGuard {
  private readonly functions: readonly GuardedFunction[]
  private readonly isStrict: boolean
  private slots: readonly Slot[] | undefined

  constructor(functions: readonly GuardedFunction[], isStrict: boolean) {
    this.functions = functions
    this.isStrict = isStrict
  }

  enter(call?: GuardedCall): void {
    this.slots ??= this.functions.filter(([, holderOf]) => holderOf() !== undefined).map((one) => new Slot(one))
    const times = call?.hasProgramsFlag === true ? call.times : undefined
    const originalDate = globalThis.Date
    unguardOutput(call, this.isStrict)
    for (const slot of this.slots) slot.swap(times !== undefined)
    if (call?.guardDateConstructor === true) guardDateConstructor(originalDate)
    running.method = { times, isStrict: this.isStrict, clockReadings: 0, refused: undefined }
  }

  leave(): string | undefined {
    const refused = running.method?.refused
    running.method = undefined
    for (const slot of this.slots ?? []) slot.restore()
    restoreDateConstructor()
    restoreOutput()
    return refused
  }
}

/** The property that holds one guarded function. The application may put another function there between two calls. */
class Slot {
  private readonly what: string
  private readonly name: string
  private readonly holderOf: () => unknown
  private readonly put: Put
  private readonly isGetter: boolean
  private readonly isScheduler: boolean
  private holder: Holder
  private found: unknown
  /** The stub for `found`, or undefined if that cannot be replaced. */
  private stub: unknown
  private guardsItself = false
  private isSwapped = false

  constructor([what, holderOf, put]: GuardedFunction) {
    this.what = what
    this.name = what.slice(what.lastIndexOf('.') + 1)
    this.holderOf = holderOf
    this.holder = holderOf() as Holder
    this.put = put
    this.isGetter = this.holder !== globalThis && swappable(this.holder, this.name, 'get') !== undefined
    this.isScheduler = schedulers.has(what)
  }

  swap(hasFlag: boolean): void {
    if (this.isSwapped || (hasFlag && this.isScheduler)) return
    // Fake timers replace the whole of `Date`. The other holders are too slow to look up for each call.
    if (this.what === 'Date.now') this.holder = this.holderOf() as Holder
    const found = this.isGetter ? swappable(this.holder, this.name, 'get') : this.holder[this.name]
    if (found !== this.found) this.adopt(found)
    if (this.stub === undefined || (hasFlag && this.guardsItself)) return
    this.isSwapped = true
    this.put(this.holder, this.stub)
  }

  restore(): void {
    if (!this.isSwapped) return
    this.put(this.holder, this.found)
    this.isSwapped = false
  }

  private adopt(found: unknown): void {
    const { holder, name, what } = this
    const canSwap = this.isGetter || (swappable(holder, name, 'value') ?? swappable(holder, name, 'set')) !== undefined
    if (!canSwap || typeof found !== 'function') this.stub = undefined
    else this.stub = what === 'Date' ? dateStub(found as DateConstructor) : stubOf(found as AnyFunction, what)
    this.guardsItself = isGuardedExport(found)
    this.found = found
  }
}

/** The value, getter or setter of an own property, if that property can be replaced. */
function swappable(holder: Holder, name: string, part: 'value' | 'get' | 'set'): unknown {
  const own = Object.getOwnPropertyDescriptor(holder, name) as Holder | undefined
  return own?.[part === 'value' ? 'writable' : 'configurable'] === true ? own[part] : undefined
}

/** If a method keeps a stub and calls it later, it works as the original. */
function stubOf(original: AnyFunction, what: string): AnyFunction {
  const stub = plainStub(original, what)
  // `process.hrtime.bigint` and the like.
  for (const [name, inner] of Object.entries(original)) {
    if (typeof inner === 'function') Object.assign(stub, { [name]: plainStub(inner as AnyFunction, `${what}.${name}`) })
  }
  return stub
}

function plainStub(original: AnyFunction, what: string): AnyFunction {
  return function (...args) {
    return callGuarded(what, original, this, args)
  }
}

/** A replacement for `Date` that makes dates from numbers and fields, but never from the real time. */
function dateStub(original: DateConstructor): unknown {
  const stub = function (...args: unknown[]): unknown {
    if (new.target === undefined) return String(Reflect.construct(original, presentTime()))
    const target = new.target === (stub as unknown) ? original : new.target
    return Reflect.construct(original, args.length === 0 ? presentTime() : args, target) as unknown
  }
  stub.prototype = original.prototype as unknown
  return Object.assign(stub, { now: plainStub(original.now, 'Date.now'), UTC: original.UTC, parse: original.parse })
}
