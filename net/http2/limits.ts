/**
 * Resource and rate limits of one HTTP/2 connection. Exceeding a limit closes the connection, unless noted otherwise.
 */
import type { Clock } from '../../base/index.ts'

/** A rate: `burst` at once, and then `perSecond`. */
export interface Rate {
  readonly burst: number
  readonly perSecond: number
}

/** The limits of each connection. */
export interface Http2Limits {
  /** Concurrent streams. Further streams are refused, but the connection stays open. */
  readonly streams: number
  /** Size of a request's headers, with 32 bytes added for each; above it, the answer is status 431. Also the limit for a block's bytes. */
  readonly headerListBytes: number
  /** Number of frames that continue a header block. */
  readonly continuations: number
  /** The receive window of a stream in bytes, at least 1. */
  readonly streamWindowBytes: number
  /** The receive window of the connection in bytes, at least 65,535. */
  readonly connectionWindowBytes: number
  /** Unsent response bytes per stream. From this amount on, the stream reports `isFull`. */
  readonly streamUnsentBytes: number
  /**
   * Unsent response bytes per connection, where each stream counts for at most `streamUnsentBytes`. From this amount
   * on, every stream with unsent data reports `isFull`, and new requests wait.
   */
  readonly unsentBytes: number
  /**
   * Bytes written per turn; further responses wait. Also limits replies to control frames (pings) while the client is
   * not reading.
   */
  readonly outputBytes: number
  /**
   * Streams that the client resets. A reset costs nothing once the response has begun, and 1 before that. It costs 10
   * if it arrives in the same chunk that opened the stream, because the server had no chance to respond.
   */
  readonly cancels: Rate
  /** Streams that the server ends because the client broke a rule on them. */
  readonly faults: Rate
  readonly pings: Rate
  readonly settings: Rate
  /** Useless frames: empty ones, unknown types and PRIORITY. */
  readonly idleFrames: Rate
  /** Updates that enlarge a window by less than 256 bytes. Each whole frame of data that was sent to the client allows one more. */
  readonly smallUpdates: Rate
}

export const defaultHttp2Limits: Http2Limits = {
  streams: 100_000,
  headerListBytes: 64 << 10,
  continuations: 16,
  streamWindowBytes: 1 << 20,
  connectionWindowBytes: 8 << 20,
  streamUnsentBytes: 1 << 20,
  unsentBytes: 256 << 20,
  outputBytes: 1 << 20,
  cancels: { burst: 20_000, perSecond: 10_000 },
  faults: { burst: 200, perSecond: 20 },
  pings: { burst: 10_000, perSecond: 10_000 },
  settings: { burst: 100, perSecond: 10 },
  idleFrames: { burst: 1_000, perSecond: 100 },
  smallUpdates: { burst: 10_000, perSecond: 1_000 },
}

/** A token bucket. The clock is read only when the tokens run out. */
export class TokenBucket {
  private readonly clock: Clock
  private readonly rate: Rate
  private left: number
  private sinceMs: number

  constructor(clock: Clock, rate: Rate) {
    this.clock = clock
    this.rate = rate
    this.left = rate.burst
    this.sinceMs = clock.monotonicMs()
  }

  /** Takes `cost` tokens. Returns false if there are not enough. */
  spend(cost = 1): boolean {
    if (this.left < cost) {
      const nowMs = this.clock.monotonicMs()
      const { burst, perSecond } = this.rate
      this.left = Math.min(burst, this.left + ((nowMs - this.sinceMs) * perSecond) / 1000)
      this.sinceMs = nowMs
    }
    if (this.left < cost) return false
    this.left -= cost
    return true
  }
}
