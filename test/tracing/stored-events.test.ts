import { expect, test } from 'vitest'
import { emptyBytes, utf8 } from '../../base/index.ts'
import { flagsUpTo } from '../../execution/format/flags.ts'
import { encodeAppendArgs, encodeStreamRead } from '../../execution/index.ts'
import type { NewStreamEvent } from '../../src/api/index.ts'
import { txn } from '../../src/store/index.ts'
import { call, codeOf } from '../execution/harness.ts'
import { StreamHarness } from '../execution/streams-harness.ts'

const name = 'shop/orders'
const traceContext = '00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01 a=1'
const event = { value: 'v', key: 'k', traceContext }

async function tracesIn({ streams }: StreamHarness) {
  return (await streams.read(name, { from: 1, traceContext: true })).events.map((one) => one.traceContext)
}

test('an append keeps its trace context, also in a nested transaction', async () => {
  const harness = new StreamHarness({}, [...flagsUpTo()])
  const { streams, store } = harness
  await streams.append(name, [event])
  await store
    .txn()
    .then(txn().then(streams.appended(name, [event])))
    .commit()
  expect(await tracesIn(harness)).toEqual([traceContext, traceContext])
  harness.flush()
  expect(harness.tryLoad()).toBe('ok')
})

test.each([
  [10, 1, 'MalformedFrame'],
  [11, 1024, 'ok'],
  [11, 1025, 'ValueTooLarge'],
])('with flags up to %i, the machine answers a trace context of %i bytes with %s', (flag, bytes, code) => {
  const args = encodeAppendArgs(utf8(name), [{ value: utf8('v'), trace: new Uint8Array(bytes) }])
  expect(codeOf(new StreamHarness({}, [...flagsUpTo(flag)]).run(call('nitro streams', 'append', args)))).toBe(code)
})

test('a reader that asks for no trace contexts gets the same bytes as for events without a trace context', async () => {
  const answerFor = async (one: NewStreamEvent) => {
    const { streams, machine } = new StreamHarness({}, [...flagsUpTo()])
    await streams.append(name, [one, { value: 'w' }, one])
    const read = {
      stream: utf8(name),
      number: 0,
      byTime: false,
      from: 1,
      partitions: emptyBytes,
      maxBytes: 99,
      waitMs: 0,
    }
    return machine.query('nitro streams', 'read', encodeStreamRead(read))
  }
  expect(await answerFor(event)).toEqual(await answerFor({ ...event, traceContext: undefined }))
})

test('trace contexts that do not fit are dropped, and the events are appended', async () => {
  const harness = new StreamHarness({}, [...flagsUpTo()])
  await harness.streams.append(name, [{ value: 'v', traceContext: 'x'.repeat(1025) }])
  await harness.streams.append(
    name,
    Array.from({ length: 1999 }, () => ({ value: 'v', traceContext: 'x'.repeat(1000) })),
  )
  expect(await tracesIn(harness)).toEqual(Array.from({ length: 2000 }))
})
