/** The conformance suite for adapters of streams: each promise of the interface, and then apps that use the adapter. */
import assert from 'node:assert/strict'
import { utf8 } from '../../../../base/index.ts'
import type { StreamSettings } from '../../../api/index.ts'
import type {
  EventToStore,
  StoredEvent,
  StoredPage,
  StoredRange,
  StoredStream,
  StreamAdapter,
} from '../streams/adapter.ts'
import { awkwardText, declareCases, upTo } from './messaging-trial.ts'
import type { Cases, MessagingFixture, MessagingTrial } from './messaging-trial.ts'
import { streamAppCases } from './stream-apps.ts'
import type { TestFunction } from './test-function.ts'

type Trial = MessagingTrial<StreamAdapter>

/** Declares the tests of an adapter for the option `streams`. `factory` is called for each test; allow a minute for each. */
export function testStreams(
  test: TestFunction,
  factory: () => MessagingFixture<StreamAdapter> | Promise<MessagingFixture<StreamAdapter>>,
): void {
  declareCases(test, factory, { ...logCases, ...valueCases, ...streamAppCases })
}

const settings: StreamSettings = { partitions: 3, retainBytes: 8 << 20, retainMs: 3_600_000 }

/** One stream, used through one adapter with the retries of an app. */
class Log {
  readonly adapter: StreamAdapter
  readonly stream: StoredStream
  private readonly trial: Trial
  private ids = 0

  private constructor(trial: Trial, adapter: StreamAdapter, stream: StoredStream) {
    this.trial = trial
    this.adapter = adapter
    this.stream = stream
  }

  static async open(
    trial: Trial,
    name = `${trial.namespace}/orders`,
    given: Partial<StreamSettings> = {},
  ): Promise<Log> {
    const adapter = await trial.adapter()
    await trial.ask(async () => adapter.connect?.())
    await trial.ask(() => adapter.create(name, { ...settings, ...given }))
    let stream: StoredStream | undefined
    await trial.until(
      `${name} exists`,
      async () => (stream = await trial.ask(() => adapter.describe(name))) !== undefined,
    )
    return new Log(trial, adapter, stream as StoredStream)
  }

  async describe(): Promise<StoredStream> {
    return (await this.trial.ask(() => this.adapter.describe(this.stream.name))) as StoredStream
  }

  append(given: Partial<EventToStore> = {}): Promise<number> {
    const event = { partition: 0, id: `own-${this.ids++}`, value: utf8('event'), headers: new Map(), ...given }
    return this.trial.ask(() => this.adapter.append(this.stream, event))
  }

  read(given: Partial<StoredRange> = {}): Promise<StoredPage> {
    const range = { from: 1, partition: undefined, maxBytes: 1 << 20, waitMs: 0, signal: this.trial.signal, ...given }
    return this.trial.ask(() => this.adapter.read(this.stream, range))
  }

  async all(given: Partial<StoredRange> = {}): Promise<StoredEvent[]> {
    const { events, upTo: from } = await this.read(given)
    assert.ok(events.length === 0 || from > (given.from ?? 1), 'upTo must be behind the events of its page')
    return events.length === 0 ? [] : [...events, ...(await this.all({ ...given, from }))]
  }

  async sequences(given: Partial<StoredRange> = {}): Promise<number[]> {
    return (await this.all(given)).map(({ sequence }) => sequence)
  }

  load(key: string): ReturnType<StreamAdapter['load']> {
    return this.trial.ask(() => this.adapter.load(this.stream, key))
  }

  save(key: string, value: Uint8Array, version: number): Promise<number | undefined> {
    return this.trial.ask(() => this.adapter.save(this.stream, key, value, version))
  }
}

