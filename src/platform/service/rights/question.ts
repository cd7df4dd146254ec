/**
 * A question about one caller and one endpoint, and how long its answer counts: 5 s from the moment of asking.
 *
 * Shortly before that the question is asked again while calls go on, so only a call after a pause waits. While no node answers, the last
 * answer counts for an hour.
 */
import { NitroError } from '../../../../base/index.ts'
import type { Clock } from '../../../../base/index.ts'
import type { Verdict } from './verdict.ts'

const freshMs = 5_000
/** What is left of the 5 s then is enough to notice that no node answers. */
const renewMs = 3_500
const staleMs = 3_600_000
/** Who was refused tries again as soon as somebody has granted the permission. */
const refusedMs = 1_000

export class Question {
  private readonly ask: () => Promise<Verdict>
  private readonly clock: Pick<Clock, 'monotonicMs'>
  private verdict: Verdict | undefined
  private silence: NitroError | undefined
  private askedMs = -Infinity
  private renewFromMs = -Infinity
  private countsUntilMs = -Infinity
  private asking: Promise<void> | undefined

  constructor(ask: () => Promise<Verdict>, clock: Pick<Clock, 'monotonicMs'>) {
    this.ask = ask
    this.clock = clock
  }

  /** The user, at once if the answer is known. Throws, or rejects with, the refusal, or `Unavailable` if there is no answer. */
  answer(): string | undefined | Promise<string | undefined> {
    const nowMs = this.clock.monotonicMs()
    if (nowMs < this.renewFromMs) return this.known()
    // It never rejects.
    this.asking ??= this.renew(nowMs)
    return nowMs < this.countsUntilMs ? this.known() : this.asking.then(() => this.known())
  }

  private known(): string | undefined {
    const { verdict } = this
    if (verdict === undefined) throw this.silence
    if (verdict.refusal !== undefined) throw verdict.refusal
    return verdict.user
  }

  private async renew(nowMs: number): Promise<void> {
    try {
      this.verdict = await this.ask()
      this.askedMs = nowMs
    } catch (error) {
      if (nowMs - this.askedMs >= staleMs) {
        this.verdict = undefined
        this.silence = new NitroError('Unavailable', 'this instance cannot find out who may call', { cause: error })
      }
    }
    this.asking = undefined
    // Without an answer, the next call asks again.
    if (this.verdict === undefined) return
    const isRefused = this.verdict.refusal !== undefined
    this.renewFromMs = nowMs + (isRefused ? refusedMs : renewMs)
    this.countsUntilMs = nowMs + (isRefused ? refusedMs : freshMs)
  }
}
