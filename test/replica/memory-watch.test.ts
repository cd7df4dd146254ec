import { describe, expect, test } from 'vitest'
import { silentMetrics } from '../../base/index.ts'
import { oldGenerationLimit } from '../../src/node/process-memory.ts'
import type { MemoryMode } from '../../src/replica/index.ts'
import { levels } from '../../src/replica/space/levels.ts'
import { MemoryWatch } from '../../src/replica/space/memory-watch.ts'

const mebibyte = 1 << 20

/** A process whose memory is given in percent of its limits. */
function setUp({ mode = 'dedicated', limitMb = 100, collectMs = 10, isHeapLimitChosen = false } = {}) {
  const limitBytes = limitMb * mebibyte
  const self = {
    live: 10,
    garbage: 0,
    index: 0,
    process: 10,
    keys: 200 * limitMb,
    onHeap: 0,
    history: 0,
    orphans: 0,
    mayReclaim: true,
    collections: 0,
    nowMs: 0,
  }
  const memory = {
    isHeapLimitChosen,
    usage: () => ({
      heapUsedBytes: ((self.live + self.garbage) / 100) * limitBytes,
      heapLimitBytes: limitBytes,
      usedBytes: (self.process / 100) * limitBytes,
      limitBytes,
    }),
    collect() {
      self.garbage = 0
      self.collections++
      self.nowMs += collectMs
    },
  }
  const clock = { monotonicMs: () => self.nowMs, wallMs: () => self.nowMs }
  const indexBytes = () => (self.index / 100) * limitBytes
  const watch = new MemoryWatch({ memory, indexBytes, mode: mode as MemoryMode, clock, metrics: silentMetrics })
  const levelAfter = (changes: Partial<typeof self>, ms = 100) => {
    Object.assign(self, changes)
    const [onHeap, history, orphanedLeases] = [self.onHeap, self.history, self.orphans].map(
      (one) => (one / 100) * limitBytes,
    )
    const total = Math.max(indexBytes(), 300 * self.keys + onHeap + history + orphanedLeases)
    for (const endMs = self.nowMs + ms; self.nowMs < endMs; self.nowMs += 50)
      watch.tick(
        { total, onHeap: onHeap + orphanedLeases / 2, orphanedOnHeap: orphanedLeases / 2, history, orphanedLeases },
        self.mayReclaim,
      )
    return watch.level
  }
  return { self, levelAfter, watch }
}

