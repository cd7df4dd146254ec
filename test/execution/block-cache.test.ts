import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { BlockCache } from '../../execution/keys/block-cache.ts'
import { anyCapacity } from './capacities.ts'

const kib = 1024
/** The size of the cache's pooled buffers: a small one, and the production size. */
const piece = fc.constantFrom(12, 132 * kib)
/** Block sizes as [fraction of a buffer, extra bytes], clustered around a whole and half a buffer. */
const size = fc.oneof(
  { weight: 3, arbitrary: fc.constantFrom([1 / 2, 0], [3 / 4, 0], [1, 0]) },
  { weight: 1, arbitrary: fc.constantFrom([0, 1], [1 / 4, 0], [1 / 2, -1], [1, 1], [3, 0]) },
)
const step = fc.record({
  do: fc.constantFrom(
    'write' as const,
    'write' as const,
    'read' as const,
    'get' as const,
    'keep' as const,
    'delete' as const,
  ),
  size,
  /** How many blocks ago the requested block was added. */
  ago: fc.nat(6),
})

interface ReturnedBlock {
  readonly id: number
  readonly bytes: Uint8Array
}

/** Tracks the bytes that a cache returned, and checks that each stays unchanged for as long as it must. */
class CacheChecker {
  readonly cache: BlockCache
  private readonly sizes: number[] = []
  /** Returned since the last write. */
  private seen: ReturnedBlock[] = []
  private readonly kept: ReturnedBlock[] = []

  constructor(bytesMax: number, pieceBytes: number, sparePieces: number | undefined) {
    this.cache = new BlockCache(bytesMax, pieceBytes, sparePieces)
  }

  run(what: 'write' | 'read' | 'get' | 'keep' | 'delete', length: number, ago: number): void {
    const { cache, sizes } = this
    const id = Math.max(0, sizes.length - 1 - ago)
    if (what === 'write') {
      this.seen = []
      this.write(sizes.push(length) - 1, length)
    } else if (what === 'read') {
      const next = sizes.push(length) - 1
      this.seen.push({ id: next, bytes: cache.add(next, bytesOf(next, length)).bytes })
    } else if (what === 'delete') cache.delete(id)
    else {
      const block = cache.get(id)
      if (block !== undefined) (what === 'keep' ? this.kept : this.seen).push({ id, bytes: block.bytes })
      if (what === 'keep') cache.keep(id)
    }
  }

  private write(id: number, length: number): void {
    const memory = this.cache.memory(length)
    memory.set(bytesOf(id, length))
    this.cache.addWritten(id, memory)
  }

  /** Returns the ids of the blocks whose bytes have changed. */
  wrong(): number[] {
    const all = [...this.seen, ...this.kept]
    return all
      .filter(({ id, bytes }) => Buffer.compare(bytes, bytesOf(id, this.sizes[id] ?? 0)) !== 0)
      .map(({ id }) => id)
  }

  held(): number {
    return this.sizes.reduce((sum, length, id) => sum + (this.cache.get(id) === undefined ? 0 : length), 0)
  }
}

function bytesOf(id: number, length: number): Uint8Array {
  return new Uint8Array(length).fill(1 + (id % 250))
}

test('a cache gives the bytes that it was given or nothing, keeps to its bound, and changes nothing that may still be looked at', async () => {
  await fc.assert(
    fc.property(
      fc.array(step, { maxLength: 50, size: 'max' }),
      fc.constantFrom(0, 2.25, 4.5),
      piece,
      anyCapacity,
      (steps, piecesMax, pieceBytes, sparePieces) => {
        const bytesMax = piecesMax * pieceBytes
        const watcher = new CacheChecker(bytesMax, pieceBytes, sparePieces)
        for (const one of steps) {
          const [part = 0, more = 0] = one.size
          watcher.run(one.do, part * pieceBytes + more, one.ago)
          expect(watcher.wrong()).toEqual([])
        }
        expect(watcher.held()).toBeLessThanOrEqual(bytesMax)
      },
    ),
    { numRuns: 100 },
  )
})

test('the memory of a block that was given up is that of the next one', () => {
  const cache = new BlockCache(300 * kib)
  const buffers = new Set<ArrayBufferLike>()
  for (let id = 1; id <= 50; id++) {
    cache.addWritten(id, cache.memory(128 * kib))
    buffers.add(cache.get(id)?.bytes.buffer as ArrayBufferLike)
  }
  expect(buffers.size).toBeLessThanOrEqual(4)
})

test('the memory of a block that was kept is used again once it is released', () => {
  const cache = new BlockCache(300 * kib)
  const buffers = new Set<ArrayBufferLike>()
  for (let id = 1; id <= 50; id++) {
    cache.addWritten(id, cache.memory(128 * kib))
    buffers.add(cache.get(id)?.bytes.buffer as ArrayBufferLike)
    cache.keep(id)
    cache.delete(id)
    cache.release(id)
  }
  expect(buffers.size).toBe(1)
})
