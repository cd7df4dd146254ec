/**
 * Queries on the history of a text or list, for rebasing: which units and marks a range of operations affected. The
 * walker's tree must cover the whole history.
 */
import type { Mark } from './marks.ts'
import { opKind } from './op-log.ts'
import type { OpLog } from './op-log.ts'
import type { RichText } from './rich-text.ts'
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

/** The LVs of all inserts, in the order of their units, deleted ones included. */
export function allInserts(log: OpLog, { tree }: Walker): number[] {
  const lvs: number[] = []
  tree.seekStart()
  for (let more = tree.toNextItem(); more; more = tree.toNextRow())
    for (let i = 0; i < tree.rest; i++) lvs.push(log.lvOf(tree.id + i))
  return lvs
}

/** Whether the last undo or redo of the event `lv`, or the event itself if there is none, is in `[start, end)`. */
export function isDecidedIn(log: OpLog, { undoIndex }: Walker, lv: number, start: number, end: number): boolean {
  const last = log.takesBack ? undoIndex.latest(lv) : lv
  return last >= start && last < end
}

/** The marks that operations with LVs in `[start, end)` created, removed, undid or redid. */
export function markedBy(text: RichText, start: number, end: number): Mark[] {
  return text.marks.items.filter(({ lv }) => isDecidedIn(text.log, text.wholeTree(), lv, start, end))
}
