/** Cleans up after a method or a query was interrupted. */
import type { Machine } from '../../../execution/index.ts'
import type { Interrupter } from '../ports/interrupter.ts'

export function recover(
  machine: Machine | undefined,
  interrupter: Interrupter | undefined,
  failed: (error: unknown) => void,
): void {
  machine?.recover()
  // With `--no-async-context-frame`, the async context of the call stays with the interrupter, and can be cleared only from within.
  interrupter?.run(() => machine?.recover(), failed)
}
