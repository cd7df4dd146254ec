/** Repeats the operations that a record store has aborted because of concurrent ones, such as serialization failures. */
import { Backoff, NitroError, isNitroError } from '../../../../base/index.ts'
import type { Random, Scheduler } from '../../../../base/index.ts'
import { pause } from '../../../waiting/index.ts'
import type { TableStore } from './store.ts'

/** The pauses add up to between 6 and 13 s. */
const attemptsMax = 20
const pauseMsMin = 5
const pauseMsMax = 1_000

export interface RetryPorts {
  readonly scheduler: Scheduler
  readonly random: Random
}

/** Each method throws `Unavailable` if all its attempts are aborted. */
export function withRetries(table: TableStore, ports: RetryPorts): TableStore {
  return {
    read: (id) => retry(() => table.read(id), ports),
    rows: (span) => retry(() => table.rows(span), ports),
    entries: (span) => retry(() => table.entries(span), ports),
    change: (change) => retry(() => table.change(change), ports),
  }
}

export async function retry<T>(run: () => Promise<T>, { scheduler, random }: RetryPorts): Promise<T> {
  let backoff: Backoff | undefined
  for (let attempt = 1; ; attempt++) {
    try {
      return await run()
    } catch (error) {
      if (!isNitroError(error, 'Conflict')) throw error
      // To callers, `Conflict` would mean that the record has another version.
      if (attempt === attemptsMax) {
        const message = `${error.message} (${attemptsMax} attempts were aborted; try again later)`
        throw new NitroError('Unavailable', message, { cause: error.cause })
      }
    }
    backoff ??= new Backoff(random, pauseMsMin, pauseMsMax)
    await pause(scheduler, backoff.nextMs())
  }
}
