/**
 * The receiving half of a link, shared by all transports. It buffers frames before `start` and during `pause`. It
 * reports the close exactly once, after the last frame, and never from inside a call by the link's owner.
 */
import { assert, type NitroError, type Scheduler } from '../../base/index.ts'
import type { LinkHandlers } from './transport.ts'

export class Inbox {
  private readonly scheduler: Scheduler
  private handlers: LinkHandlers | undefined
  private held: Uint8Array[] = []
  private paused = false
  /** Whether a call of `drain` is scheduled. Until it has run, new frames are queued behind the held ones. */
  private draining = false
  private ending: { readonly error: NitroError | undefined } | undefined
  private closeReported = false
  private silent = false

  constructor(scheduler: Scheduler) {
    this.scheduler = scheduler
  }

  /** Whether the network should not be read, because the link was not started or its owner has paused it. */
  get closedToFrames(): boolean {
    return this.handlers === undefined || this.paused
  }

  start(handlers: LinkHandlers): void {
    assert(this.handlers === undefined, 'a link is started once')
    this.handlers = handlers
    this.drainLater()
  }

  pause(): void {
    this.paused = true
  }

  resume(): void {
    this.paused = false
    this.drainLater()
  }

  /** A frame came from the network. */
  push(frame: Uint8Array): void {
    if (this.ending !== undefined || this.silent) return
    if (this.handlers === undefined || this.paused || this.draining) this.held.push(frame)
    else this.handlers.frame(frame)
  }

  /**
   * Marks the link as closed. Buffered frames are delivered first, even during a pause, unless `drop` is set. Only the
   * first call's error is reported.
   */
  end(error: NitroError | undefined, drop = false): void {
    if (drop) this.held = []
    if (this.ending !== undefined) return
    this.ending = { error }
    this.drainLater()
  }

  /** There is room to send again. */
  drained(): void {
    if (this.ending === undefined && !this.silent) this.handlers?.drain?.()
  }

  /** The owner is gone: nothing is delivered any more. */
  silence(): void {
    this.silent = true
    this.held = []
  }

  private drainLater(): void {
    if (this.draining || this.handlers === undefined) return
    this.draining = true
    this.scheduler.endOfTurn(() => this.drain())
  }

  private drain(): void {
    const handlers = this.handlers
    if (handlers === undefined || this.silent) return
    let at = 0
    while (at < this.held.length && (!this.paused || this.ending !== undefined)) {
      const frame = this.held[at++] as Uint8Array
      handlers.frame(frame)
    }
    this.held = this.held.slice(at)
    this.draining = false
    if (this.ending !== undefined && !this.closeReported && this.held.length === 0) {
      this.closeReported = true
      handlers.close(this.ending.error)
    }
  }
}
