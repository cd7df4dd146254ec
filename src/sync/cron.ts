/**
 * Computes the run times of a scheduled job from a cron expression. `Date` is used only for conversion: nothing here
 * reads the clock.
 *
 * Summer time follows cron(8). Croner's own rule for fixed times differs: it leaves out ranges with steps, and drops a
 * time in a skipped hour that ends at midnight.
 */
import { Cron, CronDate } from 'croner'
import { NitroError, messageOf } from '../../base/index.ts'
import type { OnceOptions } from '../api/index.ts'
import type { Schedule } from './schedule.ts'

const dayMs = 86_400_000

/** Makes the schedule of a cron expression. Throws `InvalidArgument`. */
export function cronOf({ cron: given = '', timeZone = 'UTC' }: OnceOptions): Schedule {
  try {
    // Croner reads a Sunday at the end of a range as 7, which would make this range the whole week.
    const cron = given.replaceAll(/\bsun-sun\b/gi, '0-0')
    const pattern = new Cron(cron, { timezone: timeZone, paused: true, sloppyRanges: true })
    const fields = pattern.getPattern()?.trim().split(/\s+/)
    // Croner does not check where a step such as `70/5` starts, and would search a thousand years for that minute.
    if (fields !== undefined) new Cron(fields.join(' ').replaceAll(/(\d)\/\d+/g, '$1')).stop()
    const next =
      fields !== undefined && hasFixedTimes(fields)
        ? onceForEach(timesOf(new Cron(cron, { utcOffset: 0, sloppyRanges: true })), timeZone)
        : timesOf(pattern)
    // An unknown time zone throws only at the first use.
    next(0)
    return next
  } catch (error) {
    throw new NitroError('InvalidArgument', `cron ${JSON.stringify(given)}: ${messageOf(error)}`, { cause: error })
  }
}

function timesOf(pattern: Cron): Schedule {
  return (afterMs) => pattern.nextRun(new Date(afterMs))?.getTime()
}

/** Whether neither the minute nor the hour begins with a wildcard. A step without an end, such as `0/5`, counts as one. */
function hasFixedTimes(fields: readonly string[]): boolean {
  const minuteAt = fields.length === 5 ? 0 : 1
  return !fields.slice(minuteAt, minuteAt + 2).some((field) => /^(?:[*?]|\d*\/)/.test(field))
}

/** Turns local times into the moments at which the clocks of a zone first reach or pass them. */
function onceForEach(localTimes: Schedule, zone: string): Schedule {
  return (afterMs) => {
    for (let localMs = localTimes(localTime(afterMs, zone)); localMs !== undefined; localMs = localTimes(localMs)) {
      const timeMs = firstReached(localMs, zone)
      if (timeMs > afterMs) return timeMs
    }
    return undefined
  }
}

function firstReached(localMs: number, zone: string): number {
  const byOffsetAt = (timeMs: number): number => localMs - (localTime(timeMs, zone) - timeMs)
  const candidates = [byOffsetAt(localMs - dayMs), byOffsetAt(localMs + dayMs)]
  const exactMs = candidates.find((timeMs) => localTime(timeMs, zone) === localMs)
  if (exactMs !== undefined) return exactMs
  // The clocks skip this time. They change at a whole minute between the candidates.
  let timeMs = Math.floor(Math.min(...candidates) / 60_000) * 60_000
  while (localTime(timeMs, zone) < localMs) timeMs += 60_000
  return timeMs
}

/** What the clocks of a zone show, in whole seconds, as if it were UTC. */
function localTime(timeMs: number, zone: string): number {
  const { year, month, day, hour, minute, second } = new CronDate(new Date(timeMs), zone)
  return Date.UTC(year, month, day, hour, minute, second)
}
