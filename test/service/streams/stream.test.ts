/** Appending to and reading from event streams, through apps on a virtual cluster. */
import { expect, test } from 'vitest'
import { z } from 'zod'
import { createApp } from '../../../src/platform/service/index.ts'
import { key, put } from '../../../src/store/index.ts'
import { StreamFixture, upTo } from './fixture.ts'

const Order = z.object({ id: z.string(), total: z.number().default(0) })

test('events are read as the schema makes them, from a sequence or a time', async () => {
  const fixture = await StreamFixture.begin()
  const orders = (await fixture.startApp()).app.stream('orders', { schema: Order })
  expect(await fixture.read(orders)).toEqual([])
  expect(await fixture.answer(orders.append({ id: 'a' }, { key: 'ada' }))).toEqual({ sequence: 1 })
  await fixture.world.run(5_000)
  expect(await fixture.answer(orders.append([{ id: 'b' }, { id: 'c', total: 3 }]))).toEqual({ sequence: 3 })
  const [first, second] = await fixture.read(orders)
  expect(first).toMatchObject({ value: { id: 'a', total: 0 }, sequence: 1, key: 'ada' })
  const sequences = async (from: Date | number | 'latest'): Promise<number[]> =>
    (await fixture.read(orders, from)).map(({ sequence }) => sequence)
  expect(await sequences(3)).toEqual([3])
  expect(await sequences(second?.at as Date)).toEqual([2, 3])
  expect(await sequences(new Date(Number(second?.at) + 1))).toEqual([])
  expect(await sequences('latest')).toEqual([])
  expect(await fixture.answer(orders.status())).toMatchObject({ first: 1, last: 3, partitions: 8, groups: [] })
})

test('a reader follows a stream that is not there yet, through an outage, until the app closes', async () => {
  const fixture = await StreamFixture.begin()
  const [{ app }, writer] = [await fixture.startApp(), await fixture.startApp()]
  const seen: unknown[] = []
  const reading = (async () => {
    for await (const { value } of app.stream('s').read({ from: 'latest', follow: true })) seen.push(value)
  })()
  await fixture.world.run(100)
  await fixture.answer(writer.app.stream('s').append('a'))
  fixture.world.kill('n1')
  await fixture.world.run(25_000)
  fixture.world.start('n1')
  await fixture.answer(writer.app.stream('s').append('b'))
  await fixture.until(() => seen.length === 2)
  await fixture.answer(app.close())
  await fixture.answer(reading)
  expect(seen).toEqual(['a', 'b'])
})

test('a reading ends with its signal, and at an event that its schema refuses', async () => {
  const fixture = await StreamFixture.begin()
  const { app } = await fixture.startApp()
  await fixture.answer(app.stream('s').append([1, 'two']))
  await expect(fixture.read(app.stream('s', { schema: z.number() }))).rejects.toMatchObject({
    code: 'InvalidArgument',
    details: { sequence: 2 },
  })
  const stop = new AbortController()
  const next = app.stream('s').read({ from: 3, follow: true, signal: stop.signal })[Symbol.asyncIterator]().next()
  await fixture.world.run(100)
  stop.abort('enough')
  await expect(fixture.answer(next)).rejects.toBe('enough')
})

test('a bad event fails alone', async () => {
  const fixture = await StreamFixture.begin()
  const stream = (await fixture.startApp()).app.stream('s', { schema: z.unknown().refine((one) => one !== 'bad') })
  const megabyte = new Uint8Array(1 << 20)
  const answers = await fixture.answer(
    Promise.allSettled([
      ...['a', 'bad', megabyte, () => 1, [megabyte.subarray(9), megabyte.subarray(9)]].map((one) => stream.append(one)),
      ...[stream.append('x', { key: 'k'.repeat(4097) }), stream.append('x', { id: '' }), stream.append('b')],
    ]),
  )
  expect(answers.map((one) => (one.status === 'fulfilled' ? one.value.sequence : one.reason.code))).toEqual([
    ...[1, 'InvalidArgument', 'ValueTooLarge', 'NotCanonical', 'RequestTooLarge', 'KeyTooLarge', 'InvalidArgument', 2],
  ])
})

test('an id is appended once, also with a list', async () => {
  const fixture = await StreamFixture.begin()
  const stream = (await fixture.startApp()).app.stream('s')
  const twice = upTo(2).flatMap(() => [stream.append('a', { id: 'one' }), stream.append(['b', 'c'], { id: 'two' })])
  expect((await fixture.answer(Promise.all(twice))).map(({ sequence }) => sequence)).toEqual([1, 3, 1, 3])
  expect(await fixture.values(stream)).toEqual(['a', 'b', 'c'])
})

test('appends of a key keep their order under a schema that takes its time, and are stored before the app ends', async () => {
  const fixture = await StreamFixture.begin()
  const { app, pause } = await fixture.startApp()
  const schema = z.number().refine((one) => pause(50 - 10 * one).then(() => true))
  for (const one of upTo(5)) void app.stream('s', { schema }).append(one, { key: 'k' })
  await fixture.answer(app.close())
  expect(await fixture.values((await fixture.startApp()).app.stream('s'))).toEqual(upTo(5))
  await expect(app.stream('s').append(1)).rejects.toMatchObject({ code: 'Closed' })
})

