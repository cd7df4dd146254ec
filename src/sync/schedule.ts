/**
 * Computes the run times of scheduled jobs. Cron support is in a separate file, because its parser would be a fifth of
 * the browser bundle.
 */
import { NitroError } from '../../base/index.ts'
import type { OnceOptions } from '../api/index.ts'
import { checkMs } from './names.ts'

/** Gives the first scheduled time after `afterMs`, both in ms since 1970; undefined after the last scheduled time. */
export type Schedule = (afterMs: number) => number | undefined

/** Makes the schedule that the options describe, that of a cron expression by `cronOf`. Throws `InvalidArgument`. */
export function scheduleOf<Cron>(options: OnceOptions, cronOf: (options: OnceOptions) => Cron): Schedule | Cron {
  const { everyMs, cron } = options
  if ((everyMs === undefined) === (cron === undefined))
    throw new NitroError('InvalidArgument', 'a job needs `everyMs` or `cron`, and not both')
  checkTimeZone(options)
  if (cron !== undefined) return cronOf(options)
  const intervalMs = checkMs(everyMs, 'everyMs', 1) as number
  return (afterMs) => (Math.floor(afterMs / intervalMs) + 1) * intervalMs
}

function checkTimeZone({ cron, timeZone = 'UTC' }: OnceOptions): void {
  // The parser would take the time zone of each machine.
  if (!timeZone) throw new NitroError('InvalidArgument', 'timeZone is empty; name one, or leave it out for UTC')
  if (cron !== undefined || timeZone === 'UTC') return
  throw new NitroError(
    'InvalidArgument',
    'timeZone has no effect on everyMs; leave it out, or use cron for a local time of day',
  )
}

/** The schedule as people read it. Instances compare these texts to see whether a schedule has changed, so the form must stay. */
export function describeSchedule({ everyMs, cron, timeZone = 'UTC' }: OnceOptions): string {
  return cron === undefined ? `every ${everyMs} ms` : `${cron} (${timeZone})`.trim().replaceAll(/\s+/g, ' ')
}

/**
 * Like `cronOf` of `cron.ts`, but loads that file on first use. An invalid expression is therefore reported only to
 * `onError`.
 */
export async function cronLater(options: OnceOptions): Promise<Schedule> {
  return (await import('./cron.ts')).cronOf(options)
}
