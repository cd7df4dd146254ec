/**
 * Lists the functions that are replaced while a method runs. The names are part of results, and old logs must replay to
 * the same results, so a function that is added here may be refused only with `programsFlag`.
 */
import { systemClock } from '../../../../base/index.ts'

export type AnyFunction = (this: unknown, ...args: unknown[]) => unknown
export type Holder = Record<string, unknown>
export type Put = (on: Holder, it: unknown) => void

/**
 * The name of a function, the object that holds it, and a setter. Each function has a setter of its own, because a shared
 * setter with the name as an argument takes twice as long. Functions that this runtime does not have are skipped.
 */
export type GuardedFunction = readonly [what: string, holder: () => unknown, put: Put]

/**
 * The engine's own clock is refused. A request to a node or client reads that clock first. From a method, the
 * request would be repeated by each member and each replay, and would bring the log's time into real deadlines.
 */
export const engineClock = 'systemClock.monotonicMs'

export const alwaysGuarded: readonly GuardedFunction[] = [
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
  [engineClock, () => systemClock, (on, it) => (on['monotonicMs'] = it)],
  // After `Date.now`, which is looked up through it.
  ['Date', world, (on, it) => (on['Date'] = it)],
]

/** Functions that are slower to replace and rarely used by mistake. They are replaced only where every method runs twice. */
export const guardedIfStrict: readonly GuardedFunction[] = [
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

function world(): unknown {
  return globalThis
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
export function moduleOf(name: string): unknown {
  const process = part(globalThis, 'process') as { getBuiltinModule?: (name: string) => unknown } | undefined
  return process?.getBuiltinModule?.(name)
}
