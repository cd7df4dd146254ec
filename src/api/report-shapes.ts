/**
 * Makes the reports of a member that may be Byzantine safe to display. The copies have only known fields, with the
 * right types and bounded sizes.
 */
import { NitroError, isBytes } from '../../base/index.ts'
import type { WatchList } from './admin.ts'

/** Returns a copy of the value of `field`. Throws `MalformedFrame`. */
export type Reader = (value: unknown, field: string) => unknown

function malformed(field: string): never {
  throw new NitroError('MalformedFrame', `the node's answer has no valid ${field}`)
}

/** Cuts a text that is longer than any honest member would make it. */
export function clipped(value: string, lengthMax: number): string {
  return value.length > lengthMax ? `${value.slice(0, lengthMax)}…` : value
}

export const number: Reader = (value, field) =>
  typeof value === 'number' && !Number.isNaN(value)
    ? Math.max(0, Math.min(value, Number.MAX_SAFE_INTEGER))
    : malformed(field)
export const boolean: Reader = (value, field) => (typeof value === 'boolean' ? value : malformed(field))
const bytes: Reader = (value, field) => (isBytes(value) ? value.subarray(0, 512) : malformed(field))
export const word: Reader = (value, field) =>
  typeof value === 'string' && /^\w{1,20}$/.test(value) ? value : malformed(field)
export const name: Reader = (value, field) => (typeof value === 'string' ? clipped(value, 260) : malformed(field))
export const sentence: Reader = (value, field) => (typeof value === 'string' ? clipped(value, 2000) : malformed(field))

export function optional(read: Reader): Reader {
  return (value, field) => (value === undefined || value === null ? undefined : read(value, field))
}

export function list(read: Reader, lengthMax = 1000): Reader {
  return (value, field) =>
    Array.isArray(value) ? value.slice(0, lengthMax).map((item) => read(item, field)) : malformed(field)
}

export function record<T>(readers: Record<keyof T, Reader>): Reader {
  return (value, field) => {
    if (typeof value !== 'object' || value === null) return malformed(field)
    const pairs = Object.entries<Reader>(readers).map(
      ([key, read]) => [key, read(Reflect.get(value, key), key)] as const,
    )
    return Object.fromEntries(pairs.filter(([, copy]) => copy !== undefined))
  }
}

/** Throws `MalformedFrame`. */
export function checkedWatches(watches: WatchList): WatchList {
  const watch = record<WatchList['watches'][number]>({
    client: name,
    address: name,
    user: name,
    of: word,
    start: bytes,
    end: bytes,
    behind: number,
    slow: boolean,
  })
  return record<WatchList>({ count: number, slow: number, watches: list(watch) })(watches, 'watches') as WatchList
}
