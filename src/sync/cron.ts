/**
 * Computes the run times of a scheduled job from a cron expression. `Date` is used only for conversion: nothing here
 * reads the clock.
 */
import { Cron } from 'croner'
import { NitroError, messageOf } from '../../base/index.ts'
import type { OnceOptions } from '../api/index.ts'
import type { Schedule } from './schedule.ts'

/** Makes the schedule of a cron expression. Throws `InvalidArgument`. */
export function cronOf({ cron = '', timeZone = 'UTC' }: OnceOptions): Schedule {
  try {
    const pattern = new Cron(cron, { timezone: timeZone, paused: true })
    const next: Schedule = (afterMs) => pattern.nextRun(new Date(afterMs))?.getTime()
    // An unknown time zone throws only at the first use.
    next(0)
    return next
  } catch (error) {
    throw new NitroError('InvalidArgument', `cron ${JSON.stringify(cron)}: ${messageOf(error)}`, { cause: error })
  }
}