const logCases: Cases<StreamAdapter> = {
  async 'a stream is empty when it is created, and creating it again changes nothing'(trial) {
    const log = await Log.open(trial)
    const { id, partitions, first, next, count } = log.stream
    assert.deepEqual({ partitions, first, next, count }, { partitions: 3, first: 1, next: 1, count: 0 })
    assert.equal(await trial.ask(() => log.adapter.describe(`${trial.namespace}/other`)), undefined)
    const sequence = await log.append()
    const { stream } = await Log.open(trial, undefined, { partitions: 5 })
    assert.deepEqual([stream.id, stream.partitions, stream.first, stream.count], [id, 3, sequence, 1])
    assert.ok(stream.next > sequence && stream.bytes > 0, 'next and bytes must follow the appends')
  },

  async 'streams with similar names are kept apart'(trial) {
    const long = 'x'.repeat(320)
    const names = ['a.b', 'a_b', 'A.b', 'a', 'a.b+delayed', `${long}1`, `${long}2`].map(
      (name) => `${trial.namespace}/${name}`,
    )
    for (const name of [...names, `${trial.namespace}-2/a`]) {
      const log = await Log.open(trial, name)
      assert.equal(await log.load('key'), undefined, `${name} has the value of another stream`)
      await log.save('key', utf8(name), 0)
      await log.append()
      assert.equal((await log.all()).length, 1, `${name} has the events of another stream`)
    }
  },

  async 'sequences rise across partitions, and a read gives its range in their order'(trial) {
    const log = await Log.open(trial)
    const sequences: number[] = []
    for (const at of upTo(12)) sequences.push(await log.append({ partition: at % 3 }))
    assert.deepEqual(
      sequences,
      [...new Set(sequences)].sort((a, b) => a - b),
    )
    assert.deepEqual(await log.sequences(), sequences)
    const second = sequences.filter((_, at) => at % 3 === 1 && at >= 4)
    assert.deepEqual(await log.sequences({ from: sequences[4] as number, partition: 1 }), second)
  },

  async 'an event keeps its partition, headers and value, also the largest'(trial) {
    const log = await Log.open(trial)
    const headers = new Map([
      ['key', awkwardText],
      ['empty', ''],
      ['reason', 'ü'.repeat(5_000)],
    ])
    const value = Uint8Array.from({ length: Math.min(1 << 20, log.stream.valueBytesMax) }, (_, at) => at % 251)
    await log.append({ partition: 2, headers, value })
    const [event] = await log.all()
    assert.deepEqual([event?.partition, new Map(event?.headers)], [2, headers])
    assert.ok(
      event?.value.length === value.length && event.value.every((byte, at) => byte === value[at]),
      'the value has changed',
    )
    assert.ok(Math.abs(event.atMs - trial.clock.wallMs()) < 3_600_000, `atMs is ${event.atMs}`)
  },

  async 'an append that repeats an id stores nothing, and gives the first sequence'(trial) {
    const [log, other] = [await Log.open(trial), await Log.open(trial)]
    const ids = [awkwardText, awkwardText.trim(), `${'x'.repeat(4_000)}1`, `${'x'.repeat(4_000)}2`]
    const sequences: number[] = []
    for (const id of ids) sequences.push(await log.append({ id }))
    assert.deepEqual(await Promise.all(ids.map((id) => other.append({ id, partition: 1 }))), sequences)
    assert.deepEqual(await log.sequences(), sequences)
  },

  async 'a page ends at maxBytes, and the pages leave nothing out'(trial) {
    const log = await Log.open(trial)
    const sequences = await Promise.all(upTo(40).map(() => log.append({ value: new Uint8Array(1_000) })))
    assert.equal((await log.read({ maxBytes: 1 })).events.length, 1)
    assert.ok((await log.read({ maxBytes: 2_500 })).events.length <= 3, 'the page is too large')
    assert.deepEqual(
      await log.sequences({ maxBytes: 2_500 }),
      sequences.sort((a, b) => a - b),
    )
  },

  async 'a partition without events is read up to the end of the stream'(trial) {
    const log = await Log.open(trial)
    const sequence = await log.append()
    for (const waitMs of [0, 100]) {
      const { events, upTo: from } = await log.read({ partition: 1, waitMs })
      assert.ok(events.length === 0 && from > sequence, `upTo is ${from}`)
      const later = await log.append({ partition: 2 })
      assert.ok(later >= from, 'upTo is beyond the end')
    }
  },

  async 'a read waits for the event of another app'(trial) {
    const [log, other] = [await Log.open(trial), await Log.open(trial)]
    const beganMs = trial.clock.monotonicMs()
    const reading = log.read({ partition: 1, waitMs: 50_000 })
    reading.catch(() => undefined)
    await trial.pass(300)
    const sequence = await other.append({ partition: 1 })
    assert.equal((await reading).events[0]?.sequence, sequence)
    assert.ok(trial.clock.monotonicMs() - beganMs < 50_000, 'the read has waited until the end')
  },

  async 'retention drops the oldest events when they are trimmed or too old, and never by size'(trial) {
    const log = await Log.open(trial)
    await trial.ask(() => log.adapter.retain(log.stream, { retainBytes: 200_000 }))
    await trial.until('the limit of the stream', async () => (await log.describe()).retainBytes, 200_000)
    const sequences: number[] = []
    for (const _ of upTo(20)) sequences.push(await log.append({ value: new Uint8Array(50_000) }))
    assert.deepEqual(await log.sequences(), sequences, 'events were dropped that a group may need')
    const { bytes } = await log.describe()
    for (const at of [0, 15, 15, 3]) await trial.ask(() => log.adapter.trim(log.stream, sequences[at] as number))
    await trial.until('the events after trimming', () => log.sequences(), sequences.slice(15))
    const trimmed = await log.describe()
    assert.deepEqual([trimmed.first, trimmed.count], [sequences[15], 5])
    assert.ok(trimmed.bytes < bytes, 'bytes must follow the trimming')
    await trial.ask(() => log.adapter.retain(log.stream, { retainMs: 1_000 }))
    await trial.until('all events are dropped', () =>
      log.describe().then(({ first, next, count }) => first === next && count === 0),
    )
    assert.ok((await log.append()) > (sequences.at(-1) as number), 'a sequence is used again')
  },

  async 'an event that is removed is neither read nor counted, if the adapter removes events'(trial) {
    const log = await Log.open(trial, undefined, { retainBytes: Infinity, retainMs: Infinity })
    if (log.adapter.remove === undefined) return
    const [first, second, third] = [await log.append(), await log.append(), await log.append()]
    for (const sequence of [second, second, first, first])
      await trial.ask(async () => log.adapter.remove?.(log.stream, sequence))
    await trial.until('the events', () => log.sequences(), [third])
    await trial.until('their count', async () => (await log.describe()).count, 1)
  },
}

