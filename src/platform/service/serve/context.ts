/** The `Context` object that service handlers receive. Its properties are computed lazily. */
import { NitroError } from '../../../../base/index.ts'
import { check, isPromise } from '../../../api/codec.ts'
import type { StoreTxn } from '../../../api/index.ts'
import type { Context } from '../../../messages/index.ts'
import { invalidOutput } from './errors.ts'
import type { HandledCall } from './handled-call.ts'
import type { BeginTxn } from './lazy-txn.ts'

export class HandlerContext implements Context {
  // Private at run time too, so that a handler that logs its context does not leak certificates and tokens.
  readonly #call: HandledCall
  readonly #beginTxn: BeginTxn

  constructor(call: HandledCall, beginTxn: BeginTxn) {
    this.#call = call
    this.#beginTxn = beginTxn
  }

  get signal(): AbortSignal {
    return this.#call.signal
  }

  get remainingMs(): number {
    const { deadlineMs, clock } = this.#call
    return Math.max(0, deadlineMs - clock.monotonicMs())
  }

  get messageBytes(): number {
    return this.#call.message?.length ?? 0
  }

  get service(): string {
    return this.#call.route.service
  }

  get endpoint(): string {
    return this.#call.route.endpoint
  }

  get user(): string | undefined {
    return this.#call.user
  }

  get headers(): ReadonlyMap<string, string> {
    return this.#call.inbound.head.headers
  }

  get replyHeaders(): Map<string, string> {
    return this.#call.replyHeaders
  }

  /** A getter instead of a method, so that handlers can destructure it. */
  get txn(): (result?: unknown) => StoreTxn {
    return (result) => {
      const { keyedTxn } = this.#call
      return keyedTxn === undefined ? this.#beginTxn() : keyedTxn(() => encoded(this.#call, result))
    }
  }
}

/** The length of the message that a handler of this app was called with. */
export function messageBytesOf(context: Context): number {
  return context instanceof HandlerContext ? context.messageBytes : 0
}

/** Encodes the response that a transaction stores. */
function encoded({ route, codec }: HandledCall, result: unknown): Uint8Array {
  const { schema, place } = route.output
  const value = schema === undefined ? result : check(schema, result, invalidOutput)
  if (!isPromise(value)) return codec.encode(value, place)
  throw new NitroError(
    'InvalidArgument',
    `txn(result) needs a synchronous output schema; that of ${route.endpoint} is asynchronous`,
  )
}
