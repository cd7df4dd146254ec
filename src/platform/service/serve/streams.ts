/** Calls with many inputs or many answers. */
import { NitroError, plainBytes } from '../../../../base/index.ts'
import type { SharedTurns } from '../../../../base/index.ts'
import { isPromise } from '../definition/check.ts'
import type { Arrival } from '../wire/arrival.ts'
import type { Side } from './endpoints.ts'
import type { HandledCall } from './handled-call.ts'
import { inputOf, outputOf } from './messages.ts'

/** Answers of a handler. Lists and generators are as good as what is asynchronous. */
export type Answers = AsyncIterable<unknown> | Iterable<unknown>

/** The inputs of a call, as its handler reads them. A message that is wrong is thrown where the handler reads it. */
export async function* inputsOf(call: HandledCall, bytesMax: number): AsyncGenerator {
  const { arrival } = call
  for await (const message of arrival.input === undefined ? arrival.messages() : [arrival.input]) {
    const input = inputOf(call, message, bytesMax)
    yield isPromise(input) ? await input : input
  }
}

/** The input of an endpoint that takes one, from a caller that might have sent more; undefined if there was none. */
export async function onlyInput(arrival: Arrival): Promise<Uint8Array | undefined> {
  let only: Uint8Array | undefined
  for await (const message of arrival.messages()) {
    if (only !== undefined)
      throw new NitroError('InvalidArgument', 'this endpoint takes one message, and there are more')
    only = plainBytes(message).slice()
  }
  return only
}

/** The answers, if a result is many. Without a contract a generator is, and a list is one answer. */
export function answersOf(side: Side, result: unknown): Answers | undefined {
  if (!side.isMany && side.schema !== undefined) return undefined
  if (typeof result === 'object' && result !== null) {
    if (Symbol.asyncIterator in result) return result as Answers
    if (Symbol.iterator in result && (side.isMany || 'next' in result)) return result as Answers
  }
  if (side.isMany)
    throw new TypeError('the endpoint has many answers, but its handler gave nothing that can be iterated')
  return undefined
}

/**
 * Sends answers as fast as the caller takes them, but not their end. When the caller has left, the handler's generator is ended, so its
 * `finally` runs. A generator that never waits and a fast caller would leave no time for other calls, so streams go on in turns.
 */
export async function sendAll(
  call: HandledCall,
  answers: Answers,
  bytesMax: number,
  turns: SharedTurns,
): Promise<void> {
  const { arrival } = call
  const iterator = Symbol.asyncIterator in answers ? answers[Symbol.asyncIterator]() : answers[Symbol.iterator]()
  let wake: (() => void) | undefined
  call.whenGivenUp(() => {
    void leave(iterator)
    wake?.()
  })
  for (;;) {
    const step = await iterator.next()
    if (call.givenUp !== undefined) return leave(iterator)
    if (step.done === true) break
    try {
      const message = outputOf(call, step.value, bytesMax)
      const slow = arrival.send(isPromise(message) ? await message : message)
      if (slow === undefined && turns.hasTime) continue
      await new Promise<void>((resolve) => {
        wake = resolve
        if (slow === undefined) turns.later(resolve)
        else void slow.then(resolve)
      })
    } catch (error) {
      await leave(iterator)
      throw error
    }
  }
}

/** Ends a generator. What it throws then is for nobody. */
async function leave(iterator: Iterator<unknown> | AsyncIterator<unknown>): Promise<void> {
  try {
    await iterator.return?.()
  } catch {
    // The caller is gone, or gets the error that made the stream end.
  }
}