const valueCases: Cases<StreamAdapter> = {
  async 'a value is saved only under its current version'(trial) {
    const [log, other] = [await Log.open(trial), await Log.open(trial)]
    const large = new Uint8Array(128 * 1024).fill(7)
    const first = (await log.save('group.a.0', utf8('first'), 0)) ?? 0
    assert.equal(await other.save('group.a.0', utf8('again'), 0), undefined)
    const second = await other.save('group.a.0', large, first)
    assert.ok(first > 0 && second !== undefined && second !== first, `the versions are ${first} and ${second}`)
    assert.equal(await log.save('group.a.0', utf8('late'), first), undefined)
    const found = await log.load('group.a.0')
    assert.deepEqual([found?.version, Uint8Array.from(found?.value ?? [])], [second, large])
    assert.deepEqual([await log.load('group.a'), await log.load('group.A.0')], [undefined, undefined])
  },

  async 'of concurrent saves under one version, exactly one succeeds'(trial) {
    const logs = [await Log.open(trial), await Log.open(trial), await Log.open(trial)]
    for (let round = 0, version = 0; round < 30; round++) {
      const versions = await Promise.all(logs.map((log) => log.save('key', utf8(`round ${round}`), version)))
      const won = versions.filter((one) => one !== undefined)
      assert.equal(won.length, 1)
      version = won[0] as number
    }
  },
}
