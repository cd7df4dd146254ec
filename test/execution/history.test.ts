import { describe, expect, it } from 'vitest'
import { latin1, text, utf8 } from '../../base/index.ts'
import {
  blockKey,
  decodeHistoryResult,
  decodeResult,
  encodeCompactArgs,
  encodeHistoryArgs,
  encodeRangeArgs,
} from '../../execution/index.ts'
import type { Machine } from '../../execution/index.ts'
import { decodeMetadata, metadataKey } from '../../execution/machine/metadata.ts'
import { MachineHarness, call, codeOf, del, errorOf, payloadOf, put, revisionOf } from './harness.ts'

const compact = (revision: number) => call('kv', 'compact', encodeCompactArgs(revision))
const all = { start: utf8('k'), fromKey: true }
const keysOf = (harness: MachineHarness, revision: number) =>
  harness.range({ ...all, revision }).records.map((r) => latin1(r.key))
const sizeOf = (harness: MachineHarness) => [...harness.disk.values()].reduce((sum, { length }) => sum + length, 0)

const revisionsFrom = (machine: Machine, from: number): number[] => {
  const seen: number[] = []
  machine.visitEvents(from, (event) => seen.push(event.revision) > 0)
  return seen
}

const versionsOf = (harness: MachineHarness, key: string) => {
  const answer = harness.machine.query('kv', 'history', encodeHistoryArgs({ key: utf8(key) }))
  return decodeHistoryResult(payloadOf(answer)).versions.map((r) => [r.modRevision, r.deleted, text(r.value)])
}

/** `count` puts over ten keys, 100 an entry. */
const fill = (harness: MachineHarness, count: number): void => {
  for (let done = 0; done < count; done += 100) {
    harness.apply(Array.from({ length: 100 }, (_, i) => put(`k${(done + i) % 10}`, `${done + i}`)))
  }
}

