/** A call from its arrival to its answer. What most handlers never ask for, such as a signal, is made when it is asked for. */
import type { Clock, NitroError } from '../../../../base/index.ts'
import type { Ambient } from '../ambient.ts'
import type { Codec } from '../codecs/codec.ts'
import type { Arrival, Headers } from '../wire/arrival.ts'
import type { Route } from './endpoints.ts'
import type { KeyedTxn } from './once.ts'

const noHeaders: Headers = new Map()

/** One call that is handled. It is also what calls made by its handler take over. */
export class HandledCall implements Ambient {
  readonly arrival: Arrival
  readonly route: Route
  readonly codec: Codec
  readonly clock: Clock
  readonly arrivedMs: number
  /** Infinity for never. */
  deadlineMs: number
  user: string | undefined = undefined
  /** The one input as it came. */
  message: Uint8Array | undefined = undefined
  /** Whether the handler was called: from then on it may have had effects. */
  hasBegun = false
  hasEnded = false
  /** Whether the caller got an error. */
  hasFailed = false
  /** Why nobody waits for an answer any more; undefined while somebody does. */
  givenUp: NitroError | undefined = undefined
  /** Makes transactions that note the answer, if the call has an idempotency key. */
  keyedTxn: KeyedTxn | undefined = undefined
  private replying: Map<string, string> | undefined = undefined
  private controller: AbortController | undefined = undefined
  /** Undefined until somebody listens; from then on the arrival tells when the caller leaves. */
  private listeners: ((why: NitroError) => void)[] | undefined = undefined

  constructor(arrival: Arrival, route: Route, codec: Codec, clock: Clock, patienceMs: number) {
    this.arrival = arrival
    this.route = route
    this.codec = codec
    this.clock = clock
    this.arrivedMs = clock.monotonicMs()
    this.deadlineMs = this.arrivedMs + patienceMs
  }

  get signal(): AbortSignal {
    if (this.controller === undefined) {
      const controller = new AbortController()
      this.controller = controller
      this.whenGivenUp((why) => controller.abort(why))
    }
    return this.controller.signal
  }

  get traceparent(): string | undefined {
    return this.arrival.head.headers.get('traceparent')
  }

  get replyHeaders(): Map<string, string> {
    return (this.replying ??= new Map())
  }

  /** The headers of the answer, without making any. */
  get answerHeaders(): Headers {
    return this.replying ?? noHeaders
  }

  /** Calls `run` when nobody waits for an answer any more, at once if that is so already. */
  whenGivenUp(run: (why: NitroError) => void): void {
    if (this.givenUp !== undefined) return run(this.givenUp)
    if (this.listeners !== undefined) {
      this.listeners.push(run)
      return
    }
    this.listeners = [run]
    this.arrival.whenGone((error) => this.giveUp(error))
  }

  giveUp(why: NitroError): void {
    if (this.givenUp !== undefined || this.hasEnded) return
    this.givenUp = why
    for (const run of this.listeners ?? []) run(why)
  }
}
