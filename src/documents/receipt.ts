/**
 * The receipt that a document's `change()` returns. It reports whether the change is still local, anchored (committed)
 * or refused.
 */
import { NitroError, isNitroError } from '../../base/index.ts'
import type { Scheduler } from '../../base/index.ts'
import { waitRules } from '../api/codec.ts'
import type { Receipt, ReceiptState, WaitOptions } from '../api/index.ts'
import { withinLimits } from '../waiting/index.ts'
import type { Sender } from './sender.ts'

const awaitedErrors = new WeakSet<Error>()

/** Whether the application has got this error from `anchored`. */
export function wasAwaited(error: Error): boolean {
  return awaitedErrors.has(error)
}

export class ChangeReceipt implements Receipt {
  state: ReceiptState = 'local'
  private revision = 0
  private error: Error | undefined
  private waiting: (() => void)[] = []
  private readonly scheduler: Scheduler
  private readonly sender: Sender | undefined

  /** `sender` sends the change, and hurries when a caller waits for the commit. */
  constructor(scheduler: Scheduler, sender?: Sender) {
    this.scheduler = scheduler
    this.sender = sender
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
    try {
      return await withinLimits(this.scheduler, options, (signal, mustWait) => this.settled(signal, mustWait))
    } catch (error) {
      const cause = this.sender?.obstacle
      if (cause === undefined || !isNitroError(error, 'Timeout')) throw error
      const why = cause.code === 'NoSpace' ? 'and waits for room' : 'but the cluster does not take it'
      const message = `the change is kept, ${why}: ${cause.message}`
      throw new NitroError('Timeout', message, { details: { last: cause.code }, cause })
    }
  }

  private async settled(signal: AbortSignal | undefined, mustWait: () => void): Promise<{ readonly revision: number }> {
    signal?.throwIfAborted()
    if (this.state === 'local' && this.error === undefined) {
      this.sender?.skipBatchDelay()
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
        mustWait()
      })
    }
    if (this.error === undefined) return { revision: this.revision }
    awaitedErrors.add(this.error)
    throw this.error
  }
}
