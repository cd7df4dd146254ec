/**
 * The receipt that a document's `change()` returns. It reports whether the change is still local, anchored (committed)
 * or refused.
 */
import type { Scheduler } from '../../base/index.ts'
import { waitRules } from '../api/codec.ts'
import type { Receipt, ReceiptState, WaitOptions } from '../api/index.ts'
import { withinLimits } from '../waiting/index.ts'

export class ChangeReceipt implements Receipt {
  state: ReceiptState = 'local'
  private revision = 0
  private error: Error | undefined
  private waiting: (() => void)[] = []
  private readonly scheduler: Scheduler
  private readonly awaited: (() => void) | undefined

  /** `awaited` is called when a caller starts waiting for the commit. */
  constructor(scheduler: Scheduler, awaited?: () => void) {
    this.scheduler = scheduler
    this.awaited = awaited
  }

  settle(revision: number): void {
    this.revision = revision
    this.end('anchored')
  }

  /** `state` stays `local` for a change that the log may still get from this device. */
  fail(error: Error, state: ReceiptState = 'refused'): void {
    this.error = error
    this.end(state)
  }

  private end(state: ReceiptState): void {
    this.state = state
    const { waiting } = this
    this.waiting = []
    for (const wake of waiting) wake()
  }

  async anchored(options: WaitOptions = {}): Promise<{ readonly revision: number }> {
    waitRules.check(options, 'anchored')
    return withinLimits(this.scheduler, options, (signal) => this.settled(signal))
  }

  private async settled(signal: AbortSignal | undefined): Promise<{ readonly revision: number }> {
    signal?.throwIfAborted()
    if (this.state === 'local' && this.error === undefined) {
      this.awaited?.()
      await new Promise<void>((resolve, reject) => {
        const wake = (): void => {
          signal?.removeEventListener('abort', abort)
          resolve()
        }
        const abort = (): void => {
          this.waiting = this.waiting.filter((one) => one !== wake)
          reject(signal?.reason as Error)
        }
        this.waiting.push(wake)
        signal?.addEventListener('abort', abort, { once: true })
      })
    }
    if (this.error !== undefined) throw this.error
    return { revision: this.revision }
  }
}
