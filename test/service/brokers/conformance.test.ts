/** The cluster passes the conformance suites for broadcasts and streams, and each broken adapter fails them. */
import { describe, expect, test } from 'vitest'
import { text, utf8 } from '../../../base/index.ts'
import { openNode } from '../../../src/index.ts'
import { testBroadcasts } from '../../../src/platform/service/conformance/index.ts'
import { declareCases } from '../../../src/platform/service/conformance/messaging-trial.ts'
import { streamAppCases } from '../../../src/platform/service/conformance/stream-apps.ts'
import type { BroadcastAdapter, StreamAdapter } from '../../../src/platform/service/index.ts'
import { StreamFixture } from '../streams/fixture.ts'
import { type Breaking, suiteOf } from './suites.ts'

async function expectFailure(tests: Map<string, () => Promise<void>>, beginning: string) {
  const [, run] = [...tests].find(([name]) => name.startsWith(beginning))
  await expect(run()).rejects.toThrow(/./)
}

describe('the streams of the cluster', () => {
  let fixture: StreamFixture
  const declare = (name, run) =>
    test(`${name}`, async () => {
      fixture = await StreamFixture.begin()
      await expect(fixture.answer(run())).resolves.toBeUndefined()
    })
  const factory = async () => {
    const { client, process } = await fixture.startApp()
    const { clock, scheduler, random } = process.ports
    const time = {
      monotonicMs: () => clock.monotonicMs(),
      wallMs: () => clock.wallMs(),
      after: (ms, run) => scheduler.after(ms, run),
      endOfTurn: (run) => scheduler.endOfTurn(run),
    }
    return { adapter: () => undefined, time, options: { cluster: client, ports: { random } } }
  }
  declareCases(declare, factory, streamAppCases)
})

describe('broadcasts as calls', () => {
  testBroadcasts(test.concurrent, async () => {
    const cluster = await openNode()
    await cluster.ready()
    return { adapter: () => undefined, options: { cluster }, close: () => cluster.close() }
  })
})

const page = (sound: StreamAdapter, change): Partial<StreamAdapter> => ({
  read: async (stream, range) => change(await sound.read(stream, range), range),
})

