/** Runs the handler of a service call that has an idempotency key, through the layer that deduplicates such calls. */
import { concatBytes, NitroError, utf8 } from '../../../../base/index.ts'
import type { HandledCall } from './handled-call.ts'
import { outputOf } from './messages.ts'
import { errorFor } from './errors.ts'
import type { DispatcherOptions } from './dispatcher.ts'
import { responseStreamOf } from './streams.ts'

/** Returns the response, from the handler or from an earlier run. Rejects with the error to send to the caller. */
export async function runOnce(options: DispatcherOptions, call: HandledCall, run: () => unknown): Promise<Uint8Array> {
  const { once, limits, logger } = options
  const { route, inbound, codec, user } = call
  const { service, endpoint } = route
  if (once === undefined) throw refused('this app keeps no answers for idempotency keys')
  if (route.input.isMany || route.output.isMany)
    throw refused('an idempotency key is for calls with one input and one answer')
  const keyed = {
    service,
    endpoint,
    key: inbound.head.idempotencyKey as string,
    // Include the codec: the same bytes may mean something else in another encoding, which also could not decode the
    // stored response.
    input: concatBytes([utf8(`${codec.name}\0`), call.message ?? new Uint8Array()]),
    user,
    signal: () => call.signal,
  }
  return once.run(keyed, async (txn) => {
    // While this call waited for the key, its caller may have received an error with `executed: 'no'`.
    if (call.cancelReason !== undefined) throw call.cancelReason
    call.keyedTxn = txn
    try {
      const result = await run()
      if (responseStreamOf(route.output, result) !== undefined)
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
