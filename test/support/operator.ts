/** The operator of the tests' BFT clusters. */
import { hex } from '../../base/index.ts'
import { nodeKeys } from '../../src/disk/index.ts'

export const key = nodeKeys.pair(new Uint8Array(32).fill(7))
export const operator = hex(key.publicKeys.subarray(0, 32))
