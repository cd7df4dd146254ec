import { describe, expect, it } from 'vitest'
import { latin1, utf8 } from '../../base/index.ts'
import { EntryBuilder, encodePutArgs } from '../../execution/index.ts'
import { MachineHarness, call, codeOf, del, deletedOf, errorOf, numbered, open, put, revisionOf } from './harness.ts'

const blocksOf = (harness: MachineHarness): string[] =>
  [...harness.disk.keys()].filter((key) => key.startsWith('b')).sort()
const sizeOf = (harness: MachineHarness): number =>
  blocksOf(harness).reduce((sum, key) => sum + (harness.disk.get(key) as Uint8Array).length, 0)

describe('entries', () => {
  it('are applied command by command, and count as a whole', () => {
    const harness = new MachineHarness()
    const builder = new EntryBuilder()
    for (const name of ['a', 'b']) builder.add(put(name, 'v'))
    harness.machine.startEntry(1, 3, builder.finish(50, 60))
    const seen: number[] = []
    expect(harness.machine.step((position) => seen.push(position))).toBe(true)
    expect(harness.get('a')).toBe('v')
    expect(harness.get('b')).toBeUndefined()
    expect(harness.machine.appliedIndex).toBe(0)
    expect(() => harness.machine.seal()).toThrow(/whole entries/)
    expect(() => harness.machine.finishEntry()).toThrow(/every command/)
    expect(harness.machine.step((position) => seen.push(position))).toBe(true)
    expect(harness.machine.step((position) => seen.push(position))).toBe(false)
    harness.machine.finishEntry()
    expect(seen).toEqual([0, 1])
    expect(harness.machine).toMatchObject({ appliedIndex: 1, appliedTerm: 3, revision: 2, logTime: 50, wallTime: 60 })
  })

  it('never turn log time back, but wall time as the leader says', () => {
    const harness = new MachineHarness()
    harness.apply([], 50, 60)
    harness.apply([], 40, 30)
    expect(harness.machine).toMatchObject({ logTime: 50, wallTime: 30 })
  })

  it('must follow each other without a gap, in terms that do not fall', () => {
    const harness = new MachineHarness()
    const entry = new EntryBuilder().finish(0, 0)
    expect(() => harness.machine.startEntry(2, 1, entry)).toThrow(/entry 2 after 0/)
    harness.machine.skipEntry(1, 5)
    expect(() => harness.machine.startEntry(2, 4, entry)).toThrow(/term 4 after 5/)
    expect(() => harness.machine.startEntry(1, 5, entry)).toThrow(/entry 1 after 1/)
  })

  it('of another version stop the node before any of their commands has an effect', () => {
    for (const last of [Uint8Array.of(4, 1, 1), Uint8Array.of(0, 99, 1), Uint8Array.of(0, 1, 9)]) {
      const harness = new MachineHarness()
      const builder = new EntryBuilder()
      builder.add(put('k', 'v'))
      builder.add(last)
      expect(() => harness.applyEntry(builder.finish(9, 9))).toThrow(
        expect.objectContaining({ code: 'UnsupportedFormat' }),
      )
      expect(harness.machine).toMatchObject({ revision: 0, keyCount: 0, logTime: 0 })
    }
  })

  it('with a malformed command answer it with an error, the same on every node', () => {
    const harness = new MachineHarness()
    const results = harness.apply([
      Uint8Array.of(1, 2),
      call('kv', 'put', Uint8Array.of(5)),
      call('kv', 'put', new Uint8Array()),
      put('k', 'v'),
    ])
    expect(results.map(codeOf)).toEqual(['MalformedFrame', 'MalformedFrame', 'MalformedFrame', 'ok'])
  })

  it('count on from a raised revision, also after a restart', () => {
    const harness = new MachineHarness()
    harness.run(put('a', '1'))
    const hash = harness.hash()
    harness.machine.raiseRevision(1e9)
    expect(harness.hash()).not.toBe(hash)
    harness.flush()
    harness.restart()
    expect(revisionOf(harness.run(put('a', '2')))).toBe(1e9 + 2)
  })

  it('of every kind are part of the hash', () => {
    const applied = (work: (harness: MachineHarness) => void): string => {
      const harness = new MachineHarness()
      work(harness)
      return harness.hash()
    }
    const hashes = [
      applied(() => {}),
      applied((harness) => harness.machine.skipEntry(1, 1)),
      applied((harness) => harness.machine.skipEntry(1, 2)),
      applied((harness) => harness.machine.applyConfiguration(1, 1, utf8('a'))),
      applied((harness) => harness.machine.applyConfiguration(1, 1, utf8('b'))),
      applied((harness) => void harness.apply([])),
      applied((harness) => void harness.apply([], 1)),
      applied((harness) => void harness.apply([put('a', 'b')])),
      applied((harness) => void harness.apply([put('a', 'c')])),
      applied((harness) => void harness.apply([put('b', 'b')])),
      applied((harness) => void harness.apply([open(1)])),
      applied((harness) => void harness.apply([open(2)])),
      applied((harness) => void harness.apply([put('a', 'b'), del({ start: utf8('a') })])),
    ]
    expect(new Set(hashes).size).toBe(hashes.length)
  })
})

