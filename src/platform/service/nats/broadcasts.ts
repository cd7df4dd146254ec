/** Broadcasts on core NATS: a topic is a subject, and a queue is a queue group. */
import type { AdapterAddress, AdapterContext } from '../adapters/api.ts'
import type { BroadcastAdapter } from '../broadcast/adapter.ts'
import { Connection } from './connection.ts'
import { loadClient } from './dial.ts'
import { escapeHeader, escapeHeaders, headerOf, unescapeHeader, unescapeHeaders } from './headers.ts'
import { Names } from './names.ts'

const typeHeader = 'Content-Type'

export async function natsBroadcasts(
  address: AdapterAddress,
  context: AdapterContext,
): Promise<BroadcastAdapter & { close(): Promise<void> }> {
  const names = new Names(address)
  const connection = new Connection(await loadClient(address, context), address, context)
  return {
    connect: async () => void (await connection.server()),
    close: () => connection.close(),
    async publish(topic, { payload, contentType, headers }, signal) {
      await connection.server()
      signal.throwIfAborted()
      const all = [[typeHeader, escapeHeader(contentType)] as const, ...escapeHeaders(headers)]
      const hasSubscriber = await connection.publish(names.topic(topic), { data: payload, headers: all })
      return { delivered: hasSubscriber ? 1 : 0, failed: 0 }
    },
    subscribe: async (topic, queue, receive) => ({
      close: await connection.subscribe(names.topic(topic), queue, ({ data, headers }) =>
        receive({
          payload: data,
          // Other programs mostly publish JSON, and don't say so.
          contentType: unescapeHeader(headerOf(headers, typeHeader) ?? 'application/json'),
          headers: unescapeHeaders(headers.filter(([name]) => name !== typeHeader)),
        }),
      ),
    }),
  }
}
