/**
 * The holder's side of a granted lock or other sync resource. Its state is computed from the local clock on each
 * access. The grant is lost when its session is lost or its maximum hold time has elapsed, and once reported, `lost` is
 * final.
 */
import { NitroError, copyData, timerMsMax } from '../../base/index.ts'
import type { Timer } from '../../base/index.ts'
import type { SyncResource } from '../../execution/codec.ts'
import type { Condition, Hold, HoldState, RequestOptions } from '../api/index.ts'
import { boundAbortController } from '../waiting/index.ts'
import type { ElapsedTime } from '../waiting/index.ts'
import { text } from './names.ts'
import type { SharedSession } from './shared-session.ts'

export interface GrantParams {
  readonly resource: SyncResource
  readonly token: number
  /** The revision at which the acquisition was enqueued. */
  readonly sequence: number
  readonly shared: SharedSession
  /** When the maximum hold time ends, by the grant's `ElapsedTime`. Infinity if there is no maximum. */
  readonly holdUntilMs: number
  /** Releases the grant in the cluster. Throws `NotHeld` and what the engine throws. */
  readonly release: (options: RequestOptions) => Promise<void>
  /** Removes the acquisition from the cluster, and repeats that until it succeeds. */
  readonly abandon: () => void
}

export class Grant implements Hold {
  readonly name: Uint8Array
  readonly token: number
  readonly sequence: number
  readonly resource: SyncResource
  private readonly time: ElapsedTime
  /** `time.unexplainedMs` when the grant was made. */
  private readonly unexplainedMs: number
  private readonly facts: GrantParams
  private readonly leave: () => void
  private ended: 'lost' | 'released' | undefined
  /** Made on demand, because a signal and the error in it are costly, and most holders never look at them. */
  private controller: AbortController | undefined
  /** Gives the signal's reason. It is set when the grant has ended locally. */
  private reason: (() => unknown) | undefined
  private endListener: (() => void) | undefined
  private timer: Timer | undefined
  private releasing: Promise<void> | undefined

  constructor(time: ElapsedTime, facts: GrantParams) {
    this.time = time
    this.unexplainedMs = time.unexplainedMs
    this.facts = facts
    this.resource = facts.resource
    this.name = facts.resource.name.slice()
    this.token = facts.token
    this.sequence = facts.sequence
    this.leave = facts.shared.use((reason) => this.end('lost', this.lostError('its session is over', reason)))
    this.watchHold()
  }

  get lease(): number {
    return this.facts.shared.session.lease
  }

  get signal(): AbortSignal {
    if (this.controller === undefined) {
      this.controller = boundAbortController()
      if (this.reason !== undefined) this.controller.abort(this.reason())
    }
    return this.controller.signal
  }

  get state(): HoldState {
    if (this.ended !== undefined) return this.ended
    const { state } = this.facts.shared.session
    const isLive = state === 'held' || state === 'uncertain'
    const leftMs = this.facts.holdUntilMs - this.time.nowMs()
    const maybeSleptMs = this.time.unexplainedMs - this.unexplainedMs
    if (isLive && leftMs > 0) return leftMs > maybeSleptMs ? state : 'uncertain'
    // Once reported, the loss is final. The signal aborts later, by a timer.
    this.ended = 'lost'
    return 'lost'
  }

  throwIfLost(): void {
    const { state } = this
    if (state === 'held' || state === 'uncertain') return
    throw this.signal.aborted ? this.signal.reason : this.lostError('its time was up', undefined)
  }

  guard(): Condition {
    return { target: 'held', grant: { ...copyData(this.resource), token: this.token } }
  }

  /** Calls one listener just before the signal aborts, or at once if the grant has ended. This needs no signal to be made. */
  onEnd(listener: () => void): void {
    if (this.reason === undefined) this.endListener = listener
    else listener()
  }

  /** Ends the grant locally. Later calls do nothing. */
  end(as: 'lost' | 'released', reason: unknown): void {
    this.endLazily(as, () => reason)
  }

  /** Ends the grant locally, because the cluster has ended it. */
  gone(cause: unknown): void {
    this.end('lost', this.lostError('the cluster has ended it', cause))
  }

  /** Releases the grant. Later calls return the same promise. */
  give(options: RequestOptions = {}): Promise<void> {
    this.releasing ??= this.release(options)
    return this.releasing
  }

  private endLazily(as: 'lost' | 'released', reason: () => unknown): void {
    if (this.reason !== undefined) return
    this.reason = reason
    this.ended ??= as
    this.timer?.cancel()
    this.endListener?.()
    this.controller?.abort(reason())
    if (as === 'lost') this.leave()
  }

  private async release(options: RequestOptions): Promise<void> {
    const { state } = this
    if (state === 'lost') {
      this.end('lost', this.lostError('its time was up', undefined))
      this.facts.abandon()
      throw this.notHeldError('was lost')
    }
    this.endLazily('released', () => this.notHeldError('was given back'))
    try {
      await this.facts.release(options)
    } finally {
      this.leave()
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.give().catch(() => undefined)
  }

  private watchHold(): void {
    const { holdUntilMs } = this.facts
    if (holdUntilMs === Infinity) return
    const leftMs = holdUntilMs - this.time.nowMs()
    if (leftMs <= 0) this.end('lost', this.lostError('maxHoldMs has elapsed', undefined))
    else this.timer = this.time.afterOrOnWaking(Math.min(leftMs, timerMsMax), () => this.watchHold())
  }

  private notHeldError(what: string): NitroError {
    return new NitroError('NotHeld', `the grant of token ${this.token} ${what}`, { details: { token: this.token } })
  }

  private lostError(why: string, cause: unknown): NitroError {
    const message = `${text(this.resource.name)} is no longer held under token ${this.token}: ${why}`
    return new NitroError('LockLost', message, { details: { token: this.token }, cause })
  }
}
