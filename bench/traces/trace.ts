/**
 * The common representation of editing traces, whatever their file format: a list of transactions, each made by one
 * replica on the merge of its parents.
 *
 * A replica is totally ordered: each of its transactions descends from the previous one. An agent that is concurrent
 * with itself becomes several replicas. Their numbers keep the file's order of (agent, sequence number), so that ties
 * between concurrent insertions break the same way as in the original.
 */

/** Deletes `deleted` UTF-16 units at `position`, then inserts `inserted` there. */
export type Patch = readonly [position: number, deleted: number, inserted: string]

/** Edits that one replica made in a row. */
export interface TraceTxn {
  /** 0 and up; the smaller number goes to the left where concurrent insertions tie. */
  readonly replica: number
  /** Indexes of earlier transactions; their merge is what the edits were made on. */
  readonly parents: readonly number[]
  readonly patches: readonly Patch[]
}

/** An editing history and its expected final text. */
export interface Trace {
  readonly name: string
  readonly replicas: number
  readonly txns: readonly TraceTxn[]
  readonly endContent: string
}

/** The file is not a valid trace. */
export class TraceFormatError extends Error {
  override readonly name = 'TraceFormatError'
}

/** Counts the inserted and deleted units, which is how published benchmarks measure the size of a trace. */
export function unitsOf(trace: Trace): number {
  let units = 0
  for (const { patches } of trace.txns) {
    for (const [, deleted, inserted] of patches) units += deleted + inserted.length
  }
  return units
}

/** Counts the patches. Each is one edit by a person or a program. */
export function patchesOf(trace: Trace): number {
  return trace.txns.reduce((sum, { patches }) => sum + patches.length, 0)
}