describe('the kv program', () => {
  it('counts revisions, creations and versions', () => {
    const harness = new MachineHarness()
    harness.apply([put('a', '1'), put('b', '2'), put('a', '3')])
    expect(harness.getRecord('a')).toMatchObject({ createRevision: 1, modRevision: 3, version: 2, lease: 0 })
    expect(deletedOf(harness.run(del({ start: utf8('a') })))).toBe(1)
    expect(revisionOf(harness.run(put('a', '4')))).toBe(5)
    expect(harness.getRecord('a')).toMatchObject({ createRevision: 5, modRevision: 5, version: 1 })
  })

  it('takes one revision for a range delete and none for deleting nothing', () => {
    const harness = new MachineHarness()
    harness.apply(['a', 'b', 'c'].map((name) => put(name, 'v')))
    expect(deletedOf(harness.run(del({ start: utf8('b'), fromKey: true })))).toBe(2)
    expect(deletedOf(harness.run(del({ start: utf8('b'), fromKey: true })))).toBe(0)
    expect(deletedOf(harness.run(del({ start: utf8('z'), end: utf8('a') })))).toBe(0)
    expect(harness.machine.revision).toBe(4)
  })

  it('keeps empty values apart from missing ones', () => {
    const harness = new MachineHarness()
    harness.run(put('k', ''))
    harness.flush()
    expect(harness.get('k')).toBe('')
    expect(harness.get('j')).toBeUndefined()
  })

  it('orders keys by their bytes', () => {
    const harness = new MachineHarness()
    const keys = [
      Uint8Array.of(0xff),
      Uint8Array.of(0x80),
      Uint8Array.of(0x7f, 0xff),
      Uint8Array.of(1),
      Uint8Array.of(0x7f),
    ]
    harness.apply(keys.map((key) => put(key, 'v')))
    const answer = harness.range({ start: new Uint8Array(), fromKey: true })
    expect(answer.records.map(({ key }) => latin1(key))).toEqual(['\x01', '\x7f', '\x7f\xff', '\x80', '\xff'])
  })

  it('answers keys or counts alone when asked', () => {
    const harness = new MachineHarness()
    harness.apply([put('a', 'value'), put('b', 'value')])
    expect(harness.range({ start: utf8('a'), fromKey: true, keysOnly: true }).records[0]?.value.length).toBe(0)
    expect(harness.range({ start: utf8('a'), fromKey: true, countOnly: true })).toMatchObject({
      count: 2,
      records: [],
      more: false,
    })
  })

  it('has a limit with a typed error for everything', () => {
    const harness = new MachineHarness({ limits: { keyBytes: 4, valueBytes: 8, transactionKeys: 2, rangeRecords: 2 } })
    expect(errorOf(harness.run(put('', 'v')))).toMatchObject({ code: 'KeyTooLarge', details: { bytes: 0, limit: 4 } })
    expect(codeOf(harness.run(put('abcde', 'v')))).toBe('KeyTooLarge')
    expect(errorOf(harness.run(put('a', '123456789')))).toMatchObject({ code: 'ValueTooLarge', executed: 'no' })
    expect(codeOf(harness.machine.query('kv', 'get', utf8('abcde')))).toBe('KeyTooLarge')
    expect(harness.apply(['a', 'b', 'abcd'].map((name) => put(name, '12345678'))).map(codeOf)).toEqual([
      'ok',
      'ok',
      'ok',
    ])
    expect(errorOf(harness.run(del({ start: utf8('a'), fromKey: true })))).toMatchObject({
      code: 'LimitExceeded',
      details: { name: 'transactionKeys', limit: 2 },
    })
    expect(harness.range({ start: utf8('a'), fromKey: true, limit: 9 })).toMatchObject({ count: 3, more: true })
    expect(harness.machine.keyCount).toBe(3)
  })

  it('cuts a long answer after at least one record', () => {
    const harness = new MachineHarness({ limits: { rangeBytes: 500 } })
    harness.apply(['a', 'b', 'c', 'd'].map((name) => put(name, 'x'.repeat(200))))
    expect(harness.range({ start: utf8('a'), fromKey: true }).records.length).toBe(1)
    harness.run(put('a', 'x'.repeat(2000)))
    expect(harness.range({ start: utf8('a'), fromKey: true }).records.length).toBe(1)
    expect(harness.range({ start: utf8('a'), fromKey: true, keysOnly: true }).records.length).toBe(4)
  })

  it('takes keys longer than a byte can count', () => {
    const harness = new MachineHarness()
    const key = 'k'.repeat(4096)
    expect(codeOf(harness.run(call('kv', 'put', encodePutArgs(utf8(key), utf8('v')))))).toBe('ok')
    expect(harness.get(key)).toBe('v')
  })
})

