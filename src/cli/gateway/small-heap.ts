/**
 * Keeps the heap of a gateway small. Requests that wait are moved to V8's old generation, which is collected only when it has grown by
 * tens of MB, whatever the flags say; and the process keeps that memory.
 */
import { getHeapSpaceStatistics } from 'node:v8'
import type { Scheduler } from '../../../base/index.ts'

const lookMs = 100
const garbageBytesMin = 4 << 20
/** A collection takes time in proportion to what lives, so a large heap is collected less often. */
const garbageShare = 0.25
const passedBytesMax = 1 << 20

export interface Heap {
  oldBytes(): number
  collect(): void
  collectYoung(): void
}

/** Undefined unless Node was given `--expose-gc`. */
export function ownHeap(): Heap | undefined {
  const { gc } = globalThis
  const oldBytes = (): number =>
    getHeapSpaceStatistics().find((space) => space.space_name === 'old_space')?.space_used_size ?? 0
  return gc && { oldBytes, collect: () => gc(), collectYoung: () => gc({ type: 'minor' }) }
}

/** Returns the function that ends it. */
export function keepSmall(heap: Omit<Heap, 'collectYoung'>, scheduler: Scheduler): () => void {
  let leastBytes = heap.oldBytes()
  const look = (): void => {
    if (heap.oldBytes() - leastBytes > Math.max(garbageBytesMin, leastBytes * garbageShare)) {
      heap.collect()
      leastBytes = heap.oldBytes()
    }
    leastBytes = Math.min(leastBytes, heap.oldBytes())
    timer = scheduler.after(lookMs, look)
  }
  let timer = scheduler.after(lookMs, look)
  return () => timer.cancel()
}

/** Is to be told of bytes that are passed on. V8 frees the buffers of sockets late; a collection of young objects is quick, and does. */
export function freeingBuffers(heap: Pick<Heap, 'collectYoung'>): (bytes: Uint8Array) => void {
  let passedBytes = 0
  return ({ length }) => {
    passedBytes += length
    if (passedBytes < passedBytesMax) return
    passedBytes = 0
    heap.collectYoung()
  }
}