describe('compaction', () => {
  it('moves the first readable revision, takes no revision, and refuses what is compacted or to come', () => {
    const harness = new MachineHarness()
    harness.apply([put('k', 'a'), put('k', 'b'), put('k', 'c')])
    expect(revisionOf(harness.run(compact(2)))).toBe(3)
    expect(harness.machine.compactRevision).toBe(2)
    expect(errorOf(harness.run(compact(2)))).toMatchObject({ code: 'Compacted', details: { compactRevision: 2 } })
    expect(errorOf(harness.run(compact(1))).code).toBe('Compacted')
    expect(errorOf(harness.run(compact(4)))).toMatchObject({ code: 'FutureRevision', details: { revision: 3 } })
    expect(harness.machine.revision).toBe(3)
  })

  it('may come while what it drops is moved to another block, and while what comes next takes its place', () => {
    const harness = new MachineHarness({ capacity: undefined, garbageBytes: 0 })
    const values = new Map<string, string>()
    const fillSome = (count: number, from: number): void => {
      const keys = Array.from({ length: count }, (_, i) => [`k${(i * 7) % 10}`, `${from + i}`] as const)
      for (const [key, value] of keys) values.set(key, value)
      harness.apply(keys.map(([key, value]) => put(key, value)))
    }
    harness.apply(Array.from({ length: 100 }, (_, i) => put(`k${i % 10}`, 'x')))
    for (let round = 0; round < 20; round++) {
      fillSome(40, 100 * round)
      harness.flush()
      // Part of the retained history is compacted while it is being flushed.
      harness.run(compact(harness.machine.revision - 45))
      fillSome(2, 100 * round + 40)
      expect(harness.seal()).toBe(true)
      harness.run(compact(harness.machine.revision - 15))
      fillSome(15, 100 * round + 50)
      harness.write()
      harness.flushed()
      for (const [key, value] of values) expect(harness.get(key)).toBe(value)
    }
    // half of the blocks that were written have been moved into others
    expect(harness.disk.size).toBeLessThan(20)
    harness.flush()
    const hash = harness.hash()
    harness.restart()
    expect(harness.hash()).toBe(hash)
    for (const [key, value] of values) expect(harness.get(key)).toBe(value)
  })

  it('keeps the events at its revision, a delete too, and tells nothing of what they replaced', () => {
    const harness = new MachineHarness()
    harness.apply([put('k', 'a'), del({ start: utf8('k') }), put('k', 'b'), compact(2)])
    const seen: unknown[] = []
    harness.machine.visitEvents(2, ({ revision, kind }) => seen.push([revision, kind]) > 0)
    expect(seen).toEqual([
      [2, 'delete'],
      [3, 'put'],
    ])
    expect(versionsOf(harness, 'k')).toEqual([
      [3, false, 'b'],
      [2, true, ''],
    ])
    expect(() => harness.machine.visitEvents(1, () => true)).toThrow(
      expect.objectContaining({ code: 'Compacted', details: { compactRevision: 2 } }),
    )
    expect(harness.machine.damage).toBeUndefined()
    expect(revisionsFrom(harness.machine, 9)).toEqual([])
  })

  it('keeps historyRevisions of history by itself', () => {
    const harness = new MachineHarness({ limits: { historyRevisions: 50 } })
    fill(harness, 300)
    expect(harness.machine.compactRevision).toBe(250)
    expect(keysOf(harness, 250).length).toBe(10)
    expect(revisionsFrom(harness.machine, 250)).toEqual(Array.from({ length: 51 }, (_, i) => 250 + i))
  })

  it('keeps what is younger than historyMs, and drops what is older by more than a small part of it', () => {
    const historyMs = 6400
    const harness = new MachineHarness({ limits: { historyMs } })
    const at: number[] = []
    for (let now = 10; now < 40_000; now += 37) {
      at[harness.machine.revision + 1] = now
      harness.apply([put(`k${now % 7}`, 'v')], now)
      const { compactRevision } = harness.machine
      expect(at[compactRevision] ?? 0).toBeLessThanOrEqual(now - historyMs < 0 ? 0 : now - historyMs)
      expect(at[compactRevision + 1] as number).toBeGreaterThan(now - historyMs - historyMs / 64 - 2 * 37)
    }
    harness.flush()
    const copy = new MachineHarness(harness.options, new Map(harness.disk))
    for (const one of [harness, copy]) one.apply([put('k', 'late')], 50_000)
    expect(copy.machine.compactRevision).toBe(harness.machine.compactRevision)
    expect(copy.hash()).toBe(harness.hash())
  })

  it('of a long history is seen at once and freed bit by bit, alike before and after a restart in between', () => {
    const harness = new MachineHarness({ capacity: undefined, garbageBytes: 0 })
    const steady = new MachineHarness()
    for (const one of [harness, steady]) fill(one, 20_000)
    harness.flush()
    for (const one of [harness, steady]) expect(codeOf(one.run(compact(19_990)))).toBe('ok')
    const expectAlike = (): void => {
      expect(harness.hash()).toBe(steady.hash())
      expect(codeOf(harness.machine.query('kv', 'range', encodeRangeArgs({ ...all, revision: 19_989 })))).toBe(
        'Compacted',
      )
      expect(revisionsFrom(harness.machine, 19_990)).toEqual(revisionsFrom(steady.machine, 19_990))
      expect(harness.range({ ...all, revision: 19_995 })).toEqual(steady.range({ ...all, revision: 19_995 }))
      expect(versionsOf(harness, 'k3')).toEqual(versionsOf(steady, 'k3'))
    }
    const grown = sizeOf(harness)
    for (let i = 0; i < 8; i++) {
      for (const one of [harness, steady]) one.run(put('other', `${i}`))
      expectAlike()
      harness.flush()
      if (i % 2 === 0) harness.restart()
      expectAlike()
    }
    expect(sizeOf(harness)).toBeLessThan(grown / 4)
  })

  it('of a long history is freed without entries, too, when the machine rests', () => {
    const freed = [0, 1, 8].map((rests) => {
      const harness = new MachineHarness({ capacity: undefined })
      fill(harness, 20_000)
      harness.flush()
      harness.run(compact(19_990))
      for (let i = 0; i < rests; i++) harness.machine.rest()
      harness.flush()
      return decodeMetadata(harness.disk.get(latin1(metadataKey)) as Uint8Array).freedRevision
    })
    expect(freed[0]).toBeLessThan(freed[1] as number)
    expect(freed[1]).toBeLessThan(19_990)
    expect(freed[2]).toBe(19_990)
  })

  it('lets the state after raising the revision begin anew: what came before can not be read', () => {
    const harness = new MachineHarness()
    harness.apply([put('k', 'a'), put('k', 'b'), del({ start: utf8('k') }), put('k1', 'c')])
    harness.flush()
    harness.restart()
    harness.machine.raiseRevision(1_000_000_000)
    expect([harness.machine.revision, harness.machine.compactRevision]).toEqual([1_000_000_004, 1_000_000_004])
    expect(revisionsFrom(harness.machine, 1_000_000_004)).toEqual([])
    expect(errorOf(harness.machine.query('kv', 'range', encodeRangeArgs({ ...all, revision: 4 }))).code).toBe(
      'Compacted',
    )
    expect(keysOf(harness, 1_000_000_004)).toEqual(['k1'])
    const before = harness.hash()
    harness.flush()
    harness.restart()
    expect(harness.hash()).toBe(before)
    expect(versionsOf(harness, 'k')).toEqual([])
  })
})

