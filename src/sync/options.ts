/** Validates the option values for acquiring locks and other sync resources. */
import { NitroError, checkTimeout, utf8 } from '../../base/index.ts'
import { defaultLimits } from '../../execution/codec.ts'
import type { SyncMode, SyncResource } from '../../execution/codec.ts'
import type { AcquireOptions, Session } from '../api/index.ts'
import { checkMs } from './names.ts'

/** The default time to live. */
export const timeToLiveMs = 10_000

/** The resource that an acquisition asks for, and how. */
export interface AcquireRequest {
  readonly resource: SyncResource
  readonly mode: SyncMode
  readonly capacity: number
  readonly value?: Uint8Array | undefined
}

/** Checks all options of an acquisition. Throws `InvalidArgument`, `KeyTooLarge`, `ValueTooLarge`. */
export function checkAcquire({ value }: Pick<AcquireRequest, 'value'>, options: AcquireOptions): void {
  checkTimes(options)
  if (options.timeoutMs !== undefined) checkTimeout(options.timeoutMs)
  checkSignal(options.signal)
  checkSession(options.session)
  checkLabel(options.label)
  const limit = defaultLimits.syncValueBytes
  if (value === undefined || value.length <= limit) return
  throw new NitroError('ValueTooLarge', `the value has ${value.length} bytes; at most ${limit} are allowed`, {
    details: { bytes: value.length, limit },
  })
}

/** Checks the times of an acquisition, in the same way for memory and for a cluster. Throws `InvalidArgument`. */
export function checkTimes({ ttlMs, maxHoldMs, waitMs }: Pick<AcquireOptions, 'ttlMs' | 'maxHoldMs' | 'waitMs'>): void {
  const { leaseTtlMsMin, leaseTtlMsMax } = defaultLimits
  // A lease lasts at least `leaseTtlMsMin`. A shorter `ttlMs` is refused, because the lock would silently last longer than requested.
  checkMs(ttlMs, 'ttlMs', leaseTtlMsMin, leaseTtlMsMax)
  checkMs(maxHoldMs, 'maxHoldMs', 1, leaseTtlMsMax)
  if (waitMs !== Infinity) checkMs(waitMs, 'waitMs', 0)
}

/**
 * The error when `waitMs` has elapsed. Its detail `waitMs` distinguishes it from the timeout of an unresponsive cluster.
 */
export function waitTimeoutError(waitMs: number | undefined): NitroError {
  const message = waitMs === 0 ? 'others hold it, or wait for it' : `not granted within ${waitMs} ms`
  return new NitroError('Timeout', message, { executed: 'no', details: { waitMs: waitMs ?? 0 } })
}

/** Throws `InvalidArgument` unless `signal` is an abort signal or undefined. */
export function checkSignal(signal: AbortSignal | undefined): void {
  if (signal === undefined || isSignal(signal)) return
  throw new NitroError('InvalidArgument', 'signal must be an AbortSignal')
}

/** Throws `InvalidArgument` unless `value` is a function. */
export function checkFunction(value: unknown, what: string): void {
  if (typeof value === 'function') return
  throw new NitroError('InvalidArgument', `${what} must be a function, not ${typeof value}`)
}

function checkSession(session: Session | undefined): void {
  if (session === undefined || isSignal(session?.signal)) return
  throw new NitroError('InvalidArgument', 'session must be one that was opened by session()')
}

function checkLabel(label: string | undefined): void {
  if (label === undefined) return
  if (typeof label !== 'string') throw new NitroError('InvalidArgument', `label must be a string, not ${typeof label}`)
  const limit = defaultLimits.syncNameBytes
  const bytes = utf8(label).length
  if (bytes <= limit) return
  const message = `the label has ${bytes} bytes; at most ${limit} are allowed`
  throw new NitroError('KeyTooLarge', message, { details: { bytes, limit } })
}

/** Checks the methods of a signal, not its class, because the signal may come from another realm. */
function isSignal(signal: AbortSignal | undefined): boolean {
  return typeof signal?.aborted === 'boolean' && typeof signal.addEventListener === 'function'
}
