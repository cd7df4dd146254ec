/** Decides when a failed event is tried again, and when it becomes a dead letter. */

/** With fewer crashes, an event may merely have run concurrently with the one that caused them. */
const crashesMin = 3
/** The limit of crashes where `attempts` is not given. */
const defaultCrashes = 5

export interface RetryPolicy {
  /** Either may be Infinity. */
  readonly attempts: number
  readonly retryForMs: number
  readonly initialMs: number
  readonly maxMs: number
  readonly factor: number
}

/**
 * The pause after `failed` attempts, of which the first failed `triedMs` ago, or undefined if there is no further attempt.
 * The last pause is shortened, so that an event is still tried when `retryForMs` ends.
 */
export function pauseAfter(policy: RetryPolicy, failed: number, triedMs: number): number | undefined {
  const { attempts, retryForMs, initialMs, maxMs, factor } = policy
  if (failed >= attempts || triedMs >= retryForMs) return undefined
  return Math.ceil(Math.min(maxMs, initialMs * factor ** (failed - 1), retryForMs - triedMs))
}

/** After so many attempts that ended with their process, an event becomes a dead letter. */
export function crashesMax({ attempts }: RetryPolicy): number {
  return Math.max(crashesMin, attempts === Infinity ? defaultCrashes : attempts)
}
