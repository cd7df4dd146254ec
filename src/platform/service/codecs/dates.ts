/** Creates and recognizes `Date` values for the message codecs. Nothing here reads the clock. */
import { types } from 'node:util'

export function newDate(ms: number): Date {
  return new Date(ms)
}

export function isDate(value: unknown): value is Date {
  return types.isDate(value)
}
