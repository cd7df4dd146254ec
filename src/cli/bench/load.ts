/**
 * The closed-loop load generator of `nitrostate bench`, modelled on etcd's benchmark tool. Each client sends its next
 * request when the previous one is answered, so latency and throughput are measured at one level of concurrency. The
 * generator must be cheap, because it shares the machine with the servers: it needs one promise per request and one
 * histogram for all latencies.
 */
import { createHistogram } from 'node:perf_hooks'
import type { Histogram } from 'node:perf_hooks'
import { type Clock, type ErrorCode, isNitroError } from '../../../base/index.ts'
import { recordLatency } from './latency.ts'

/** Options of {@link startLoad}. */
export interface LoadOptions {
  /** The number of clients, each with one outstanding request. */
  readonly clients: number
  /** The total number of requests, or undefined to run until `durationMs` has elapsed. */
  readonly total: number | undefined
  readonly durationMs: number | undefined
  readonly clock: Clock
  /** Sends request number `sequence` as client number `client`. */
  readonly send: (sequence: number, client: number) => Promise<unknown>
  readonly signal?: AbortSignal
}

/** The result of a load. Latencies are in microseconds, and only of successful requests. */
export interface LoadResult {
  readonly latency: Histogram
  readonly elapsedMs: number
  /** Failed requests by error code. */
  readonly errors: ReadonlyMap<ErrorCode, number>
}

/** A running load. */
export interface Load {
  /** The number of requests answered so far, including failures. */
  readonly done: () => number
  readonly result: Promise<LoadResult>
}

/**
 * Starts the clients. Retryable errors are counted. Any other error ends the load and is thrown, because all further
 * requests would fail the same way.
 */
export function startLoad(options: LoadOptions): Load {
  const { clock, clients, send, signal } = options
  const total = options.total ?? Number.POSITIVE_INFINITY
  const latency = createHistogram()
  const errors = new Map<ErrorCode, number>()
  const started = clock.monotonicMs()
  const deadline = started + (options.durationMs ?? Number.POSITIVE_INFINITY)
  let claimed = 0
  let answered = 0
  let failed = false

  const runClient = async (client: number): Promise<void> => {
    let now = clock.monotonicMs()
    while (claimed < total && now < deadline && !failed && signal?.aborted !== true) {
      const sent = now
      try {
        await send(claimed++, client)
        now = clock.monotonicMs()
        recordLatency(latency, now - sent)
      } catch (error) {
        now = clock.monotonicMs()
        if (!isNitroError(error) || !error.retryable) {
          failed = true
          throw error
        }
        errors.set(error.code, (errors.get(error.code) ?? 0) + 1)
      }
      answered++
    }
  }
  const all = Array.from({ length: clients }, (_, client) => runClient(client))
  // A failure waits for the other clients too, so that no write of theirs comes after the cleanup.
  const result = Promise.allSettled(all)
    .then(() => Promise.all(all))
    .then(() => ({ latency, errors, elapsedMs: clock.monotonicMs() - started }))
  return { done: () => answered, result }
}
