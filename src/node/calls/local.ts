/** Makes the control calls of the node's own process, for its owner or for a principal of `node.as`. */
import type { Caller } from '../../../execution/index.ts'
import { checkLocalRequest } from '../../api/codec.ts'
import { methodNameOf } from '../../wire/index.ts'
import type { CallSender } from '../../wire/index.ts'
import type { CallDispatcher } from './dispatcher.ts'

export function localSender(calls: CallDispatcher, caller: Caller): CallSender {
  const send: CallSender['read'] = (method, given, options) => {
    checkLocalRequest(options, methodNameOf(method))
    // The time limit goes along if the call is forwarded to the leader.
    const { timeoutMs } = options ?? {}
    const params = timeoutMs === undefined ? given : { ...given, timeoutMs }
    return calls.answer({ method, params, options: options ?? {}, caller })
  }
  return {
    read: send,
    change: send,
    async *stream(method, params, options) {
      const chunks = calls.stream({ method, params, options: options ?? {}, caller })
      options?.signal?.throwIfAborted()
      for await (const chunk of chunks) {
        options?.signal?.throwIfAborted()
        yield chunk
      }
    },
  }
}
