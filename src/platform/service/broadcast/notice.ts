/** A message of a topic, from its arrival to the end of its handler. It is also what calls made by that handler take over. */
import type { StoreTxn } from '../../../api/index.ts'
import type { Ambient } from '../ambient.ts'
import type { Context } from '../api.ts'
import type { BeginTxn } from '../serve/late-store.ts'
import { topicsService } from './topic.ts'

/** How long the handlers of an app have: for ever, until the app ends. */
export interface Patience {
  readonly signal: AbortSignal
  /** By the monotonic clock; Infinity for never. */
  readonly deadlineMs: number
  readonly nowMs: () => number
  readonly beginTxn: BeginTxn
}

/**
 * What its handler is told of a message. It keeps nothing of the call that brought it, since that may hold on to a large piece of memory.
 */
export class Notice implements Context, Ambient {
  readonly service = topicsService
  readonly endpoint: string
  readonly user: string | undefined
  readonly headers: ReadonlyMap<string, string>
  /** Nobody waits for an answer, so nobody sees them. */
  readonly replyHeaders = new Map<string, string>()
  readonly #patience: Patience

  constructor(topic: string, { user, headers }: Pick<Context, 'user' | 'headers'>, patience: Patience) {
    this.endpoint = topic
    this.user = user
    this.headers = headers
    this.#patience = patience
  }

  get signal(): AbortSignal {
    return this.#patience.signal
  }

  get deadlineMs(): number {
    return this.#patience.deadlineMs
  }

  get remainingMs(): number {
    return Math.max(0, this.deadlineMs - this.#patience.nowMs())
  }

  get traceparent(): string | undefined {
    return this.headers.get('traceparent')
  }

  /** Not a method, so that handlers can take it out of their context. */
  get txn(): () => StoreTxn {
    return () => this.#patience.beginTxn()
  }
}
