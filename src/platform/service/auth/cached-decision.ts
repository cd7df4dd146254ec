/**
 * The cached authorization decision for one caller and one service endpoint. It is valid for 5 s from the start of its
 * lookup.
 *
 * Shortly before it expires, a call refreshes it in the background, so only a call after an idle period has to wait.
 * While the cluster is unreachable, the last decision is used for up to an hour.
 */
import { NitroError } from '../../../../base/index.ts'
import type { Clock } from '../../../../base/index.ts'
import type { Verdict } from './access-check.ts'

const freshMs = 5_000
/** Leaves enough of the 5 s for the refresh to time out. */
const renewMs = 3_500
const staleMs = 3_600_000
/** Denials expire sooner, because a denied caller retries right after the permission is granted. */
const refusedMs = 1_000

export class CachedDecision {
  private readonly lookUp: () => Promise<Verdict>
  private readonly clock: Pick<Clock, 'monotonicMs'>
  private verdict: Verdict | undefined
  private outageError: NitroError | undefined
  private lookedUpMs = -Infinity
  private renewFromMs = -Infinity
  private validUntilMs = -Infinity
  private pendingLookup: Promise<void> | undefined

  constructor(lookUp: () => Promise<Verdict>, clock: Pick<Clock, 'monotonicMs'>) {
    this.lookUp = lookUp
    this.clock = clock
  }

  /**
   * Returns the user, synchronously if the decision is cached. Throws or rejects with the denial, or with `Unavailable`
   * if no decision can be obtained.
   */
  answer(): string | undefined | Promise<string | undefined> {
    const nowMs = this.clock.monotonicMs()
    if (nowMs < this.renewFromMs) return this.known()
    // It never rejects.
    this.pendingLookup ??= this.renew(nowMs)
    return nowMs < this.validUntilMs ? this.known() : this.pendingLookup.then(() => this.known())
  }

  private known(): string | undefined {
    const { verdict } = this
    if (verdict === undefined) throw this.outageError
    if (verdict.refusal !== undefined) throw verdict.refusal
    return verdict.user
  }

  private async renew(nowMs: number): Promise<void> {
    try {
      this.verdict = await this.lookUp()
      this.lookedUpMs = nowMs
    } catch (error) {
      if (nowMs - this.lookedUpMs >= staleMs) {
        this.verdict = undefined
        this.outageError = new NitroError('Unavailable', 'this instance cannot find out who may call', { cause: error })
      }
    }
    this.pendingLookup = undefined
    // Without a decision, the next call repeats the lookup.
    if (this.verdict === undefined) return
    const isRefused = this.verdict.refusal !== undefined
    this.renewFromMs = nowMs + (isRefused ? refusedMs : renewMs)
    this.validUntilMs = nowMs + (isRefused ? refusedMs : freshMs)
  }
}
