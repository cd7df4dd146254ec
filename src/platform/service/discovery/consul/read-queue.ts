/** Sends reads one at a time, so that they share one connection. */
import { isNitroError } from '../../../../../base/index.ts'
import type { NitroError } from '../../../../../base/index.ts'
import { unlessAborted } from '../../../../waiting/index.ts'

export class ReadQueue {
  private last: Promise<unknown> = Promise.resolve()
  private outage: NitroError | undefined

  /** An outage also fails the reads that wait, or each of them would wait for a silent agent in turn. */
  add<T>(signal: AbortSignal, read: () => Promise<T>): Promise<T> {
    const known = this.outage
    const result = this.last.then(() => (this.outage === known ? read() : Promise.reject(this.outage as Error)))
    this.last = result.catch((error: unknown) => {
      if (isNitroError(error, 'Unavailable')) this.outage = error
    })
    return unlessAborted(result, signal)
  }
}