test.each([2])(
  'appends that nobody awaits keep the order of each key while leaders crash, with seed %i',
  async (seed) => {
    const fixture = await StreamFixture.begin(3, seed)
    const { world } = fixture
    const stream = (await fixture.startApp()).app.stream<number>('s')
    const answers = []
    for (const at of upTo(600)) {
      answers.push(stream.append(at, { key: `k${at % 3}`, timeoutMs: 60_000 }))
      await world.run(at % 100 === 99 ? 3_000 : 1)
      const leader = world.leader()
      if (at % 100 === 50 && leader !== undefined) world.restart(leader)
    }
    await fixture.answer(Promise.all(answers))
    const values = await fixture.values(stream)
    const byKey = (all: number[]): number[][] => upTo(3).map((k) => all.filter((one) => one % 3 === k))
    expect(byKey(values)).toEqual(byKey(upTo(600)))
  },
)

test('in a transaction an event is appended only with its branch, and to a stream with its settings', async () => {
  const fixture = await StreamFixture.begin()
  const { app } = await fixture.startApp()
  const { store } = await fixture.answer(app.state())
  const stream = app.stream('s', { partitions: 2 })
  const once = (value: string): Promise<unknown> =>
    fixture.answer(store.txn().if(key('a').missing()).then(put('a', ''), stream.appended(value)).commit())
  expect(await once('first')).toMatchObject({ succeeded: true, results: [{}, { sequence: 1 }] })
  expect(await once('second')).toMatchObject({ succeeded: false })
  expect(await fixture.values(stream)).toEqual(['first'])
  expect(await fixture.answer(app.stream('s').status())).toMatchObject({ partitions: 2 })
})

test('another number of partitions is refused for every use, and retention can be changed', async () => {
  const fixture = await StreamFixture.begin()
  const { app, client } = await fixture.startApp()
  await fixture.answer(app.stream('s', { partitions: 4 }).append(1))
  const other = app.stream('s', { partitions: 2 })
  const uses = [
    ...[() => fixture.answer(other.append(2)), () => fixture.answer(other.status()), () => fixture.read(other)],
    () => fixture.answer(other.consume('g', () => undefined, { from: 'earliest' }).ready()),
  ]
  const refusal = { code: 'InvalidArgument', message: expect.stringContaining('has 4 partitions, not 2') }
  for (const use of uses) await expect(use()).rejects.toMatchObject(refusal)
  other.consume('g', () => undefined, { from: 'earliest' })
  await expect(fixture.answer(app.start())).rejects.toMatchObject(refusal)
  await fixture.answer((await fixture.startApp()).app.stream('s', { retainMs: 5_000 }).append(3))
  expect(await fixture.answer(client.streams.status('shop/s'))).toMatchObject({
    next: 3,
    partitions: 4,
    retainMs: 5_000,
  })
})

test('wrong names and options are refused at once, by their name', async () => {
  // The app never connects, so it does not know its namespace.
  const app = createApp({ identity: 'unread.pem' })
  const handler = (): void => undefined
  const wrong: readonly (readonly [() => unknown, string])[] = [
    [() => app.stream('a/b'), 'the name of the stream is "a/b"'],
    [() => app.stream('_a'), 'begin with a letter or digit'],
    [() => app.queue('_a'), 'begin with a letter or digit'],
    [() => app.stream('s', { partitions: 257 }), 'partitions is 257'],
    [() => app.stream('s', { retain: 1 } as never), 'retain: stream() has no such option'],
    [() => app.stream('s', { schema: {} as never }), 'schema is an object'],
    [() => app.stream('s').read({ from: new Date(Number.NaN) }), 'from is an invalid Date'],
    [() => app.stream('s', Order as never), 'stream() takes its schema among its options'],
    [() => app.stream('s').read({ from: 1, limit: 1 } as never), 'limit: read() has no such option'],
    [() => app.stream('s').appended(1, { Key: 'a' } as never), 'Key: appended() has no such option'],
    [() => app.stream('s').appended(1), 'first await app.state()'],
    [() => app.stream('s', { schema: z.number().refine(async () => true) }).appended(1), 'needs a synchronous schema'],
    [() => app.stream('s').consume('a.b', handler, { from: 1 }), 'the name of the group is "a.b"'],
    [() => app.stream('s').consume('g', handler, {} as never), 'from is missing'],
    [() => app.stream('s').consume('g', 1 as never, { from: 1 }), 'must be a function'],
    [() => app.stream('s').consume('g', handler, { from: 1, attempts: 0 }), 'attempts is 0'],
  ]
  for (const [use, message] of wrong) expect(use).toThrow(message)
  await expect(app.stream('s').append(1, { Key: 'a' } as never)).rejects.toThrow('Key: append() has no such option')
})