describe('lazy flush', () => {
  it('has nothing to write when nothing was applied', () => {
    const harness = new MachineHarness()
    expect(harness.seal()).toBe(false)
    harness.run(put('a', 'b'))
    expect(harness.machine.overlayBytes).toBeGreaterThan(0)
    harness.flush()
    expect(harness.machine.overlayBytes).toBe(0)
    expect(harness.seal()).toBe(false)
    harness.machine.skipEntry(2, 1)
    expect(harness.seal()).toBe(true)
  })

  it('has one batch under way, and takes its end only for that one', () => {
    const harness = new MachineHarness()
    harness.run(put('a', 'b'))
    const flush = harness.machine.seal()
    harness.run(put('a', 'c'))
    expect(() => harness.machine.seal()).toThrow(/one flush/)
    expect(flush).toMatchObject({ appliedIndex: 1, appliedTerm: 1 })
    expect(() => harness.machine.flushed({ appliedIndex: 1, appliedTerm: 1, changes: [] })).toThrow(/under way/)
  })

  it('refuses a capacity with which its tables could not work', () => {
    for (const capacity of [0, 1, 2.5, 1025, Number.NaN]) {
      expect(() => new MachineHarness({ capacity })).toThrow(expect.objectContaining({ code: 'InvalidArgument' }))
    }
    expect(new MachineHarness({ capacity: 1024 }).hash()).toBe(new MachineHarness({ capacity: 2 }).hash())
  })

  it('packs records into blocks, and gives a large value its own', () => {
    const harness = new MachineHarness({ capacity: undefined })
    harness.apply([
      ...Array.from({ length: 300 }, (_, i) => put(`k${i}`, 'x'.repeat(1000))),
      put('large', 'y'.repeat(300_000)),
    ])
    harness.flush()
    const sizes = blocksOf(harness).map((key) => (harness.disk.get(key) as Uint8Array).length)
    expect(sizes.length).toBe(4)
    expect(sizes.slice(0, 3).every((size) => size <= 128 * 1024)).toBe(true)
    expect(sizes[3]).toBeGreaterThan(300_000)
    harness.restart()
    expect(harness.get('large')).toBe('y'.repeat(300_000))
  })

  it('keeps stored bytes near twice the live ones under endless overwriting', () => {
    const harness = new MachineHarness({ capacity: undefined, garbageBytes: 4096, limits: { historyRevisions: 1 } })
    const live = 20 * (1000 + 60)
    for (let i = 0; i < 20; i++) harness.run(put(`cold${i}`, 'x'.repeat(1000)))
    for (let i = 0; i < 300; i++) {
      harness.run(put(`hot${i % 3}`, 'y'.repeat(1000)))
      harness.flush()
      expect(sizeOf(harness)).toBeLessThan(2 * live + 16 * 1024)
    }
    harness.restart()
    expect(harness.machine.keyCount).toBe(23)
    expect(harness.get('cold7')).toBe('x'.repeat(1000))
  })

  it('forgets tombstones in the end', () => {
    const harness = new MachineHarness({ capacity: undefined, garbageBytes: 1, limits: { historyRevisions: 1 } })
    harness.apply(Array.from({ length: 50 }, (_, i) => put(`k${i}`, 'v')))
    harness.flush()
    harness.run(del({ start: utf8('k'), fromKey: true }))
    for (let i = 0; i < 20; i++) {
      harness.run(put('other', 'v'))
      harness.flush()
    }
    expect(sizeOf(harness)).toBeLessThan(1000)
    harness.restart()
    expect(harness.machine.keyCount).toBe(1)
  })

  it('reads what is being moved while the batch is on its way and after it is written', () => {
    const harness = new MachineHarness({ garbageBytes: 0, cacheBytes: 0, limits: { historyRevisions: 1 } })
    harness.run(put('cold', 'value'))
    harness.flush()
    harness.run(put('hot', 'x'.repeat(300)))
    harness.flush()
    for (let i = 0; i < 20; i++) {
      harness.run(put('hot', 'x'.repeat(300)))
      harness.seal()
      expect(harness.get('cold')).toBe('value')
      harness.write()
      expect(harness.get('cold')).toBe('value')
      harness.flushed()
      expect(harness.get('cold')).toBe('value')
    }
    expect(harness.disk.has('b\0\0\0\0\0\0\0\x01')).toBe(false)
  })

  it('writes a session once, however often it was used', () => {
    const harness = new MachineHarness({ capacity: undefined })
    harness.apply([open(1), ...Array.from({ length: 100 }, (_, i) => put('k', 'v', numbered(1, i + 1, i)))])
    const flush = harness.machine.seal()
    expect(flush?.changes.filter(({ key }) => key[0] === 's'.charCodeAt(0)).length).toBe(1)
    expect(flush?.changes.length).toBe(3)
  })
})
