/**
 * Capacities of data structures for tests: the production ones, and tiny ones with which a few keys reach every
 * boundary.
 */
import { checksum32, utf8 } from '../../base/index.ts'

/** Undefined selects the production capacities. */
export const capacities = [undefined, 2, 3, 4, 5] as const

/** Picks a capacity from a seed. */
export function capacityOf(seed: string): number | undefined {
  return capacities[(checksum32(utf8(seed)) >>> 0) % capacities.length]
}
