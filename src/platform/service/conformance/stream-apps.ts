/** The tests of what apps can expect of streams, wherever these are kept. The cluster's own streams pass them, too. */
import assert from 'node:assert/strict'
import { isNitroError } from '../../../../base/index.ts'
import type { StreamAdapter } from '../streams/adapter.ts'
import type { Event, From, Stream } from '../streams/api.ts'
import { awkwardText, upTo } from './messaging-trial.ts'
import type { Cases, MessagingTrial } from './messaging-trial.ts'

async function streamOf(
  trial: MessagingTrial<StreamAdapter>,
  name = 'orders',
  partitions?: number,
): Promise<Stream<number>> {
  return (await trial.app('streams')).stream(name, { partitions })
}

async function eventsOf(stream: Stream<number>, from: From = 'earliest'): Promise<Event<number>[]> {
  const events: Event<number>[] = []
  for await (const event of stream.read({ from })) events.push(event)
  return events
}

const valuesOf = async (stream: Stream<number>, from?: From): Promise<number[]> =>
  (await eventsOf(stream, from)).map(({ value }) => value)

export const streamAppCases: Cases<StreamAdapter> = {
  async 'an app reads the events of another from the start, a sequence or a time'(trial) {
    const [producer, reader] = [await streamOf(trial), await streamOf(trial)]
    assert.deepEqual(await valuesOf(reader), [])
    await Promise.all(upTo(5).map((value) => producer.append(value, { key: awkwardText, id: `id-${value}` })))
    await trial.pass(1_100)
    const { sequence } = await producer.append(5)
    await producer.append(0, { id: 'id-0' })
    const events = await eventsOf(reader)
    assert.deepEqual(
      events.map(({ value, key }) => [value, key]),
      upTo(6).map((value) => [value, value < 5 ? awkwardText : undefined]),
    )
    assert.deepEqual([await valuesOf(reader, sequence), await valuesOf(reader, events[5]?.at)], [[5], [5]])
  },

  async 'the consumers of a group share the events, and keep the order of each key'(trial) {
    const producer = await streamOf(trial)
    const handled: number[] = []
    const busy = new Set<number>()
    for (const member of upTo(2)) {
      const handler = ({ value }: Event<number>): unknown => handled.push(value) && busy.add(member)
      await (await streamOf(trial)).consume('billing', handler, { from: 'earliest' }).ready()
    }
    let count = 0
    await trial.until('both consumers work', async () => {
      await Promise.all(upTo(40).map(() => producer.append(count, { key: `key-${count++ % 20}` })))
      return busy.size === 2
    })
    await trial.until('the events that were handled', () => new Set(handled).size, count)
    const byKey = (a: number, b: number): number => (a % 20) - (b % 20)
    assert.deepEqual([...new Set(handled)].sort(byKey), upTo(count).sort(byKey))
  },

  async 'a group goes on where it has stopped, has a lag, and can be rewound'(trial) {
    const stream = await streamOf(trial, 'orders', 2)
    const handled: number[] = []
    const handler = ({ value }: Event<number>): unknown => handled.push(value)
    await stream.append(0, { key: 'a' })
    const first = stream.consume('billing', handler, { from: 'latest' })
    await first.ready()
    await stream.append(1, { key: 'a' })
    await trial.until('the lag', async () => handled.length > 0 && (await stream.status()).groups[0]?.lag, 0)
    await first.close()
    const { sequence } = await stream.append(2, { key: 'a' })
    assert.deepEqual((await stream.status()).groups, [{ name: 'billing', position: sequence, lag: 1 }])
    const other = await streamOf(trial, 'orders', 2)
    other.consume('billing', handler, { from: 'earliest' })
    await trial.until('the events', () => handled, [1, 2])
    await stream.rewind('billing', 'earliest')
    await trial.until('the events after the rewind', () => handled, [1, 2, 0, 1, 2])
  },

  async 'an event that keeps failing is tried again, and becomes a dead letter'(trial) {
    const stream = await streamOf(trial)
    const tried: number[] = []
    const handler = ({ value }: Event<number>): void => {
      if (tried.push(value) && value === 0) throw new Error(awkwardText)
    }
    const { sequence } = await stream.append(0, { key: 'a' })
    await stream.append(1, { key: 'a' })
    stream.consume('billing', handler, { from: 'earliest', attempts: 3 })
    await trial.until('the attempts', () => tried, [0, 0, 0, 1])
    const dead = await eventsOf(await streamOf(trial, 'orders.dead.billing'))
    assert.deepEqual(
      dead.map(({ value, key, burial }) => [value, key, burial]),
      [[0, 'a', { sequence, attempts: 3, reason: awkwardText }]],
    )
  },

  async "with order: 'key', a failed event holds up only its key, also after a handover"(trial) {
    const stream = await streamOf(trial, 'orders', 1)
    const handled: number[] = []
    const options = { from: 'earliest', order: 'key', retryForMs: 3_600_000, backoff: { maxMs: 200 } } as const
    for (const value of upTo(4)) await stream.append(value, { key: `key-${value % 2}` })
    const first = stream.consume('billing', ({ value }) => (value === 0 ? assert.fail() : handled.push(value)), options)
    await trial.until('the events of the other key', () => handled, [1, 3])
    await first.close()
    stream.consume('billing', ({ value }) => handled.push(value), options)
    await trial.until('all events', () => [...new Set(handled)], [1, 3, 0, 2])
  },

  async 'retainBytes spares an event that waits for a retry, until it is handled'(trial) {
    const app = await trial.app('streams')
    const stream = app.stream<string>('orders', { partitions: 1, retainBytes: 100_000 })
    const options = { from: 'earliest', order: 'key', retryForMs: 3_600_000, backoff: { maxMs: 200 } } as const
    const handled = new Set<string | undefined>()
    const first = stream.consume('billing', ({ key }) => (key === 'a' ? assert.fail() : handled.add(key)), options)
    const { sequence } = await stream.append('fails', { key: 'a' })
    const appendOther = (): Promise<unknown> => stream.append('x'.repeat(20_000), { key: 'b' })
    await appendOther()
    await trial.until('the other key is handled', () => handled.has('b'))
    await first.close()
    for (const _ of upTo(40)) await appendOther()
    stream.consume('billing', ({ key }) => handled.add(key), options)
    await trial.until('the event that has waited is handled', () => handled.has('a'))
    await trial.until('it is dropped', () => appendOther().then(async () => (await stream.status()).first > sequence))
  },

  async 'delayed events outlive their app and enter when they are due, unless the adapter refuses them'(trial) {
    const app = await trial.app('streams')
    const producer = app.stream<number>('orders')
    const beganMs = trial.clock.wallMs()
    try {
      await Promise.all([2, 3, 4].map((value) => producer.append(value, { key: 'a', delayMs: 2_000 })))
    } catch (error) {
      if (isNitroError(error, 'InvalidArgument') && (await trial.adapter()).remove === undefined) return
      throw error
    }
    await producer.append(1, { key: 'a', delayMs: 3_600_000 })
    await app.close()
    const stream = await streamOf(trial)
    const handled: [number, boolean][] = []
    stream.consume('billing', ({ value }) => handled.push([value, trial.clock.wallMs() >= beganMs + 2_000]), {
      from: 'earliest',
    })
    await trial.until('the events, and whether they were due', () => handled, [
      [2, true],
      [3, true],
      [4, true],
    ])
    await trial.until('the events that are still delayed', async () => (await stream.status()).delayed, 1)
  },
}
