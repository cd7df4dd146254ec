/** The spans of a call whose messages are Protocol Buffers from an imported file. */
import { writeFileSync } from 'node:fs'
import { InMemorySpanExporter, NodeTracerProvider, SimpleSpanProcessor } from '@opentelemetry/sdk-trace-node'
import { createApp, protobuf } from 'nitrostate/service'
import { print } from '../../0.2.0/engine/output.ts'

const head = 'syntax = "proto3"; package shop.v1;'

export async function tracedCall(): Promise<void> {
  const exporter = new InMemorySpanExporter()
  new NodeTracerProvider({ spanProcessors: [new SimpleSpanProcessor(exporter)] }).register()
  writeFileSync('item.proto', `${head} message Item { string id = 1; repeated string tags = 2; }`)
  const codec = protobuf(`${head} import "item.proto"; service Stock { rpc Get (Item) returns (Item); }`, {
    importPaths: ['.'],
  })
  const app = createApp({ name: 'stock', listen: '127.0.0.1:0', codecs: [codec], timeoutMs: 60_000 })
  const { store } = await app.state()
  app.handle({
    async get({ id }: { id: string }) {
      await store.put('asked', id)
      return { id, tags: new Set(['green']) }
    },
  })
  await app.start()
  print('item', await app.call('stock', 'get', { id: 'tea' }, { contentType: 'application/proto' }))
  await app.close()
  const spans = exporter.getFinishedSpans()
  const traceId = spans.find(({ name }) => name === 'stock/get')?.spanContext().traceId
  const ofCall = spans.filter((span) => span.spanContext().traceId === traceId)
  print('spans', ofCall.map(({ name, kind }) => `${name} of kind ${kind}`).toSorted())
}
