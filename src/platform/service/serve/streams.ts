/**
 * The server side of streaming service calls: feeds streamed inputs to a handler, and sends its streamed responses with
 * backpressure.
 */
import { NitroError, plainBytes } from '../../../../base/index.ts'
import { isPromise } from '../../../api/codec.ts'
import type { Pacer } from '../../../waiting/index.ts'
import type { InboundCall } from '../wire/inbound-call.ts'
import type { Side } from './endpoints.ts'
import type { HandledCall } from './handled-call.ts'
import { inputOf, outputOf } from './messages.ts'

/** A handler's response stream, which may be synchronous or asynchronous. */
export type ResponseStream = AsyncIterable<unknown> | Iterable<unknown>

/** Yields the decoded inputs of a call. An invalid message throws in the handler's loop. */
export async function* inputsOf(call: HandledCall, bytesMax: number, pacer: Pacer): AsyncGenerator {
  const { inbound } = call
  for await (const message of inbound.input === undefined ? inbound.messages() : [inbound.input]) {
    const input = inputOf(call, message, bytesMax)
    const checked: unknown = isPromise(input) ? await input : input
    await pacer.turn()
    yield checked
  }
}

/** Reads the single input of a unary endpoint from a caller that streams. Returns undefined if it sent none. */
export async function onlyInput(inbound: InboundCall): Promise<Uint8Array | undefined> {
  let only: Uint8Array | undefined
  for await (const message of inbound.messages()) {
    if (only !== undefined)
      throw new NitroError('InvalidArgument', 'this endpoint takes one message, and there are more')
    only = plainBytes(message).slice()
  }
  return only
}

/**
 * Returns the result as a response stream, or undefined if it is a single response. Without a schema, a generator is a
 * stream and an array is not.
 */
export function responseStreamOf(side: Side, result: unknown): ResponseStream | undefined {
  if (!side.isMany && side.schema !== undefined) return undefined
  if (typeof result === 'object' && result !== null) {
    if (Symbol.asyncIterator in result) return result as ResponseStream
    if (Symbol.iterator in result && (side.isMany || 'next' in result)) return result as ResponseStream
  }
  if (side.isMany)
    throw new TypeError('the endpoint has many answers, but its handler gave nothing that can be iterated')
  return undefined
}

/**
 * Sends responses as fast as the caller reads them, but does not end the call. On cancellation it closes the handler's
 * generator, so that its `finally` runs. It yields to the event loop regularly, because a synchronous generator with a
 * fast reader would starve other calls.
 */
export async function sendAll(
  call: HandledCall,
  answers: ResponseStream,
  bytesMax: number,
  pacer: Pacer,
): Promise<void> {
  const { inbound } = call
  const iterator = Symbol.asyncIterator in answers ? answers[Symbol.asyncIterator]() : answers[Symbol.iterator]()
  let wake: (() => void) | undefined
  call.whenCancelled(() => {
    void closeIterator(iterator)
    wake?.()
  })
  for (;;) {
    const step = await iterator.next()
    if (call.cancelReason !== undefined) return closeIterator(iterator)
    if (step.done === true) break
    try {
      const message = outputOf(call, step.value, bytesMax)
      const slow = inbound.send(isPromise(message) ? await message : message)
      if (slow === undefined && !pacer.isDue()) continue
      await new Promise<void>((resolve) => {
        wake = resolve
        if (slow === undefined) pacer.run(resolve)
        else void slow.then(() => pacer.run(resolve))
      })
    } catch (error) {
      await closeIterator(iterator)
      throw error
    }
  }
}

/** Closes a generator and ignores any error from that. */
async function closeIterator(iterator: Iterator<unknown> | AsyncIterator<unknown>): Promise<void> {
  try {
    await iterator.return?.()
  } catch {
    // The caller is gone, or gets the error that made the stream end.
  }
}
