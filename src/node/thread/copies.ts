/** Prepares arguments and errors for the structured clone that carries them to another thread. */
import { NitroError, isArrayBuffer, isBytes, isError, isNitroError, messageOf } from '../../../base/index.ts'
import type { ErrorDetails } from '../../../base/index.ts'

/** No argument of a node's methods is nested more deeply. */
const depthMax = 3

/**
 * Copies a caller's value into one that can always be cloned. Whatever is not data becomes an empty object, which the
 * node refuses where it expects data. Bytes are copied, because cloning a view would copy the whole buffer behind it.
 */
export function copyOf(value: unknown, depth = 0): unknown {
  if (typeof value === 'function' || typeof value === 'symbol') return {}
  if (typeof value !== 'object' || value === null) return value
  if (isBytes(value)) return new Uint8Array(value)
  if (isArrayBuffer(value)) return value.slice(0)
  if (depth === depthMax) return {}
  if (Array.isArray(value)) return value.map((item) => copyOf(item, depth + 1))
  const copy: Record<string, unknown> = {}
  for (const name in value) copy[name] = copyOf(Reflect.get(value, name), depth + 1)
  return copy
}

/** An error as plain data. A cloned error would lose its class, code and details. */
export interface ErrorCopy {
  readonly name: string
  readonly message: string
  readonly stack?: string | undefined
  readonly nitro?: Pick<NitroError, 'code' | 'retryable' | 'executed' | 'details'>
  /** `details.key`, if it is hidden from logs. A clone leaves out what is not enumerable. */
  readonly hiddenKey?: ErrorDetails[string] | undefined
  readonly cause?: ErrorCopy | undefined
}

export function copyError(thrown: unknown, depth = 0): ErrorCopy {
  if (!isError(thrown)) return { name: 'Error', message: messageOf(thrown) }
  const { name, message, stack } = thrown
  const cause = thrown.cause === undefined || depth === depthMax ? undefined : copyError(thrown.cause, depth + 1)
  if (!isNitroError(thrown)) return { name, message, stack, cause }
  const { code, retryable, executed, details } = thrown
  const hiddenKey = Object.keys(details).includes('key') ? undefined : details['key']
  return { name, message, stack, cause, hiddenKey, nitro: { code, retryable, executed, details } }
}

export function restoreError({ name, message, stack, nitro, hiddenKey, cause }: ErrorCopy): Error {
  if (nitro && hiddenKey !== undefined) Object.defineProperty(nitro.details, 'key', { value: hiddenKey })
  const options = cause && { cause: restoreError(cause) }
  const error = nitro ? new NitroError(nitro.code, message, { ...nitro, ...options }) : new Error(message, options)
  return Object.assign(error, { name, stack })
}
