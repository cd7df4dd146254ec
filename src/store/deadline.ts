/** Shares one deadline among the requests of a call. */
import type { RequestOptions } from '../api/index.ts'
import type { UpdatePorts } from './conditional.ts'

/** Returns the options for the next request of a call, with the time that is left of its deadline. */
export type RemainingOptions = () => RequestOptions

/** Starts the deadline of a call that makes several requests. */
export function remainingOf(
  { clock, defaultTimeoutMs = 10_000 }: UpdatePorts,
  options: RequestOptions | undefined,
  beganMs: number = clock.monotonicMs(),
): RemainingOptions {
  return () => ({
    signal: options?.signal,
    timeoutMs: Math.max(1, beganMs + (options?.timeoutMs ?? defaultTimeoutMs) - clock.monotonicMs()),
  })
}