test.each<[string, string, Breaking<StreamAdapter>]>([
  [
    'empties a stream that exists',
    'a stream is empty',
    (sound, { logs }) => ({ create: (name, settings) => (logs.delete(name), sound.create(name, settings)) }),
  ],
  [
    'takes dots for underscores',
    'streams with similar',
    (sound) => ({
      create: (name, settings) => sound.create(name.replaceAll('.', '_'), settings),
      describe: (name) => sound.describe(name.replaceAll('.', '_')),
    }),
  ],
  [
    'ignores the partition of a read',
    'sequences rise',
    (sound) => ({ read: (stream, range) => sound.read(stream, { ...range, partition: undefined }) }),
  ],
  [
    'trims headers',
    'an event keeps',
    (sound) => ({
      append: (stream, event) =>
        sound.append(stream, {
          ...event,
          headers: new Map([...event.headers].map(([name, value]) => [name, value.trim()])),
        }),
    }),
  ],
  [
    'forgets ids',
    'an append that repeats',
    (sound, { logs }) => ({
      append: (stream, event) => (logs.get(stream.name).ids.clear(), sound.append(stream, event)),
    }),
  ],
  [
    'ignores maxBytes',
    'a page ends',
    (sound) => ({ read: (stream, range) => sound.read(stream, { ...range, maxBytes: Infinity }) }),
  ],
  [
    'skips an event between pages',
    'a page ends',
    (sound) => page(sound, ({ events, upTo }) => ({ events, upTo: upTo + 1 })),
  ],
  [
    'does not advance over other partitions',
    'a partition without',
    (sound) => page(sound, (found, { from }) => (found.events.length > 0 ? found : { events: [], upTo: from })),
  ],
  [
    'does not wait',
    'a read waits',
    (sound) => ({ read: (stream, range) => sound.read(stream, { ...range, waitMs: 0 }) }),
  ],
  ['has no retention', 'retention drops', () => ({ retain: async () => {} })],
  ['only pretends to trim', 'retention drops', () => ({ trim: async () => {} })],
  [
    'trims one event too many',
    'retention drops',
    (sound) => ({ trim: (stream, before) => sound.trim(stream, before + 1) }),
  ],
  [
    'limits the size by itself',
    'retainBytes spares',
    (sound) => ({
      async append(stream, event) {
        const sequence = await sound.append(stream, event)
        await sound.trim(stream, sequence - 5)
        return sequence
      },
    }),
  ],
  ['only pretends to remove', 'an event that is removed', () => ({ remove: async () => {} })],
  [
    'ignores versions',
    'a value is saved',
    (sound) => ({
      save: async (stream, key, value) => sound.save(stream, key, value, (await sound.load(stream, key))?.version ?? 0),
    }),
  ],
  [
    'compares and sets in two steps',
    'of concurrent saves',
    (sound, { values }) => ({
      async save(stream, key, value, version) {
        if (((await sound.load(stream, key))?.version ?? 0) !== version) return undefined
        await sound.connect()
        values.set(`${stream.id} ${key}`, { value, version: version + 1 })
        return version + 1
      },
    }),
  ],
  [
    'gives all events one time',
    'an app reads',
    (sound) => page(sound, ({ events, upTo }) => ({ upTo, events: events.map((one) => ({ ...one, atMs: 0 })) })),
  ],
  [
    'gives only the last event of a page',
    'a group goes on',
    (sound) => page(sound, ({ events, upTo }) => ({ upTo, events: events.slice(-1) })),
  ],
  [
    'returns other values than were saved',
    "with order: 'key'",
    (sound) => ({
      load: async (stream, key) => {
        const found = await sound.load(stream, key)
        return found && { ...found, value: utf8(text(found.value).replace(/"keys":.*]]/, '"keys":[]')) }
      },
    }),
  ],
])('an adapter of streams fails if it %s', (_, beginning, breaking) =>
  expectFailure(suiteOf('streams', breaking as never), beginning),
)

test.each<[string, string, Breaking<BroadcastAdapter>]>([
  [
    'delivers twice',
    'every subscriber',
    (sound) => ({ publish: (...given) => sound.publish(...given).then(() => sound.publish(...given)) }),
  ],
  [
    'reorders',
    'every subscriber',
    (sound) => {
      let count = 0
      return {
        publish: (...given) =>
          count++ % 2 === 0 ? sound.connect().then(() => sound.publish(...given)) : sound.publish(...given),
      }
    },
  ],
  [
    'ignores queues',
    'each queue',
    (sound) => ({ subscribe: (topic, _, receive) => sound.subscribe(topic, undefined, receive) }),
  ],
  [
    'ignores namespaces',
    'topics and namespaces',
    (sound) => ({
      publish: (topic, ...rest) => sound.publish(topic.split('/')[1], ...rest),
      subscribe: (topic, ...rest) => sound.subscribe(topic.split('/')[1], ...rest),
    }),
  ],
  [
    'drops headers',
    'bytes, content types',
    (sound) => ({
      publish: (topic, message, signal) => sound.publish(topic, { ...message, headers: new Map() }, signal),
    }),
  ],
  [
    'reports no delivery',
    'a message that a subscriber',
    (sound) => ({ publish: (...given) => sound.publish(...given).then(() => ({ delivered: 0, failed: 0 })) }),
  ],
  [
    'keeps messages',
    'nothing is kept',
    (sound, { subscribers }) => {
      const kept = []
      return {
        async publish(...given) {
          kept.push(given)
          if (subscribers.size > 0)
            for (const [topic, message, signal] of kept.splice(0)) await sound.publish(topic, message, signal)
          return { delivered: 1, failed: 0 }
        },
      }
    },
  ],
  [
    'does not unsubscribe',
    'a member that has closed',
    (sound) => ({ subscribe: (...given) => sound.subscribe(...given).then(() => ({ close: async () => {} })) }),
  ],
])('an adapter of broadcasts fails if it %s', (_, beginning, breaking) =>
  expectFailure(suiteOf('broadcasts', breaking as never), beginning),
)
