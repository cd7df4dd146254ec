/**
 * Enforces determinism in the methods of replicated programs. While a method runs, functions whose results differ
 * between nodes (clocks, randomness, timers, I/O) are replaced by stubs that throw.
 *
 * Methods are synchronous, so no other code ever calls the stubs. The guard catches mistakes, not malice: it cannot
 * replace a function that a module has already copied (`const { now } = Date`, or a named import from a Node module).
 */
import { NitroError } from '../../base/index.ts'
import type { MethodGuard } from '../../execution/index.ts'

/**
 * The functions to replace: the name of each, the object that holds it, and a setter. Each function has a setter of its own,
 * because a shared setter with the name as an argument takes twice as long. Functions that this runtime does not have are skipped.
 */
const alwaysForbidden: readonly ForbiddenFunction[] = [
  ['setTimeout', world, (on, it) => (on['setTimeout'] = it)],
  ['setInterval', world, (on, it) => (on['setInterval'] = it)],
  ['setImmediate', world, (on, it) => (on['setImmediate'] = it)],
  ['queueMicrotask', world, (on, it) => (on['queueMicrotask'] = it)],
  ['fetch', world, (on, it) => (on['fetch'] = it)],
  ['Math.random', () => Math, (on, it) => (on['random'] = it)],
  ['Date.now', () => globalThis.Date, (on, it) => (on['now'] = it)],
  ['Temporal.Now.instant', temporalNow, (on, it) => (on['instant'] = it)],
  ['Temporal.Now.timeZoneId', temporalNow, (on, it) => (on['timeZoneId'] = it)],
  ['Temporal.Now.plainDateISO', temporalNow, (on, it) => (on['plainDateISO'] = it)],
  ['Temporal.Now.plainTimeISO', temporalNow, (on, it) => (on['plainTimeISO'] = it)],
  ['Temporal.Now.plainDateTimeISO', temporalNow, (on, it) => (on['plainDateTimeISO'] = it)],
  ['Temporal.Now.zonedDateTimeISO', temporalNow, (on, it) => (on['zonedDateTimeISO'] = it)],
  ['performance.now', () => prototypeOf('performance'), (on, it) => (on['now'] = it)],
  ['crypto.getRandomValues', () => prototypeOf('crypto'), (on, it) => (on['getRandomValues'] = it)],
  ['crypto.randomUUID', () => prototypeOf('crypto'), (on, it) => (on['randomUUID'] = it)],
  ['crypto.randomBytes', () => moduleOf('crypto'), (on, it) => (on['randomBytes'] = it)],
  ['crypto.randomInt', () => moduleOf('crypto'), (on, it) => (on['randomInt'] = it)],
  ['crypto.randomUUID', () => moduleOf('crypto'), (on, it) => (on['randomUUID'] = it)],
  ['crypto.randomUUIDv7', () => moduleOf('crypto'), (on, it) => (on['randomUUIDv7'] = it)],
  ['crypto.randomFillSync', () => moduleOf('crypto'), (on, it) => (on['randomFillSync'] = it)],
  ['process.hrtime', () => part(globalThis, 'process'), (on, it) => (on['hrtime'] = it)],
  ['process.nextTick', () => part(globalThis, 'process'), (on, it) => (on['nextTick'] = it)],
]

/** Functions that are slower to replace and rarely used by mistake. They are replaced only where every method runs twice. */
const forbiddenIfStrict: readonly ForbiddenFunction[] = [
  ['process.uptime', () => part(globalThis, 'process'), (on, it) => (on['uptime'] = it)],
  ['process.cpuUsage', () => part(globalThis, 'process'), (on, it) => (on['cpuUsage'] = it)],
  ['os.uptime', () => moduleOf('os'), (on, it) => (on['uptime'] = it)],
  ['performance.mark', () => prototypeOf('performance'), (on, it) => (on['mark'] = it)],
  ['performance.toJSON', () => prototypeOf('performance'), (on, it) => (on['toJSON'] = it)],
  ['performance.timeOrigin', () => prototypeOf('performance'), (on, it) => putGetter(on, 'timeOrigin', it)],
  ['Event.timeStamp', () => prototypeIn('Event'), (on, it) => putGetter(on, 'timeStamp', it)],
  ['File.lastModified', () => prototypeIn('File'), (on, it) => putGetter(on, 'lastModified', it)],
  ['PerformanceEntry.startTime', () => prototypeIn('PerformanceEntry'), (on, it) => putGetter(on, 'startTime', it)],
  ['process.cwd', () => part(globalThis, 'process'), (on, it) => (on['cwd'] = it)],
  ['fs.openSync', () => moduleOf('fs'), (on, it) => (on['openSync'] = it)],
  ['fs.readFileSync', () => moduleOf('fs'), (on, it) => (on['readFileSync'] = it)],
  ['fs.writeFileSync', () => moduleOf('fs'), (on, it) => (on['writeFileSync'] = it)],
  ['fs.existsSync', () => moduleOf('fs'), (on, it) => (on['existsSync'] = it)],
  ['fs.statSync', () => moduleOf('fs'), (on, it) => (on['statSync'] = it)],
  ['fs.readdirSync', () => moduleOf('fs'), (on, it) => (on['readdirSync'] = it)],
  ['child_process.execSync', () => moduleOf('child_process'), (on, it) => (on['execSync'] = it)],
  ['child_process.spawnSync', () => moduleOf('child_process'), (on, it) => (on['spawnSync'] = it)],
]

