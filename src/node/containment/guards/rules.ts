/**
 * Decides what a guarded function does in the method that is running. Without `programsFlag` it is refused. With the flag,
 * nothing that a logger needs is refused, because a logger may be enabled on one member only.
 *
 * The state is that of the process, like the functions that are guarded. Methods are synchronous, so only one runs at a time.
 */
import { NitroError, runningProgram } from '../../../../base/index.ts'
import type { GuardedCall } from '../../../../execution/index.ts'
import { engineClock } from './functions.ts'
import type { AnyFunction } from './functions.ts'

type Times = GuardedCall['times']
type LogClock = (times: Times, args: readonly unknown[]) => unknown

export interface RunningMethod {
  /** The log's time, or undefined without `programsFlag`. */
  readonly times: Times | undefined
  readonly isStrict: boolean
  clockReadings: number
  /** The first function that was refused. */
  refused: string | undefined
}

declare const Temporal: { readonly Instant: { fromEpochMilliseconds(ms: number): unknown } }

export const running = runningProgram as { method: RunningMethod | undefined }

/** The log's time stands still during a call, so a method that waits for the clock would never end. */
const clockReadingsMax = 1_000_000

/** These are allowed with the flag. Their callbacks run after the transaction has closed, so they cannot change its outcome. */
export const schedulers: ReadonlySet<string> = new Set([
  'setTimeout',
  'setImmediate',
  'queueMicrotask',
  'process.nextTick',
])

const logClocks: Readonly<Record<string, LogClock>> = {
  'Date.now': ({ wallTime }) => wallTime,
  'Temporal.Now.instant': ({ wallTime }) => Temporal.Instant.fromEpochMilliseconds(wallTime),
  'performance.now': ({ logTime }) => logTime,
  'process.hrtime': ({ logTime }, [since]) => hrtime(logTime, since as readonly number[] | undefined),
  'process.hrtime.bigint': ({ logTime }) => BigInt(logTime) * 1_000_000n,
}

/** Calls a guarded function as the rules say. Outside a method it is the original. Throws `NonDeterministic`. */
export function callGuarded(what: string, original: AnyFunction, self: unknown, args: unknown[]): unknown {
  const { method } = running
  if (method === undefined) return original.apply(self, args)
  const hasFlag = method.times !== undefined
  if (hasFlag && schedulers.has(what)) return original.apply(self, args)
  if (what === engineClock)
    return hasFlag ? refuse(method, 'a request to a node or client') : original.apply(self, args)
  const clock = logClocks[what]
  return clock === undefined ? refuse(method, what) : clock(readTimes(method, what), args)
}

/** The times that a clock shows to a method. Throws `NonDeterministic`. */
export function readTimes(method: RunningMethod, what: string): Times {
  return method.times === undefined || ++method.clockReadings > clockReadingsMax ? refuse(method, what) : method.times
}

/** The arguments that make a `Date` of the present: the log's time in a method, and none outside. Throws `NonDeterministic`. */
export function presentTime(): unknown[] {
  return running.method === undefined ? [] : [readTimes(running.method, 'Date').wallTime]
}

function refuse(method: RunningMethod, what: string): never {
  method.refused ??= what
  throw new NitroError('NonDeterministic', `${what} differs between nodes`, { details: { what } })
}

function hrtime(timeMs: number, [sinceSeconds = 0, sinceNanos = 0]: readonly number[] = []): [number, number] {
  const seconds = Math.floor(timeMs / 1000) - sinceSeconds
  const nanos = (timeMs % 1000) * 1e6 - sinceNanos
  return nanos < 0 ? [seconds - 1, nanos + 1e9] : [seconds, nanos]
}
