/** Runs calls with an idempotency key. */
import { concatBytes, NitroError, utf8 } from '../../../../base/index.ts'
import type { HandledCall } from './handled-call.ts'
import { outputOf } from './messages.ts'
import { errorFor } from './outcome.ts'
import type { ServingOptions } from './serving.ts'
import { answersOf } from './streams.ts'

/** The answer of a keyed call, from its handler or from an earlier run. Rejects with what the caller gets. */
export async function runOnce(options: ServingOptions, call: HandledCall, run: () => unknown): Promise<Uint8Array> {
  const { once, limits, logger } = options
  const { route, arrival, codec, user } = call
  const { service, endpoint } = route
  if (once === undefined) throw refused('this app keeps no answers for idempotency keys')
  if (route.input.isMany || route.output.isMany)
    throw refused('an idempotency key is for calls with one input and one answer')
  const keyed = {
    service,
    endpoint,
    key: arrival.head.idempotencyKey as string,
    // The same bytes can mean something else in another encoding, and the kept answer could not be read there.
    input: concatBytes([utf8(`${codec.name}\0`), call.message ?? new Uint8Array()]),
    user,
    signal: () => call.signal,
  }
  return once.run(keyed, async (txn) => {
    // While the key was waited for, the caller may have been told that its call did not run.
    if (call.givenUp !== undefined) throw call.givenUp
    call.keyedTxn = txn
    try {
      const result = await run()
      if (answersOf(route.output, result) !== undefined)
        throw refused('an idempotency key is for calls with one answer')
      return await outputOf(call, result, limits.messageBytesMax)
    } catch (error) {
      throw errorFor(call, error, logger)
    }
  })
}

function refused(message: string): NitroError {
  return new NitroError('InvalidArgument', message)
}
