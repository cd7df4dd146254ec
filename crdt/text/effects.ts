/** What operations did to the units of a sequence. The walker must hold the whole tree. */
import type { Mark } from './marks.ts'
import { opKind } from './op-log.ts'
import type { OpLog } from './op-log.ts'
import type { RichText } from './rich-text.ts'
import type { Walker } from './walker.ts'

/**
 * Calls `visit` for the operations with LVs in `[start, end)` that took a unit out or brought one back, with the LV of that unit's
 * insert. `back` tells, for the latter, how many events ago their author took it out; else it is 0.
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

/** Whether an event with an LV in `[start, end)` decides whether an event counts: that event itself, or the last one that took it back. */
export function isDecidedIn(log: OpLog, { takeBacks }: Walker, lv: number, start: number, end: number): boolean {
  const last = log.takesBack ? takeBacks.latest(lv) : lv
  return last >= start && last < end
}

/** The marks that operations with LVs in `[start, end)` made, removed, took back or brought back. */
export function markedBy(text: RichText, start: number, end: number): Mark[] {
  return text.marks.items.filter(({ lv }) => isDecidedIn(text.log, text.wholeTree(), lv, start, end))
}
