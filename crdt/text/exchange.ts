/**
 * Converts the operations of a text or list between its local log, which numbers them by local version (LV), and an
 * update, which numbers them by their position in it.
 */
import type { CausalGraph } from '../graph/graph.ts'
import type { IdRun } from '../graph/snapshot.ts'
import { appendIds } from '../graph/snapshot.ts'
import type { Ranges } from '../graph/walk.ts'
import { hasContent, opKind } from './op-log.ts'
import type { OpKind, OpLog } from './op-log.ts'
import type { RunColumns } from './run-codec.ts'

/** The position of the operation that follows the first `skip` operations of a run. */
export function positionAfter(kind: OpKind, position: number, skip: number): number {
  if (kind === opKind.insert) return position + skip
  return kind === opKind.deleteBack ? position - skip : position
}

/**
 * Puts the operations with LVs in the ranges into `runs`, and returns the places of their content as `[start, end, ...]`. The n-th
 * event of all ranges, in their order, is called n.
 */
export function collectRuns(log: OpLog, ranges: Ranges, runs: RunColumns): Ranges {
  runs.clear()
  const pieces: number[] = []
  let events = 0
  for (let i = 0; i < ranges.length; i += 2) {
    const start = ranges[i] as number
    const end = ranges[i + 1] as number
    for (let run = log.firstRunFrom(start); run < log.runs; run++) {
      const first = log.lvs.at(run)
      if (first >= end) break
      const skip = Math.max(0, start - first)
      const count = Math.min(end - first, log.lengthOf(run)) - skip
      const kind = log.kinds.at(run) as OpKind
      runs.push(kind, events + first + skip - start, count, positionAfter(kind, log.positions.at(run), skip))
      if (!hasContent(kind)) continue
      const from = log.contents.at(run) + skip
      if (pieces.at(-1) === from) pieces[pieces.length - 1] = from + count
      else pieces.push(from, from + count)
    }
    events += end - start
  }
  return pieces
}

/** The names of the inserts with ordinals in some ranges, in the order of the ranges. */
export function namesOf(graph: CausalGraph, log: OpLog, ranges: readonly (readonly [number, number])[]): IdRun[] {
  const names: IdRun[] = []
  for (const [start, end] of ranges) {
    for (let at = start; at < end;) {
      const count = Math.min(end - at, log.restAt(at))
      appendIds(names, graph, log.lvOf(at), count)
      at += count
    }
  }
  return names
}

/** Is called with new operations; `content` is where their content begins. */
export type TakeRun = (kind: OpKind, lv: number, count: number, position: number, content: number) => void

/**
 * Gives the LV of a new event; these LVs ascend. For an event that is known already the result is negative: minus a number of events, from
 * this one on, that are known. More may be known.
 */
export type LvOf = (event: number) => number

/** Calls `take` for the new operations of runs. */
export function takeRuns(runs: RunColumns, lvOf: LvOf, take: TakeRun): void {
  let content = 0
  for (let run = 0; run < runs.runs; run++) {
    const event = runs.events[run] as number
    const length = runs.lengths[run] as number
    const kind = runs.kinds[run] as OpKind
    const position = runs.positions[run] as number
    for (let done = 0; done < length;) {
      const lv = lvOf(event + done)
      let count = length - done
      if (lv < 0) {
        // Later operations may be new, even if the end of the run is known: known and new ones alternate as the spans do.
        done += Math.min(count, -lv)
        continue
      }
      // LVs of new events follow one another, so the last one tells whether all between are new.
      if (count > 1 && lvOf(event + length - 1) !== lv + count - 1) {
        count = 1
        while (lvOf(event + done + count) === lv + count) count++
      }
      take(kind, lv, count, positionAfter(kind, position, done), content + done)
      done += count
    }
    if (hasContent(kind)) content += length
  }
}
