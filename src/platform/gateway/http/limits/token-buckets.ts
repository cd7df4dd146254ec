/** Limits the request rate of each caller with a token bucket, in bounded memory. */
import type { Rate } from './options.ts'

interface Bucket {
  tokens: number
  filledMs: number
}

export class TokenBuckets {
  private readonly rate: Rate
  private readonly callersMax: number
  /**
   * When `recent` has half of `callersMax`, it replaces `older`. That forgets the callers who have been silent for
   * longest, and never locks a new one out.
   */
  private recent = new Map<string, Bucket>()
  private older = new Map<string, Bucket>()

  constructor(rate: Rate, callersMax = 100_000) {
    this.rate = rate
    this.callersMax = callersMax
  }

  /** Takes a token and returns 0, or returns the milliseconds until there is one. */
  take(caller: string, nowMs: number): number {
    const { intervalMs, burst } = this.rate
    const bucket = this.recent.get(caller) ?? this.add(caller, nowMs)
    bucket.tokens = Math.min(burst, bucket.tokens + (nowMs - bucket.filledMs) / intervalMs)
    bucket.filledMs = nowMs
    if (bucket.tokens < 1) return (1 - bucket.tokens) * intervalMs
    bucket.tokens--
    return 0
  }

  private add(caller: string, nowMs: number): Bucket {
    const bucket = this.older.get(caller) ?? { tokens: this.rate.burst, filledMs: nowMs }
    if (this.recent.size >= this.callersMax / 2) {
      this.older = this.recent
      this.recent = new Map()
    }
    this.recent.set(caller, bucket)
    return bucket
  }
}
