import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { MemoryFiles } from '../../src/disk/index.ts'
import { contentOf, entriesFrom, entry, openOn } from './harness.ts'

const state = (term: number, vote = 0, commit = 0) => ({ term, vote, commit })

describe('a durable log', () => {
  it('begins empty and is still there after a close', async () => {
    const files = new MemoryFiles()
    const log = await openOn(files, { create: true })
    expect([log.firstIndex(), log.lastIndex(), log.term(0)]).toEqual([1, 0, 0])
    expect(log.hardState).toEqual(state(0))
    await log.close()
    const again = await openOn(files)
    expect([again.firstIndex(), again.lastIndex()]).toEqual([1, 0])
  })

  it('takes a commit index without a write, but no term or vote', async () => {
    const files = new MemoryFiles()
    const log = await openOn(files, { create: true })
    await log.write({ entries: entriesFrom(1, 4, 3, 5), hardState: state(3, 2) })
    const taken = [state(3, 2, 2), state(4, 2, 3), state(3, 1, 3)].map((next) => log.advanceCommit(next))
    expect(taken).toEqual([true, false, false])
    const writing = log.write({ entries: entriesFrom(5, 1, 3, 5) })
    expect(log.advanceCommit(state(3, 2, 4))).toBe(false)
    await writing
    files.crash()
    expect((await openOn(files)).hardState).toEqual(state(3, 2, 2))
  })

  it('has every acknowledged entry and vote after a crash, over many segments', async () => {
    const files = new MemoryFiles()
    const log = await openOn(files, { create: true })
    await log.write({ entries: [], hardState: state(3, 2) })
    for (let index = 1; index <= 100; index += 4) {
      await log.write({ entries: entriesFrom(index, 4, 3, index * 5), hardState: state(3, 2, index - 1) })
    }
    const before = contentOf(log)
    files.crash()
    const again = await openOn(files)
    expect(contentOf(again).entries).toEqual(before.entries)
    expect(again.hardState).toEqual(before.hardState)
    expect((await files.list('data/log')).length).toBeGreaterThan(3)
  })

  it('has entries of every length again, also those longer than a piece of memory', async () => {
    const files = new MemoryFiles()
    const log = await openOn(files, { create: true, segmentBytes: 4 << 20 })
    const lengths = [1.5, 0.4, 1.2, 0.1, 1, 1.1, 0.7, 1.9, 0.3, 1.3].map((mib) => mib * 2 ** 20)
    const entries = lengths.map((length, at) => ({ ...entry(at + 1, 1, 0), data: new Uint8Array(length).fill(at + 1) }))
    for (const one of entries) await log.write({ entries: [one], hardState: state(1) })
    await log.close()
    const again = await openOn(files, { segmentBytes: 4 << 20 })
    const found = again.entries(1, lengths.length + 1, Number.MAX_SAFE_INTEGER)
    if (!Array.isArray(found)) throw new Error(found)
    for (const [at, { data }] of found.entries()) expect(Buffer.compare(data, entries[at]!.data)).toBe(0)
    expect(found.length).toBe(lengths.length)
  })

  it('begins with a small segment, and goes on in one of the full size', async () => {
    const files = new MemoryFiles()
    const log = await openOn(files, { create: true, segmentBytes: 4 << 20 })
    for (const index of [1, 2, 3]) await log.write({ entries: [entry(index, 1, 800_000)], hardState: state(1) })
    await log.close()
    const segments = await Promise.all([1, 2].map((sequence) => files.readFile(`data/log/wal-00000000000${sequence}`)))
    expect(segments.map((bytes) => bytes?.length)).toEqual([2 << 20, 4 << 20])
  })

  it('replaces a suffix by writing lower indexes', async () => {
    const files = new MemoryFiles()
    const log = await openOn(files, { create: true })
    await log.write({ entries: entriesFrom(1, 10, 1), hardState: state(1) })
    await log.write({ entries: entriesFrom(4, 2, 2), hardState: state(2) })
    expect(log.lastIndex()).toBe(5)
    await log.close()
    const again = await openOn(files)
    expect(contentOf(again).entries).toEqual(
      [...entriesFrom(1, 3, 1), ...entriesFrom(4, 2, 2)].map((e) => ({ ...e, data: [...e.data] })),
    )
  })

  it('starts after a snapshot that it does not contain', async () => {
    const files = new MemoryFiles()
    const log = await openOn(files, { create: true })
    await log.write({ entries: entriesFrom(1, 5, 1), hardState: state(1) })
    await log.write({ entries: [entry(21, 3)], hardState: state(3, 0, 20), snapshot: { index: 20, term: 3 } })
    expect([log.firstIndex(), log.lastIndex(), log.term(20), log.term(19)]).toEqual([21, 21, 3, 'compacted'])
    files.crash()
    const again = await openOn(files)
    expect([again.firstIndex(), again.lastIndex(), again.term(20)]).toEqual([21, 21, 3])
  })

  it('keeps what follows a snapshot that it contains', async () => {
    const files = new MemoryFiles()
    const log = await openOn(files, { create: true })
    await log.write({ entries: entriesFrom(1, 5, 1), hardState: state(1) })
    await log.write({ entries: [], snapshot: { index: 3, term: 1 } })
    expect([log.firstIndex(), log.lastIndex()]).toEqual([4, 5])
  })

  it('removes segments once everything in them is compacted, and reopens without them', async () => {
    const files = new MemoryFiles()
    const log = await openOn(files, { create: true })
    for (let index = 1; index <= 60; index++) await log.write({ entries: [entry(index, 1, 300)], hardState: state(1) })
    const before = (await files.list('data/log')).length
    await log.compact(50)
    expect((await files.list('data/log')).length).toBeLessThan(before)
    expect([log.firstIndex(), log.term(50), log.term(49)]).toEqual([51, 1, 'compacted'])
    files.crash()
    const again = await openOn(files)
    expect([again.firstIndex(), again.lastIndex()]).toEqual([51, 60])
  })
})

describe('a log of which old entries are not needed', () => {
  /** Writes: from how far before the end they begin, and how many entries of which length they have. */
  const writes = fc.array(
    fc.record({ back: fc.constantFrom(0, 0, 0, 1, 3, 20), count: fc.nat(6), bytes: fc.nat(600) }),
    {
      minLength: 1,
      maxLength: 40,
      size: 'max',
    },
  )

  it('reads back as it was, from a later entry on', async () => {
    let shorter = 0
    await fc.assert(
      fc.property(writes, fc.nat(100), fc.nat(4000), async (all, index, bytes) => {
        const files = new MemoryFiles()
        const log = await openOn(files, { create: true })
        let term = 1
        for (const { back, count, bytes: length } of all) {
          if (back > 0) term++
          const from = Math.max(1, log.lastIndex() + 1 - back)
          await log.write({ entries: entriesFrom(from, count, term, length), hardState: state(term) })
        }
        await log.close()
        const whole = await openOn(files)
        const before = contentOf(whole)
        await whole.close()
        const again = await openOn(files, { retain: { index, bytes } })
        const first = again.firstIndex()
        expect(first).toBeLessThanOrEqual(Math.max(index, 0) + 1)
        expect(again.lastIndex()).toBe(whole.lastIndex())
        expect(again.term(first - 1)).toBe(whole.term(first - 1))
        expect(contentOf(again).entries).toEqual(before.entries.slice(first - 1))
        if (first > 1) shorter++
        // The log has the same content after another reopening.
        await again.close()
        expect(contentOf(await openOn(files))).toEqual(contentOf(again))
      }),
      { numRuns: 250 },
    )
    expect(shorter).toBeGreaterThan(10)
  })
})
