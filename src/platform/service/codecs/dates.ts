/** Dates as values of messages. No clock is read here. */
import { types } from 'node:util'

export function newDate(ms: number): Date {
  return new Date(ms)
}

export function isDate(value: unknown): value is Date {
  return types.isDate(value)
}
