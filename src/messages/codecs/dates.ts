/** Creates and recognizes `Date` values for the message codecs. Nothing here reads the clock. */

export function newDate(time: number | string): Date {
  return new Date(time)
}

export function isDate(value: unknown): value is Date {
  if (typeof (value as Partial<Date> | null | undefined)?.getTime !== 'function') return false
  try {
    // This accepts the dates of every realm, and throws for all else.
    Date.prototype.getTime.call(value)
    return true
  } catch {
    return false
  }
}
