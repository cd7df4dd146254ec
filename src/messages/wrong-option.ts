/** Builds the `InvalidArgument` error for an invalid option of the service framework. */
import { NitroError } from '../../base/index.ts'
import { isDate } from './codecs/dates.ts'

/** The message names the option, its value and the expected value. */
export function wrongOption(name: string, value: unknown, must: string): NitroError {
  return new NitroError('InvalidArgument', `${name} is ${shown(value)}; it must be ${must}`, {
    details: { option: name },
  })
}

/** A value in a message: short, on one line. */
function shown(value: unknown): string {
  const kind = typeof value
  if (typeof value === 'number' || value === null || value === undefined) return String(value)
  if (isDate(value)) return Number.isNaN(value.getTime()) ? 'an invalid Date' : 'a Date'
  const text = kind === 'string' ? JSON.stringify(value) : `${kind === 'object' ? 'an' : 'a'} ${kind}`
  return text.length > 80 ? `${text.slice(0, 80)}...` : text
}
