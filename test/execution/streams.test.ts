import { describe, expect, test } from 'vitest'
import { hex, text, utf8 } from '../../base/index.ts'
import { encodeAppendArgs } from '../../execution/index.ts'
import { StateDigest } from '../../execution/machine/digest.ts'
import { nodeCrypto } from '../../src/disk/index.ts'
import { key, put } from '../../src/store/index.ts'
import { call, codeOf } from './harness.ts'
import { StreamHarness } from './streams-harness.ts'

const name = 'shop/orders'
const events = (...values: string[]) => values.map((value) => ({ value }))
const many = (count: number, bytes = 100) =>
  Array.from({ length: count }, (_, i) => ({ value: String(i).padEnd(bytes) }))
const refused = (code: string, message: string) => ({ code, message: expect.stringContaining(message) })

describe('before flag 5', () => {
  test('commands and queries answer UnknownProgram, and a transaction that appends is malformed', async () => {
    const { streams, store } = new StreamHarness({}, [1, 2, 3, 4])
    const unknown = { code: 'UnknownProgram' }
    await expect(streams.append(name, events('a'))).rejects.toMatchObject(unknown)
    await expect(streams.read(name, { from: 1 })).rejects.toMatchObject(unknown)
    await expect(
      store
        .txn()
        .then(streams.appended(name, events('a')))
        .commit(),
    ).rejects.toMatchObject({ code: 'MalformedFrame' })
  })

  test('nothing about streams is stored until there is one', async () => {
    const harness = new StreamHarness()
    const lengthOfMetadata = (): number => (harness.flush(), harness.disk.get('m')?.length ?? 0)
    const before = lengthOfMetadata()
    await harness.streams.remove(name)
    expect(lengthOfMetadata()).toBe(before)
    await harness.streams.append(name, events('a'))
    expect(lengthOfMetadata()).toBeGreaterThan(before)
    expect(harness.disk.has('a\0later')).toBe(true)
  })
})

describe('limits', () => {
  test('an event has 1 MiB at most, and a refused command appends nothing', async () => {
    const harness = new StreamHarness()
    const append = (bytes: number) =>
      call(
        'nitro streams',
        'append',
        encodeAppendArgs(utf8(name), [{ value: utf8('a') }, { value: new Uint8Array(bytes) }]),
      )
    expect(codeOf(harness.run(append(2 ** 20 + 1)))).toBe('ValueTooLarge')
    expect(await harness.streams.status(name)).toBeUndefined()
    expect(codeOf(harness.run(append(2 ** 20)))).toBe('ok')
    expect((await harness.all(name)).map(({ value }) => value.length)).toEqual([1, 2 ** 20])
  })

  test('the stream beyond 10,000 is refused, and all are listed', async () => {
    const harness = new StreamHarness()
    const append = (i: number) =>
      call('nitro streams', 'append', encodeAppendArgs(utf8(`n/${i}`), [{ value: utf8('a') }]))
    for (let i = 0; i < 9999; i += 909) harness.apply(Array.from({ length: 909 }, (_, k) => append(i + k)))
    const { store, streams } = harness
    const two = store.txn().then(streams.appended('n/x', events('a')), streams.appended('n/y', events('a')))
    await expect(two.commit()).rejects.toMatchObject({ code: 'LimitExceeded', details: { name: 'streams' } })
    await streams.append('n/x', events('a'))
    await expect(streams.set('n/y', {})).rejects.toMatchObject(refused('LimitExceeded', '10000 streams'))
    const names = new Set<string>()
    for await (const one of streams.list()) names.add(one.name)
    expect(names.size).toBe(10_000)
  })

  test('partitions stay as they are', async () => {
    const { streams } = new StreamHarness()
    await streams.set(name, { partitions: 4 })
    await expect(streams.set(name, { partitions: 5 })).rejects.toMatchObject(
      refused('InvalidArgument', 'has 4 partitions, not 5'),
    )
    await expect(streams.set('n/b', { partitions: 257 })).rejects.toMatchObject(
      refused('InvalidArgument', 'the limit is 256'),
    )
  })

  test('groups are counted, and told in pages', async () => {
    const { streams } = new StreamHarness({ streamSizes: { groups: 150 } })
    await streams.set(name, {})
    for (let i = 0; i < 150; i++) await streams.begin(name, `g${i}`, 'end')
    await expect(streams.begin(name, 'more', 1)).rejects.toMatchObject(refused('LimitExceeded', '150 groups'))
    expect((await streams.status(name))?.groups).toHaveLength(150)
  })

  test('arguments that are cut anywhere change nothing', async () => {
    const harness = new StreamHarness()
    const args = encodeAppendArgs(utf8(name), [
      { value: utf8('a'), key: utf8('k'), id: utf8('i') },
      { value: utf8('b') },
    ])
    for (let end = 0; end < args.length; end++) {
      expect(codeOf(harness.run(call('nitro streams', 'append', args.subarray(0, end))))).toBe('MalformedFrame')
    }
    expect(await harness.streams.status(name)).toBeUndefined()
  })
})