type AnyFunction = (this: unknown, ...args: unknown[]) => unknown
type Holder = Record<string, unknown>
type Put = (on: Holder, it: unknown) => void
type ForbiddenFunction = readonly [what: string, holder: () => unknown, put: Put]

interface Replacement {
  readonly holder: Holder
  readonly put: Put
  readonly original: unknown
  readonly stub: unknown
}

/** Replaces all functions at once, and puts them back at once. */
class SwappingGuard implements MethodGuard {
  private readonly forbidden: readonly ForbiddenFunction[]
  private replacements: readonly Replacement[] | undefined
  private inside = false
  private used: string | undefined

  constructor(forbidden: readonly ForbiddenFunction[]) {
    this.forbidden = forbidden
  }

  enter(): void {
    this.replacements ??= this.makeReplacements()
    this.inside = true
    this.used = undefined
    for (const { holder, put, stub } of this.replacements) put(holder, stub)
  }

  leave(): string | undefined {
    for (const { holder, put, original } of this.replacements ?? []) put(holder, original)
    this.inside = false
    return this.used
  }

  private makeReplacements(): Replacement[] {
    const replacements: Replacement[] = []
    for (const [what, holderOf, put] of this.forbidden) {
      const holder = holderOf() as Holder | undefined
      const name = what.slice(what.lastIndexOf('.') + 1)
      const original = holder === undefined ? undefined : swappable(holder, name)
      if (holder === undefined || original === undefined) continue
      replacements.push({ holder, put, original, stub: this.stub(original, what) })
    }
    const { Date: original } = globalThis
    replacements.push({
      holder: globalThis,
      put: (on, it) => (on['Date'] = it),
      original,
      stub: this.stubDate(original),
    })
    return replacements
  }

  /** A replacement that throws while a method runs. If a method keeps it and calls it later, it works as the original. */
  private stub(original: AnyFunction, what: string): AnyFunction {
    const { refuse } = this
    const stub = function (this: unknown, ...args: unknown[]): unknown {
      refuse(what)
      return new.target === undefined ? original.apply(this, args) : (Reflect.construct(original, args) as unknown)
    }
    // `process.hrtime.bigint` and the like.
    for (const [name, inner] of Object.entries(original)) {
      if (typeof inner === 'function')
        Object.assign(stub, { [name]: this.stub(inner as AnyFunction, `${what}.${name}`) })
    }
    return stub
  }

  /** A replacement for `Date` that makes dates from numbers and fields, but not from the current time. */
  private stubDate(original: DateConstructor): unknown {
    const { refuse } = this
    const stub = function (...args: unknown[]): unknown {
      if (new.target === undefined || args.length === 0) refuse('Date')
      if (new.target === undefined) return original()
      return Reflect.construct(original, args, new.target === (stub as unknown) ? original : new.target) as unknown
    }
    stub.prototype = original.prototype as unknown
    const now = this.stub(original.now, 'Date.now')
    return Object.assign(stub, { now, UTC: original.UTC, parse: original.parse })
  }

  private readonly refuse = (what: string): void => {
    if (!this.inside) return
    this.used ??= what
    throw new NitroError('NonDeterministic', `${what} differs between nodes`, { details: { what } })
  }
}

/** The normal guard: no clock, no randomness, no timers, no network. It replaces functions of the whole process. */
export const methodGuard: MethodGuard = new SwappingGuard(alwaysForbidden)

/** As {@link methodGuard}, but files and other processes can't be used either. */
export const strictMethodGuard: MethodGuard = new SwappingGuard([...alwaysForbidden, ...forbiddenIfStrict])

function world(): unknown {
  return globalThis
}

/** The function of a property, or its getter, if it can be replaced. */
function swappable(holder: Holder, name: string): AnyFunction | undefined {
  const own = Object.getOwnPropertyDescriptor(holder, name)
  const found: unknown = own?.writable === true ? own.value : own?.configurable === true ? part(own, 'get') : undefined
  return typeof found === 'function' ? (found as AnyFunction) : undefined
}

function putGetter(holder: Holder, name: string, get: unknown): void {
  Object.defineProperty(holder, name, { get: get as () => unknown })
}

function part(from: object, name: string): unknown {
  return (from as Holder)[name]
}

function temporalNow(): unknown {
  return part(part(globalThis, 'Temporal') ?? {}, 'Now')
}

function prototypeIn(name: string): unknown {
  return part(part(globalThis, name) ?? {}, 'prototype')
}

function prototypeOf(name: string): unknown {
  const value = part(globalThis, name)
  return value === undefined ? undefined : (Object.getPrototypeOf(value) as unknown)
}

/** A module of Node as an object. A replaced function affects all code that calls it through this object. */
function moduleOf(name: string): unknown {
  const process = part(globalThis, 'process') as { getBuiltinModule?: (name: string) => unknown } | undefined
  return process?.getBuiltinModule?.(name)
}
