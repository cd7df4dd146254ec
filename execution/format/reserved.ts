/**
 * The reserved part of the key space: all keys that begin with a zero byte. Ranges over all keys skip them. The only
 * reserved keys that key-value commands can write, once flag 2 is active, are the *product keys* with the prefix `\0n`,
 * where the platform stores data such as the service registry.
 */
import { NitroError, keyTags, prefixEnd } from '../../base/index.ts'

/** The first key after all reserved keys. Every user key is at or above it. */
export const firstUserKey = '\x01'

const productTag = `\0${keyTags.product}`
const afterProduct = /* @__PURE__ */ prefixEnd(productTag) as string

/** The prefix of the keys in which the machine keeps queues. */
export const queueTag: string = `\0${keyTags.queue}`

/** For a range that shows keys of queues, the product keys that its reader must be allowed to read: all of them. */
export function guardOfQueueKeys(start: string, stop: string | undefined): readonly [string, string] | undefined {
  if (stop === undefined || stop > firstUserKey || stop <= queueTag) return undefined
  return start < queueTag || start.startsWith(queueTag) ? [productTag, afterProduct] : undefined
}

/** Whether a key belongs to the store itself. */
export function isReserved(key: string): boolean {
  return key.charCodeAt(0) === 0
}

/** Whether a key belongs to the product. */
export function isProductKey(key: string): boolean {
  return key.startsWith(productTag)
}

/** Whether all keys of a range belong to the product. */
export function isProductRange(start: string, stop: string | undefined): boolean {
  return isProductKey(start) && stop !== undefined && stop <= afterProduct
}

/**
 * The product keys within a range of reserved keys that begins before them. Undefined for every other range: one that reaches
 * user keys leaves all reserved keys out (`bounds.ts`).
 */
export function spannedProductKeys(start: string, stop: string | undefined): readonly [string, string] | undefined {
  if (start >= productTag || stop === undefined || stop <= productTag || stop > firstUserKey) return undefined
  return [productTag, stop < afterProduct ? stop : afterProduct]
}

/** Whether the key in `bytes[at, end)` belongs to the product. */
export function isProductAt(bytes: Uint8Array, at: number, end: number): boolean {
  return end - at > 1 && bytes[at] === 0 && bytes[at + 1] === productTag.charCodeAt(1)
}

/** The error for an attempt to change a key that only the machine may change. */
export function reservedKey(): NitroError {
  return new NitroError('InvalidArgument', 'keys that begin with a zero byte are reserved', {
    details: { reason: 'reserved' },
  })
}
