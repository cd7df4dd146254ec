/**
 * Tasks for the worker that folds (compacts) documents and verifies folds. Tasks and results are plain data, so they
 * can pass between threads.
 */
import { messageOf } from '../../base/index.ts'
import type { Retention } from '../../crdt/internal.ts'
import { compareFold, foldDocument } from './fold.ts'
import type { FoldResult } from './fold.ts'

/** A document to fold, or to be compared with a folded one. */
export interface FoldTask {
  /** The result of the previous fold; empty for none. */
  readonly base: Uint8Array
  readonly updates: readonly Uint8Array[]
  /** Whether to discard all history. */
  readonly all: boolean
  readonly retention?: Retention | undefined
  /** The folded document to compare with; undefined for a task to fold. */
  readonly folded: Uint8Array | undefined
}

/** The result of a task. */
export type FoldOutcome =
  | { readonly folded: FoldResult }
  | { readonly difference: string | undefined }
  | { readonly error: string }

const usualKeepBytes = 256 << 10

/** Carries out a task. Beyond `keepBytes` of history, a fold forgets the older half of it. Never throws. */
export function runFoldTask(
  { base, updates, all, retention, folded }: FoldTask,
  keepBytes: number = usualKeepBytes,
): FoldOutcome {
  try {
    if (folded !== undefined) return { difference: compareFold(base, updates, folded) }
    return { folded: foldDocument(base, updates, all ? 'all' : { keepBytes }, retention) }
  } catch (error) {
    return { error: messageOf(error) }
  }
}
