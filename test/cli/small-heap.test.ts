import { expect, test } from 'vitest'
import type { Scheduler } from '../../base/index.ts'
import { freeingBuffers, keepSmall } from '../../src/cli/gateway/small-heap.ts'

/** Adds a MiB of garbage before each look, and gives the sizes in MiB at which it was collected. */
function collections(liveMb: number, looks: number): number[] {
  const at: number[] = []
  let usedMb = liveMb
  let next: (() => void) | undefined
  const after = (_ms: number, run: () => void) => ((next = run), { cancel: () => (next = undefined) })
  const collect = (): void => {
    at.push(usedMb)
    usedMb = liveMb
  }
  const end = keepSmall({ oldBytes: () => usedMb << 20, collect }, { after } as unknown as Scheduler)
  for (let look = 0; look < looks; look++) {
    usedMb++
    next?.()
  }
  end()
  expect(next).toBeUndefined()
  return at
}

test('a small heap is collected when it has more than 4 MiB of garbage', () => {
  expect(collections(12, 11)).toEqual([17, 17])
})

test('a large one when it has grown by a quarter', () => {
  expect(collections(200, 110)).toEqual([251, 251])
})

test('young objects are collected after each MiB that is passed on', () => {
  let count = 0
  const passed = freeingBuffers({ collectYoung: () => void count++ })
  for (let piece = 0; piece < 40; piece++) passed(new Uint8Array(64 << 10))
  expect(count).toBe(2)
})