describe('the level of memory', () => {
  test('ends below the point at which it begins', () => {
    const { levelAfter } = setUp()
    const seen = [53, 58, 63, 68, 63, 58, 53, 49].map((live) => levelAfter({ live }))
    const { ok, short, full } = levels
    expect(seen).toEqual([ok, short, short, full, full, short, short, ok])
  })

  test('counts the key index against a limit of the heap only if the operator has chosen it', () => {
    expect(setUp().levelAfter({ index: 50 })).toBe(levels.ok)
    const { levelAfter } = setUp({ isHeapLimitChosen: true })
    expect([50, 20].map((index) => levelAfter({ index }))).toEqual([levels.short, levels.ok])
  })

  test('is not raised by garbage', () => {
    expect(setUp().levelAfter({ garbage: 85 })).toBe(levels.ok)
  })

  test('falls soon after deletes in a process that never collects by itself', () => {
    const { levelAfter } = setUp()
    expect(levelAfter({ live: 60 }, 40_000)).toBe(levels.short)
    expect(levelAfter({ live: 10, garbage: 50, keys: 10_000 }, 1_100)).toBe(levels.ok)
  })

  test('counts memory outside the heap, unless it is freed just after the collection', () => {
    const { levelAfter } = setUp()
    expect(levelAfter({ process: 90 }, 1)).toBe(levels.ok)
    expect(levelAfter({ process: 30 })).toBe(levels.ok)
    expect(levelAfter({ process: 80 })).toBe(levels.short)
  })

  test('makes a short process collect as soon as it grows, long before the next threshold', () => {
    const { self, levelAfter } = setUp()
    levelAfter({ process: 78 })
    levelAfter({ process: 79, collections: 0 })
    expect(self.collections).toBe(0)
    levelAfter({ process: 81 }, 300)
    expect(self.collections).toBe(1)
  })

  test('costs a large heap no forced collection until the state grows', () => {
    const { self, levelAfter } = setUp({ limitMb: 4_096, collectMs: 2_000 })
    for (const garbage of [0, 25, 0, 25]) levelAfter({ live: 45, garbage }, 60_000)
    expect(self.collections).toBe(0)
    expect(levelAfter({ live: 60, garbage: 0, keys: (self.keys * 4) / 3 })).toBe(levels.short)
  })

  test('rises in a large heap that something other than the state fills', () => {
    const { levelAfter } = setUp({ limitMb: 4_096 })
    levelAfter({ live: 20 })
    expect(levelAfter({ live: 70 })).toBe(levels.full)
  })

  test('of an embedded node does not blame a small state for the application', () => {
    const { self, levelAfter } = setUp({ mode: 'shared' })
    expect(levelAfter({ live: 85, process: 95 })).toBe(levels.ok)
    expect(self.collections).toBe(0)
    expect(levelAfter({ live: 70, process: 50, onHeap: 12 })).toBe(levels.short)
  })

  test("of an embedded node counts keys against a chosen limit without the application's heap", () => {
    const { levelAfter } = setUp({ mode: 'shared', isHeapLimitChosen: true })
    expect([30, 68].map((index) => levelAfter({ live: 70, index }))).toEqual([levels.ok, levels.short])
  })

  test.each([
    [{ history: 30, orphans: 5 }, levels.ok, 'history'],
    [{ history: 5, orphans: 30 }, levels.ok, 'leases'],
    [{ history: 30, orphans: 20, process: 10, live: 58 }, levels.ok, 'leases'],
    [{ history: 2 }, levels.short, undefined],
    [{ history: 30, mayReclaim: false }, levels.short, undefined],
    [{ history: 30, process: 96 }, levels.exhausted, 'history'],
  ])('of a short process with %j is %i, and asks for %s', (changes, level, reclaimed) => {
    const { levelAfter, watch } = setUp()
    expect([levelAfter({ process: 80, ...changes }), watch.reclaimToAvoid(levels.short)]).toEqual([level, reclaimed])
  })

  test('counts on the memory that the allocator keeps of cut history, until keys have taken it', () => {
    const { levelAfter, watch } = setUp()
    levelAfter({ process: 80, history: 30 })
    expect([levelAfter({ history: 0 }, 5_000), watch.pressure]).toEqual([levels.ok, levels.ok])
    expect(levelAfter({ keys: 125_000 })).toBe(levels.short)
  })

  test('does not count on freed memory in a process that is about to die', () => {
    const { levelAfter } = setUp()
    levelAfter({ process: 80, history: 30 })
    expect(levelAfter({ process: 96, history: 0 })).toBe(levels.exhausted)
  })

  test('stays after all data is deleted until it is freed, in a cluster that cannot reclaim', () => {
    const { levelAfter } = setUp()
    const seen = [
      levelAfter({ live: 60, mayReclaim: false }),
      levelAfter({ keys: 0, history: 6 }, 5_000),
      levelAfter({ history: 0 }),
    ]
    expect(seen).toEqual([levels.short, levels.short, levels.ok])
  })

  test('falls when all data is deleted, even if the allocator keeps the memory', () => {
    const { levelAfter } = setUp()
    expect([levelAfter({ process: 80 }), levelAfter({ keys: 0 })]).toEqual([levels.short, levels.ok])
  })

  test('stays ok when watching is off', () => {
    expect(setUp({ mode: 'off' }).levelAfter({ live: 95, keys: 100_000 })).toBe(levels.ok)
  })
})

test.each([
  [256, '--max-old-space-size=64', 0, 64],
  [112, '--max-old-space-size=32 --max_old_space_size=64', 0, 64],
  [1_072, '--max-semi-space-size=16', 0, 1_024],
  [4_288, '', 0, 4_096],
  [4_288, '--max-old-space-size=64', 0, 4_096],
  [148, '', 100, 100],
])(
  'a heap of %i MiB with flags "%s" and a worker limit of %i has an old generation of %i',
  (all, flags, worker, old) => {
    expect(oldGenerationLimit(all * mebibyte, flags, worker)).toBe(old * mebibyte)
  },
)
