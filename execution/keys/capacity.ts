/**
 * The test-only `capacity` option of the state machine. One number sets the size of every chunk, page and block, so
 * that tests reach their boundaries with a few keys (docs/internals/capacities.md). By default each structure uses its
 * own fastest size.
 */
import { NitroError } from '../../base/index.ts'

/** The assumed size of a short record, in bytes. Real records are somewhat larger. */
const shortRecordBytes = 64

/** Returns the capacity if it is valid: 2 to 1024. Throws `InvalidArgument`. */
export function checkedCapacity(capacity: number | undefined): number | undefined {
  if (capacity === undefined || (Number.isInteger(capacity) && capacity >= 2 && capacity <= 1024)) return capacity
  throw new NitroError('InvalidArgument', `a capacity of ${capacity} is not between 2 and 1024`)
}

/** The capacity of a structure that is measured in bytes: room for about as many short records. */
export function bytesFor(capacity: number | undefined): number | undefined {
  return capacity === undefined ? undefined : capacity * shortRecordBytes
}
