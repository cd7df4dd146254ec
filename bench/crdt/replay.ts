/**
 * Replays a concurrent editing trace on a CRDT library to produce its updates. Before each transaction, its replica
 * receives exactly the ancestors of that transaction.
 */
import type { Library, Replica } from './library.ts'
import type { Trace, TraceTxn } from '../traces/trace.ts'
import { isPlain, toUnits } from '../traces/units.ts'

/** The result of a replay. */
export interface ReplayResult {
  /** One update per transaction, in the trace's order. It may be empty if the transaction changed nothing. */
  readonly updates: readonly Uint8Array[]
  /** The text after all updates are merged. */
  readonly text: string
}

/** Replays the trace, with one replica of `library` for each replica in the trace. */
export function updatesOf(library: Library, trace: Trace): ReplayResult {
  const replicas = Array.from({ length: trace.replicas }, (_none, at) => library.create(at + 1))
  const known = replicas.map(() => new Set<number>())
  const updates: Uint8Array[] = []
  const plain = isPlain(trace)
  trace.txns.forEach((txn, at) => {
    const replica = replicas[txn.replica] as Replica
    const seen = known[txn.replica] as Set<number>
    const missing = missingOf(trace.txns, txn.parents, seen)
    if (missing.length > 0) replica.apply(missing.map((index) => updates[index] as Uint8Array))
    updates.push(
      replica.update(() => {
        for (const patch of txn.patches) {
          const [position, deleted, inserted] = plain ? patch : toUnits(patch, replica.text())
          if (deleted > 0) replica.deleteText(position, deleted)
          if (inserted.length > 0) replica.insertText(position, inserted)
        }
      }),
    )
    seen.add(at)
  })
  const first = replicas[0] as Replica
  const all = trace.txns.map((_txn, at) => at)
  first.apply(all.filter((at) => !known[0]?.has(at)).map((at) => updates[at] as Uint8Array))
  const text = first.text()
  for (const replica of replicas) replica.free()
  return { updates, text }
}

/** Returns `parents` and their ancestors that are not in `seen`, in order, and adds them to `seen`. */
export function missingOf(txns: readonly TraceTxn[], parents: readonly number[], seen: Set<number>): number[] {
  const missing: number[] = []
  const open = [...parents]
  for (let at = open.pop(); at !== undefined; at = open.pop()) {
    if (seen.has(at)) continue
    seen.add(at)
    missing.push(at)
    open.push(...(txns[at] as TraceTxn).parents)
  }
  return missing.sort((a, b) => a - b)
}
