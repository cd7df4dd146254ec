/** A load whose requests arrive on schedule, whether or not the earlier ones were answered. */
import type { Clock, Scheduler, Timer } from '../../../base/index.ts'

/** A timer may be this late without anything being busy. */
const timerResolutionMs = 1

export interface Latencies {
  readonly p50Ms: number
  readonly p99Ms: number
  readonly longestMs: number
  readonly failed: number
}

/** Latency counts from when a request was due, so a stall counts for all requests that it delays. Returns a function that stops the load. */
export function startAtRate(
  { clock, scheduler }: { readonly clock: Clock; readonly scheduler: Scheduler },
  perSecond: number,
  send: (number: number) => Promise<unknown>,
): () => Promise<Latencies> {
  const startMs = clock.monotonicMs()
  const answers: Promise<number>[] = []
  const dueMs = (): number => startMs + (answers.length * 1000) / perSecond
  let failed = 0
  let timer: Timer
  const sendOne = async (): Promise<number> => {
    const fromMs = Math.min(clock.monotonicMs(), dueMs() + timerResolutionMs)
    await send(answers.length).catch(() => failed++)
    return clock.monotonicMs() - fromMs
  }
  const sendDue = (): void => {
    for (const nowMs = clock.monotonicMs(); dueMs() <= nowMs;) answers.push(sendOne())
    timer = scheduler.after(Math.max(0, dueMs() - clock.monotonicMs()), sendDue)
  }
  sendDue()
  return async () => {
    timer.cancel()
    const sorted = Float64Array.from(await Promise.all(answers)).sort()
    const at = (share: number): number => sorted[Math.ceil(share * sorted.length) - 1] ?? Number.NaN
    return { p50Ms: at(0.5), p99Ms: at(0.99), longestMs: at(1), failed }
  }
}
