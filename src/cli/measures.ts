/** Parses durations, and formats them and sizes. The CLI's flags and tables use the same notation: `90s`, `7d`, `64M`. */
import { sizeUnits, timeUnits } from '../server/index.ts'

export { millisecondsOf } from '../server/index.ts'

export const mebibyte: number = sizeUnits.M

/**
 * Formats an elapsed time in the largest unit that fits: `4s`, `12m`, `3h`, `9d`. A negative time, caused by clock
 * skew, is shown as `0s`.
 */
export function shortTime(ms: number): string {
  const [unit, size] = Object.entries(timeUnits).find(([, one]) => one >= 1000 && one <= ms) ?? ['s', 1000]
  return `${Math.floor(Math.max(0, ms) / size)}${unit}`
}

/** Formats a configured duration in the largest unit that represents it exactly: `90m`, `7d`. */
export function exactTime(ms: number): string {
  const [unit, size] = Object.entries(timeUnits).find(([, one]) => one <= ms && ms % one === 0) ?? ['ms', 1]
  return `${ms / size}${unit}`
}

/** In the largest unit that fits, with at most one decimal: `512B`, `1.4K`, `64M`. */
export function shortSize(bytes: number): string {
  const [unit, size] = Object.entries(sizeUnits).find(([, one]) => one <= bytes) ?? ['B', 1]
  return `${Math.round((bytes / size) * 10) / 10}${unit}`
}

/** Rounds down, so that only a full quota is `100%`. */
export function percent(part: number, whole: number): string {
  return `${Math.floor((100 * part) / whole)}%`
}

/** A field that is a plain value in JSON, and a text with its unit in tables. */
export class Measure {
  readonly json: number | string
  readonly text: string

  private constructor(json: number | string, text: string) {
    this.json = json
    this.text = text
  }

  /** For a field whose name ends with `Bytes`. */
  static size(bytes: number): Measure {
    return new Measure(bytes, shortSize(bytes))
  }

  /** For a field whose name ends with `Ms`. */
  static time(ms: number): Measure {
    return new Measure(ms, exactTime(ms))
  }

  /** Like {@link time}, but rounded down in tables. */
  static elapsed(ms: number): Measure {
    return new Measure(ms, shortTime(ms))
  }

  /** A point in time: ISO 8601 in UTC, or how long ago it was. */
  static moment(atMs: number, nowMs: number): Measure {
    // The date may be invalid, because any user who can write a service's keys can store any number there.
    return new Measure(new Date(atMs).toJSON() ?? '', `${shortTime(nowMs - atMs)} ago`)
  }
}