describe('history', () => {
  it('pages over one revision while keys come, change and go', () => {
    const harness = new MachineHarness()
    harness.apply(Array.from({ length: 1000 }, (_, i) => put(`k${String(i).padStart(4, '0')}`, 'old')))
    const { revision } = harness.machine
    const seen: string[] = []
    let start = 'k'
    for (let page = 0; ; page++) {
      const answer = harness.range({ start: utf8(start), fromKey: true, revision, limit: 64 })
      seen.push(...answer.records.map((r) => latin1(r.key)))
      expect(answer.records.every((r) => text(r.value) === 'old')).toBe(true)
      expect(answer.count).toBe(1000 - 64 * page)
      if (!answer.more) break
      start = `${seen.at(-1)}\0`
      const name = (n: number) => `k${String((page * 64 + n) % 1000).padStart(4, '0')}`
      harness.apply([put(name(70), 'new'), del({ start: utf8(name(90)) }), put(`${name(80)}x`, 'new')])
    }
    expect(seen).toEqual(Array.from({ length: 1000 }, (_, i) => `k${String(i).padStart(4, '0')}`))
  })

  it('is bounded in what a range may look at, and says so before anything else', () => {
    const harness = new MachineHarness({ limits: { rangeScanKeys: 20, rangeBytes: 4000 } })
    harness.apply(Array.from({ length: 21 }, (_, i) => put(`k${i}`, 'x'.repeat(300))))
    const refused = (request: object) =>
      errorOf(harness.machine.query('kv', 'range', encodeRangeArgs({ ...all, ...request })))
    expect(refused({ sort: 'mod', limit: 1 })).toMatchObject({
      code: 'LimitExceeded',
      details: { name: 'rangeScanKeys' },
    })
    expect(refused({ minModRevision: 3 })).toMatchObject({ code: 'LimitExceeded', details: { name: 'rangeScanKeys' } })
    expect(harness.range({ ...all, sort: 'mod', countOnly: true }).count).toBe(21)
    expect(
      harness.range({ start: utf8('k1'), end: utf8('k2'), sort: 'mod', reverse: true, limit: 1 }).records.length,
    ).toBe(1)
    expect(
      errorOf(
        harness.machine.query('kv', 'range', encodeRangeArgs({ start: utf8('k'), end: utf8('k3'), sort: 'value' })),
      ),
    ).toMatchObject({ code: 'LimitExceeded', details: { name: 'rangeBytes' } })
  })

  it('gives the versions of a key newest first, in pages', () => {
    const harness = new MachineHarness({ limits: { rangeBytes: 240 } })
    harness.apply([
      put('k', '1'),
      put('k', '2'),
      del({ start: utf8('k') }),
      put('k', '4'),
      put('other', 'x'),
      put('k', '6'),
    ])
    const page = (revision: number, limit: number) =>
      decodeHistoryResult(
        payloadOf(harness.machine.query('kv', 'history', encodeHistoryArgs({ key: utf8('k'), revision, limit }))),
      )
    expect(page(0, 2)).toMatchObject({ revision: 6, compactRevision: 0, more: true })
    expect(page(0, 2).versions.map((r) => [r.modRevision, r.version, r.deleted])).toEqual([
      [6, 2, false],
      [4, 1, false],
    ])
    expect(page(3, 9).versions.map((r) => [r.modRevision, r.version, r.deleted])).toEqual([
      [3, 0, true],
      [2, 2, false],
      [1, 1, false],
    ])
    expect(page(0, 0)).toMatchObject({ more: true, versions: [{}, {}, {}, {}] })
    expect(versionsOf(harness, 'nothing')).toEqual([])
  })

  it('that is damaged on disk ends the machine when a read of the past meets it', () => {
    const harness = new MachineHarness({ cacheBytes: 0 })
    harness.apply([put('k', 'old'), put('k', 'new')])
    harness.flush()
    const stored = harness.disk.get(latin1(blockKey(1))) as Uint8Array
    stored[16 + 56 + 1]! ^= 1
    expect(harness.get('k')).toBe('new')
    expect(() => harness.machine.visitEvents(1, (event) => event.value().length > 0)).toThrow(
      expect.objectContaining({ code: 'StateDamaged' }),
    )
    expect(decodeResult(harness.machine.query('kv', 'get', utf8('k')))).toMatchObject({
      error: { code: 'StateDamaged' },
    })
    expect(() => harness.machine.visitEvents(1, () => true)).toThrow(expect.objectContaining({ code: 'StateDamaged' }))
  })

  it('of keys that rested long is moved on, so that their block gives its room back, and what is dead stays so', () => {
    const harness = new MachineHarness({ garbageBytes: 0, cacheBytes: 0, limits: { historyRevisions: 60 } })
    for (let i = 0; i < 30; i++) harness.run(put(`k-cold${i}`, `old${i}`))
    for (let i = 0; i < 600; i++) {
      const cold = `k-cold${(i / 20) | 0}`
      if (i % 20 !== 19) harness.run(put(`k-hot${i % 3}`, 'new'.repeat(20)))
      else if (i % 40 === 19) harness.run(del({ start: utf8(cold) }))
      else harness.run(put(cold, 'new'))
      harness.flush()
      harness.restart()
      const { compactRevision } = harness.machine
      const { records } = harness.range({ ...all, revision: Math.max(1, compactRevision) })
      const values = records.filter((r) => latin1(r.key).startsWith('k-cold')).map((r) => text(r.value))
      const changes = Math.max(0, Math.floor((compactRevision - 30) / 20))
      const put0 = Math.min(30, Math.max(1, compactRevision))
      expect(values.length).toBe(put0 - Math.ceil(changes / 2))
      expect(values.filter((value) => value === 'new').length).toBe(Math.floor(changes / 2))
    }
    expect(harness.disk.has('b\0\0\0\0\0\0\0\x01')).toBe(false)
    expect(sizeOf(harness)).toBeLessThan(2 * (33 + 60) * 150 + 4096)
  })

  it('takes its room on disk while it is kept, and gives it back', () => {
    const harness = new MachineHarness({ garbageBytes: 4096, cacheBytes: 0, limits: { historyRevisions: 100 } })
    for (let i = 0; i < 600; i++) {
      harness.run(put(`k${i % 5}`, 'x'.repeat(500)))
      if (i % 5 === 0) harness.run(del({ start: utf8(`k${(i + 2) % 5}`) }))
      harness.flush()
      expect(sizeOf(harness)).toBeLessThan(2 * 110 * 600 + 32 * 1024)
      let values = 0
      harness.machine.visitEvents(Math.max(1, harness.machine.compactRevision), (event) => {
        values += event.value().length + (event.previous()?.value.length ?? 0)
        return true
      })
      expect(values).toBeGreaterThanOrEqual(500)
    }
    const hash = harness.hash()
    harness.restart()
    expect(harness.hash()).toBe(hash)
    expect(harness.machine.compactRevision).toBe(harness.machine.revision - 100)
  })
})
