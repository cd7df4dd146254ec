/** Repeats the operations that a record store has aborted because of concurrent ones, such as serialization failures. */
import { Backoff, NitroError, isNitroError } from '../../../../base/index.ts'
import type { Random, Scheduler } from '../../../../base/index.ts'
import { retry } from '../../../waiting/index.ts'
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
    read: (id) => retryAborted(() => table.read(id), ports),
    rows: (span) => retryAborted(() => table.rows(span), ports),
    entries: (span) => retryAborted(() => table.entries(span), ports),
    change: (change) => retryAborted(() => table.change(change), ports),
  }
}

export function retryAborted<T>(run: () => Promise<T>, { scheduler, random }: RetryPorts): Promise<T> {
  const backoff = new Backoff(pauseMsMin, pauseMsMax, random)
  return retry(scheduler, run, (error, retries) => {
    if (!isNitroError(error, 'Conflict')) throw error
    if (retries + 1 < attemptsMax) return backoff.nextMs()
    // To callers, `Conflict` would mean that the record has another version.
    const message = `${error.message} (${attemptsMax} attempts were aborted; try again later)`
    throw new NitroError('Unavailable', message, { cause: error.cause })
  })
}
