/** Reads the option `foundUntil`, and suggests a value for it. */
import { NitroError } from '../../../base/index.ts'

const hourMs = 3_600_000
const aheadMsMax = 7 * 24 * hourMs
/** A date, alone or with a time and its zone. Docker Compose passes an unquoted time on as `2027-03-01 15:00:00 +0000 UTC`. */
const timePattern =
  /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?) ?(?:Z|UTC|([+-]\d\d):?(\d\d)?(?: \S+)?))?$/i

/** Whether the option counts as left out, as the value of a variable that is unset or empty does. */
export function isLeftOut(given: unknown): boolean {
  return given === undefined || given === null || (typeof given === 'string' && given.trim() === '')
}

/** Returns the time in milliseconds since 1970, or 0 for none. Throws `InvalidArgument`. */
export function readFoundUntil(given: unknown, wallMs: number): number {
  if (isLeftOut(given)) return 0
  const timeMs = given instanceof Date ? given.getTime() : parseTime(given)
  const refuse = (why: string): never => {
    const message = `foundUntil: ${why}; for a first start, write a fixed time such as ${suggestedTime(wallMs)}`
    throw new NitroError('InvalidArgument', message, { details: { option: 'foundUntil' } })
  }
  if (Number.isNaN(timeMs)) refuse(`"${String(given)}" is no time with its zone`)
  if (timeMs - wallMs > aheadMsMax)
    refuse(`${minuteOf(timeMs)} is more than a week ahead of this machine's clock, which shows ${minuteOf(wallMs)}`)
  return Math.max(timeMs, 0)
}

function parseTime(given: unknown): number {
  const match = typeof given === 'string' ? timePattern.exec(given.trim()) : null
  if (match === null) return Number.NaN
  const [, date, time = '00:00', offsetHours = '+00', offsetMinutes = '00'] = match
  return Date.parse(`${date}T${time}${offsetHours}:${offsetMinutes}`)
}

/** A full hour that is one to two hours ahead. It changes rarely, so a message that has it is not logged again and again. */
export function suggestedTime(wallMs: number): string {
  return minuteOf((Math.floor(wallMs / hourMs) + 2) * hourMs)
}

/** A time in UTC, without its seconds. */
export function minuteOf(timeMs: number): string {
  return new Date(timeMs).toISOString().replace(/:\d\d\.\d+Z$/, 'Z')
}
