/**
 * The handler context for a topic message. Calls made by the handler inherit their deadline, signal and trace from it.
 */
import type { StoreTxn } from '../../../api/index.ts'
import type { Context, ParentCall } from '../../../messages/index.ts'
import type { BeginTxn } from '../serve/lazy-txn.ts'
import { topicsService } from './topic.ts'

/** State shared by all topic handlers of an app. They have no deadline until the app shuts down. */
export interface HandlerScope {
  readonly signal: AbortSignal
  /** By the monotonic clock; Infinity for never. */
  readonly deadlineMs: number
  readonly nowMs: () => number
  readonly beginTxn: BeginTxn
}

/**
 * The `Context` of one message. It keeps no reference to the call that delivered it, which may retain a large buffer.
 */
export class MessageContext implements Context, ParentCall {
  readonly service = topicsService
  readonly endpoint: string
  readonly user: string | undefined
  readonly headers: ReadonlyMap<string, string>
  /** Ignored, because topic handlers send no response. */
  readonly replyHeaders = new Map<string, string>()
  readonly #scope: HandlerScope

  constructor(topic: string, { user, headers }: Pick<Context, 'user' | 'headers'>, scope: HandlerScope) {
    this.endpoint = topic
    this.user = user
    this.headers = headers
    this.#scope = scope
  }

  get signal(): AbortSignal {
    return this.#scope.signal
  }

  get deadlineMs(): number {
    return this.#scope.deadlineMs
  }

  get remainingMs(): number {
    return Math.max(0, this.deadlineMs - this.#scope.nowMs())
  }

  get traceparent(): string | undefined {
    return this.headers.get('traceparent')
  }

  get tracestate(): string | undefined {
    return this.headers.get('tracestate')
  }

  /** A getter instead of a method, so that handlers can destructure it. */
  get txn(): () => StoreTxn {
    return () => this.#scope.beginTxn()
  }
}
