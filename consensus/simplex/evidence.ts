/**
 * Detects equivocation in Simplex: two votes of one member that no honest member would both sign. Such a pair proves
 * that the signer is Byzantine.
 */
import type { Vote } from './types.ts'

/** Two conflicting votes of one member in the same epoch and view. */
export type Equivocation = readonly [Vote, Vote]

/**
 * Whether two votes of one signer in one view conflict: the same kind for different blocks, or `finalize` and
 * `nullify`. It is legal to `notarize` a block and to `nullify` its view later.
 */
export function votesConflict(one: Vote, other: Vote): boolean {
  if (one.epoch !== other.epoch || one.view !== other.view) return false
  if (one.signer !== other.signer || one.hash === other.hash) return false
  return one.kind === other.kind || (one.kind !== 'notarize' && other.kind !== 'notarize')
}
