/** Recognizes failures that come from the cluster's lack of room, for which no handler or event is to blame. */
import { isError, isNitroError } from '../../base/index.ts'
import type { NitroError } from '../../base/index.ts'

/** Returns the `NoSpace` that was thrown, or that is among the causes of what was thrown. */
export function noSpaceIn(thrown: unknown): NitroError | undefined {
  // The loop also visits what it adds, and the set ends a cycle of causes.
  const errors = new Set([thrown])
  for (const error of errors) {
    if (isNitroError(error, 'NoSpace')) return error
    if (isError(error)) errors.add(error.cause)
    if (isError(error) && 'errors' in error && Array.isArray(error.errors))
      for (const one of error.errors) errors.add(one)
  }
  return undefined
}