describe('transactions', () => {
  test('append and move together with keys, and events alone take no revision', async () => {
    const harness = new StreamHarness()
    const { store, streams } = harness
    const alone = await store
      .txn()
      .then(streams.appended(name, events('a', 'b')))
      .commit()
    expect(alone).toMatchObject({ results: [[1, 2]], revision: 0 })
    await streams.begin(name, 'g', 1)
    const handle = () =>
      store
        .txn()
        .then(
          put('sum', '1'),
          streams.moved(name, 'g', [{ partition: 1, next: 2 }]),
          streams.appended('shop/next', events('c')),
        )
        .commit()
    expect((await handle()).revision).toBe(1)
    await expect(handle()).rejects.toMatchObject({ code: 'NotHeld', details: { partition: 1 } })
    expect([harness.machine.revision, await harness.values('shop/next')]).toEqual([1, ['c']])
  })

  test('a branch that is not taken, or an operation that fails, leaves the stream alone', async () => {
    const { store, streams } = new StreamHarness()
    await store
      .txn()
      .if(key('k').exists())
      .then(streams.appended(name, events('a')))
      .commit()
    const failing = store.txn().then(streams.appended(name, events('a')), put('k', 'v', { lease: 7 }))
    await expect(failing.commit()).rejects.toMatchObject({ code: 'LeaseNotFound' })
    expect(await streams.status(name)).toBeUndefined()
  })
})

test('an event is buried once, and the group is behind it in the same step', async () => {
  const harness = new StreamHarness()
  const { streams } = harness
  await streams.append(name, [{ value: 'bad', key: 'k', id: '7' }])
  await streams.begin(name, 'g', 1)
  const [event] = await harness.all(name)
  const bury = () => streams.bury(name, 'g', event!, { attempts: 5, reason: 'it throws' })
  expect([await bury(), await bury()]).toEqual([true, false])
  const dead = await harness.all('shop/orders.dead.g')
  expect(dead.map(({ value, burial }) => [text(value), burial])).toEqual([
    ['bad', { sequence: 1, attempts: 5, reason: 'it throws' }],
  ])
  expect((await streams.status(name))?.groups[0]?.places[event!.partition]).toEqual({ next: 2, attempts: 0 })
})

describe('on disk', () => {
  test('a flush writes what is new of the open end, not all of it', async () => {
    const harness = new StreamHarness()
    await harness.streams.append(name, many(500))
    harness.flush()
    await harness.streams.append(name, many(1))
    const written = harness.machine.seal()?.changes.reduce((sum, { value }) => sum + (value?.length ?? 0), 0)
    expect(written).toBeLessThan(3500)
  })

  test('retention takes blocks off the disk at the next flush, and a removed stream leaves nothing', async () => {
    const harness = new StreamHarness()
    const storedBytes = (): number => (
      harness.flush(),
      harness.stored().reduce((sum, [, value]) => sum + value.length, 0)
    )
    await harness.streams.append(name, many(5000))
    expect(storedBytes()).toBeGreaterThan(500_000)
    await harness.streams.set(name, { retainBytes: 100_000 })
    expect(storedBytes()).toBeLessThan(100_000 + 2 ** 16)
    await harness.streams.remove(name)
    expect(storedBytes()).toBe(0)
  })

  test('the events of a slow stream go when they are old, though they fill no block', async () => {
    const harness = new StreamHarness()
    await harness.streams.set(name, { retainMs: 1000 })
    for (; harness.logTime <= 3000; harness.logTime += 100)
      await harness.streams.append(name, events(String(harness.logTime)))
    const oldest = Number((await harness.values(name))[0])
    expect(oldest).toBeGreaterThanOrEqual(1700)
    expect(oldest).toBeLessThanOrEqual(2000)
  })

  const filled = async (): Promise<StreamHarness> => {
    const harness = new StreamHarness({ streamSizes: { blockBytes: 40, pieceBytes: 8 } })
    for (const stream of [name, 'shop/other']) {
      await harness.streams.append(stream, many(9, 10))
      await harness.streams.begin(stream, 'g', 2)
    }
    harness.flush()
    return harness
  }

  test('a start notices each record that is missing, and each byte that is wrong', async () => {
    const harness = await filled()
    expect([harness.tryLoad(), harness.stored().length]).toEqual(['ok', 12])
    for (const [at, value] of harness.stored()) {
      harness.disk.delete(at)
      expect(harness.tryLoad()).toBe('StateDamaged')
      for (let i = 0; i < value.length; i++) {
        harness.disk.set(at, value.with(i, value[i]! ^ 1))
        expect(harness.tryLoad()).toBe('StateDamaged')
      }
      harness.disk.set(at, value)
    }
  })

  test('a block that rots later is not served', async () => {
    const harness = await filled()
    const [at, value] = harness.stored()[0]!
    harness.disk.set(at, value.with(value.length - 1, 0))
    await expect(harness.all(name)).rejects.toMatchObject({ code: 'StateDamaged' })
    expect(harness.machine.damage).toBeDefined()
  })

  test('the digest of a state covers each record of streams', async () => {
    const harness = await filled()
    const digest = (): string => {
      const made = new StateDigest(nodeCrypto, new Uint8Array(16), harness.disk.get('m')!)
      for (const [at, value] of harness.disk)
        Array.from(
          made.add(
            Uint8Array.from(at, (one) => one.charCodeAt(0)),
            value,
          ),
        )
      const finishing = made.finish()
      for (let step = finishing.next(); ; step = finishing.next()) if (step.done === true) return hex(step.value!)
    }
    const digests = new Set([digest()])
    for (const [at, value] of harness.stored()) {
      harness.disk.set(at, value.with(value.length - 1, value.at(-1)! ^ 1))
      digests.add(digest())
    }
    expect(digests.size).toBe(13)
  })
})
