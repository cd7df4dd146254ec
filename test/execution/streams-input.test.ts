import { expect, test } from 'vitest'
import type { EventStreams } from '../../src/api/index.ts'
import { StreamHarness } from './streams-harness.ts'

const name = 'shop/orders'

test.each<[string, (streams: EventStreams) => Promise<unknown>]>([
  ['the second argument of remove()', (streams) => streams.remove(name, 'billing' as never)],
  ['the group', (streams) => streams.remove(name, { group: 'billing\ud800' })],
  ['is empty', (streams) => streams.remove(name, { group: new Uint8Array() as never })],
  ['a zero byte', (streams) => streams.begin(name, 'a\0', 1)],
  ['the id contains a lone surrogate', (streams) => streams.append(name, [{ value: 'a', id: '\ud800' }])],
  ['the stream contains a lone surrogate', (streams) => streams.append('shop/\ud800', [{ value: 'a' }])],
  ['the stream must be a string', (streams) => streams.append([name] as never, [{ value: 'a' }])],
  ['an event must be an object', (streams) => streams.append(name, [null as never])],
  ['the second argument of read()', (streams) => streams.read(name, undefined as never)],
  ['from', (streams) => streams.read(name, { from: null as never })],
  ['partitions must be a list', (streams) => streams.read(name, { from: 1, partitions: 3 as never })],
  ['the moves must be a list', (streams) => streams.move(name, 'billing', { partition: 0, next: 2 } as never)],
  ['the settings', (streams) => streams.set(name, undefined as never)],
])('a wrong argument is named and changes nothing: %s', async (cause, request) => {
  const harness = new StreamHarness()
  await harness.streams.append(name, [{ value: 'a' }])
  await harness.streams.begin(name, 'billing', 1)
  const before = await harness.streams.status(name)
  await expect(request(harness.streams)).rejects.toMatchObject({
    code: 'InvalidArgument',
    message: expect.stringContaining(cause),
  })
  expect(await harness.streams.status(name)).toEqual(before)
})

test('a time before 1970 is before all events', async () => {
  const harness = new StreamHarness()
  await harness.streams.append(name, [{ value: 'a' }])
  expect(await harness.all(name, { from: new Date(-1) })).toHaveLength(1)
})
