/**
 * Queries on the history of a text or list, for rebasing: which units a range of operations affected. The walker's
 * tree must cover the whole history.
 */
import { opKind } from './op-log.ts'
import type { OpLog } from './op-log.ts'
import type { Walker } from './walker.ts'

/**
 * Calls `visit` for each operation in `[start, end)` that deleted or restored a unit, with the LV of the unit's
 * insertion. For a restore, `back` is how many events earlier its author deleted the unit; otherwise it is 0.
 */
export function eachTarget(
  log: OpLog,
  { tree }: Walker,
  start: number,
  end: number,
  visit: (insert: number, lv: number, back: number) => void,
): void {
  for (let run = log.firstRunFrom(start); run < log.runs && log.lvs.at(run) < end; run++) {
    const kind = log.kinds.at(run)
    if (kind === opKind.insert) continue
    const from = log.lvs.at(run)
    const back = kind === opKind.restore ? log.positions.at(run) : 0
    for (let lv = Math.max(start, from); lv < Math.min(end, from + log.lengthOf(run)); lv++) {
      const target = tree.targetOf(log.ordinals.at(run) + lv - from)
      if (target >= 0) visit(log.lvOf(target), lv, back)
    }
  }
}

/** Yields the LVs of the inserts whose units are before or behind that of an insert, nearest first, deleted ones included. */
export function* insertsBeside(log: OpLog, { tree }: Walker, insert: number, step: 1 | -1): Generator<number, void> {
  for (let id = tree.beside(log.ordinalOf(insert), step); id >= 0; id = tree.beside(id, step)) yield log.lvOf(id)
}
