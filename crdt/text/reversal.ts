/** Plans an undo or redo in a text or list: finds the runs of operations that reverse a range of local events. */
import type { CausalGraph } from '../graph/graph.ts'
import { opKind } from './op-log.ts'
import type { OpKind, OpLog } from './op-log.ts'
import type { SpanTree } from './span-tree.ts'
import type { UndoIndex } from './undo-index.ts'

/** Events that one run of operations undoes. */
export interface Reversal {
  /** The kind of the run: an ordinary deletion for inserted units that are still there. */
  readonly kind: OpKind
  /** The LV of the first event to undo. */
  readonly start: number
  readonly length: number
  /** Where these events begin in the range that was asked for. */
  readonly offset: number
}

/**
 * Returns the runs that undo the local events in `[start, end)` that are still in effect. The tree must cover the whole
 * history.
 */
export function reversalsOf(
  graph: CausalGraph,
  log: OpLog,
  tree: SpanTree,
  undoIndex: UndoIndex,
  start: number,
  end: number,
): Reversal[] {
  const found: { kind: OpKind; start: number; length: number; offset: number }[] = []
  for (let lv = start; lv < end; lv++) {
    if (undoIndex.isUndone(lv)) continue
    const named = undoIndex.latest(lv)
    const kind = isShown(log, tree, named) ? opKind.delete : undoIndex.kindFor(named)
    const last = found.at(-1)
    const goesOn =
      last !== undefined &&
      last.kind === kind &&
      last.offset + last.length === lv - start &&
      last.start + last.length === named &&
      graph.startOfRun(graph.runAt(named)) < named
    if (goesOn) last.length++
    else found.push({ kind, start: named, length: 1, offset: lv - start })
  }
  return found
}

/** Whether an event inserted a unit that is there. */
function isShown(log: OpLog, tree: SpanTree, lv: number): boolean {
  if (!log.isInsert(lv)) return false
  tree.seekId(log.ordinalOf(lv))
  return !tree.deleted
}
