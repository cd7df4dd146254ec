/** Speeds up `toEqual` and similar matchers for equal byte arrays, which vitest compares slowly, one byte at a time. */
import { isDeepStrictEqual } from 'node:util'
import { expect } from 'vitest'

let isAdded = false

/** Node's comparison is at least as strict as every matcher. Arrays that it finds different are left to the matcher. */
export function compareBytesNatively(): void {
  if (isAdded) return
  isAdded = true
  expect.addEqualityTesters([(a, b) => (a instanceof Uint8Array && isDeepStrictEqual(a, b) ? true : undefined)])
}
