/** Shared functions for the tests of CRDT documents. */
import * as fc from 'fast-check'
import { isNitroError } from '../../base/index.ts'
import type { ErrorCode } from '../../base/index.ts'

/** Capacities of a document's chunks and tree nodes: the production sizes, or sizes that short histories overflow. */
export const capacities: fc.Arbitrary<number | undefined> = fc.constantFrom(undefined, 2, 3, 4, 5)

/** Returns the code of the error that `run` throws, or undefined. */
export function codeOf(run: () => unknown): ErrorCode | undefined {
  try {
    run()
  } catch (thrown) {
    if (isNitroError(thrown)) return thrown.code
    throw thrown
  }
  return undefined
}

/** Returns the bytes of a commit, and throws if there are none. */
export function must(bytes: Uint8Array | undefined): Uint8Array {
  if (bytes === undefined) throw new Error('nothing to commit')
  return bytes
}
