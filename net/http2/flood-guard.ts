/**
 * Protects the HTTP/2 server against frame floods. Some client actions cost the server more than the client, or are not
 * subject to flow control: opening and resetting streams, provoking stream errors, pinging, and sending empty frames.
 * Each has a rate limit far above what a well-behaved client needs.
 */
import type { Clock } from '../../base/index.ts'
import { ConnectionError, errorCodes } from './frames.ts'
import { TokenBucket } from './limits.ts'
import type { Http2Limits } from './limits.ts'

/**
 * The cost of a stream that is reset in the same chunk that opened it (a rapid reset), before the server could respond.
 */
const rapidResetCost = 10
/** An update that enlarges a window by less than this is small. */
const smallUpdateBytes = 256

/** The rate limits of one connection. Each method throws ConnectionError when its limit is exceeded. */
export class FloodGuard {
  private readonly cancels: TokenBucket
  private readonly faults: TokenBucket
  private readonly pings: TokenBucket
  private readonly settings: TokenBucket
  private readonly idleFrames: TokenBucket
  private readonly smallUpdates: TokenBucket

  constructor(clock: Clock, limits: Http2Limits) {
    this.cancels = new TokenBucket(clock, limits.cancels)
    this.faults = new TokenBucket(clock, limits.faults)
    this.pings = new TokenBucket(clock, limits.pings)
    this.settings = new TokenBucket(clock, limits.settings)
    this.idleFrames = new TokenBucket(clock, limits.idleFrames)
    this.smallUpdates = new TokenBucket(clock, limits.smallUpdates)
  }

  /** Counts a stream reset by the client. */
  canceled({ isBegun, isHasty }: { readonly isBegun: boolean; readonly isHasty: boolean }): void {
    if (isBegun) return
    check(this.cancels.spend(isHasty ? rapidResetCost : 1), 'streams are opened only to be given up')
  }

  /** Counts a stream error that the client caused. */
  faulty(): void {
    check(this.faults.spend(), 'too many streams had to be ended')
  }

  pinged(): void {
    check(this.pings.spend(), 'too many pings')
  }

  configured(): void {
    check(this.settings.spend(), 'the settings change too often')
  }

  /** Counts a frame without useful content. */
  idle(): void {
    check(this.idleFrames.spend(), 'too many frames say nothing')
  }

  /**
   * Counts a WINDOW_UPDATE. `hasCause` means that a full DATA frame was sent, which earns one free small update.
   * Returns whether this update used it.
   */
  grown(bytes: number, hasCause: boolean): boolean {
    if (bytes >= smallUpdateBytes) return false
    if (!hasCause) check(this.smallUpdates.spend(), 'windows grow by too little')
    return hasCause
  }
}

function check(isAllowed: boolean, why: string): void {
  if (!isAllowed) throw new ConnectionError(errorCodes.enhanceYourCalm, why)
}
