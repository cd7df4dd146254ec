/** Validates the options that streams and queues share. Every function throws `InvalidArgument`. */
import { NitroError, OptionRules, checkObject, timerMsMax } from '../../base/index.ts'
import { streamLimits } from '../../execution/codec.ts'
import type { NewStreamEvent, Schema } from '../api/index.ts'
import { isDate } from './codecs/dates.ts'
import type { RetryPolicy } from './retries.ts'
import { wrongOption } from './wrong-option.ts'

/** The pauses between the attempts at an event or a job. */
export interface BackoffOptions {
  /** The first pause in milliseconds. Default 100. */
  readonly initialMs?: number | undefined
  /** The longest pause in milliseconds. Default 30,000, or `initialMs` if that is more. */
  readonly maxMs?: number | undefined
  /** How much longer each pause is than the one before; at least 1. Default 2. */
  readonly factor?: number | undefined
}

interface RetryOptions {
  readonly attempts?: number | undefined
  readonly retryForMs?: number | undefined
  readonly backoff?: BackoffOptions | undefined
}

export interface DueOptions {
  readonly delayMs?: number | undefined
  readonly at?: Date | undefined
}

const defaultRetryForMs = 3_600_000

const backoffRules = new OptionRules<BackoffOptions>(
  { initialMs: 'any', maxMs: 'any', factor: 'any' },
  { strict: true },
)

export function readRetryPolicy({ attempts, retryForMs, backoff = {} }: RetryOptions): RetryPolicy {
  checkObject(backoff, 'backoff', '{ initialMs: 1000, maxMs: 60_000 }')
  backoffRules.check(backoff, 'backoff')
  const { initialMs = 100, factor = 2 } = backoff
  whole(initialMs, 'backoff.initialMs', 1, timerMsMax)
  const { maxMs = Math.max(30_000, initialMs) } = backoff
  if (!Number.isFinite(factor) || factor < 1) throw wrongOption('backoff.factor', factor, 'a number from 1 on')
  const usualMs = attempts === undefined ? defaultRetryForMs : Infinity
  return {
    attempts: attempts === undefined ? Infinity : whole(attempts, 'attempts', 1),
    retryForMs: retryForMs === undefined ? usualMs : whole(retryForMs, 'retryForMs', 1),
    initialMs,
    maxMs: whole(maxMs, 'backoff.maxMs', backoff.initialMs ?? 1, timerMsMax),
    factor,
  }
}

/** When the events of an append are due; undefined if they are not delayed. */
export function readDue({ delayMs, at }: DueOptions): Pick<NewStreamEvent, 'delayMs' | 'dueAtMs'> | undefined {
  if (at !== undefined) {
    if (!isDate(at) || Number.isNaN(at.getTime())) throw wrongOption('at', at, 'a valid Date')
    if (delayMs !== undefined) throw new NitroError('InvalidArgument', 'an append takes delayMs or at, not both')
    return { dueAtMs: Math.max(0, at.getTime()) }
  }
  if (delayMs === undefined) return undefined
  if (!Number.isFinite(delayMs) || delayMs > streamLimits.dueMs)
    throw wrongOption('delayMs', delayMs, 'a number of milliseconds')
  return delayMs > 0 ? { delayMs: Math.ceil(delayMs) } : undefined
}

export function checkTimeout(timeoutMs: unknown): number {
  if (typeof timeoutMs === 'number' && timeoutMs > 0 && timeoutMs <= timerMsMax) return timeoutMs
  throw wrongOption('timeoutMs', timeoutMs, `above 0 and at most ${timerMsMax}`)
}

export function checkSignal(signal: unknown): void {
  if (signal !== undefined && !(signal instanceof AbortSignal)) throw wrongOption('signal', signal, 'an AbortSignal')
}

export function whole(value: unknown, name: string, least: number, most = Number.MAX_SAFE_INTEGER): number {
  if (typeof value === 'number' && Number.isSafeInteger(value) && value >= least && value <= most) return value
  const range = most === Number.MAX_SAFE_INTEGER ? `from ${least} on` : `from ${least} to ${most}`
  throw wrongOption(name, value, `a whole number ${range}`)
}

export function checkSchema(schema: unknown): void {
  if (schema !== undefined && typeof (Object(schema) as Partial<Schema>)['~standard']?.validate !== 'function') {
    throw wrongOption('schema', schema, 'a Standard Schema, such as one of zod')
  }
}
