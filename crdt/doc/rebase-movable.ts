/** Rebases a writer's insertions, moves, sets and deletions in a movable list onto another copy of the document. */
import type { Value } from '../../base/index.ts'
import { eachEffect, movedBy, setBy } from '../list/effects.ts'
import type { Ranges } from '../graph/walk.ts'
import type { Dot } from '../kernel/dot.ts'
import { sameValue } from '../codec/values.ts'
import type { DocMovableList } from './movable-handle.ts'
import { handleAt } from './places.ts'
import type { IdMap } from './rebase-ids.ts'
import { placeBeside } from './rebase-ids.ts'
import type { MovableContent } from './sequence-types.ts'
import type { Place } from './state.ts'

/** What a writer did to an element. */
interface ElementChange {
  readonly element: Dot
  put: boolean
  /** The writer deleted it and then undid the deletion. */
  back: boolean
  set: boolean
  taken: boolean
}

/** Rebases the writer's operations on a movable list. */
export function rebaseMovable(ids: IdMap, place: Place, target: Place, ranges: Ranges): void {
  const source = place.content as MovableContent
  const into = handleAt(ids.into, target.parent, 'movableList', target.name) as DocMovableList
  const changes = new Map<string, ElementChange>()
  for (let i = 0; i < ranges.length; i += 2) {
    eachEffect(source, ranges[i] as number, ranges[i + 1] as number, (element, what, lv, back) => {
      const key = keyOf(element)
      const change = changes.get(key) ?? { element, put: false, back: false, set: false, taken: false }
      changes.set(key, change)
      if (what !== 'returned') change[what] = true
      else if (ids.isWanted(element, lv, back)) {
        change.put = true
        change.back = true
      }
      // The undo of a move brings back the element's earlier position.
      else if (into.indexOf(ids.of(element)) >= 0) change.put = true
    })
  }
  const shown = [...changes.values()].map((change) => ({ change, at: source.indexOf(change.element) }))
  for (const { change, at } of shown.filter((one) => one.at >= 0).sort((a, b) => a.at - b.at)) {
    const { element } = change
    changes.delete(keyOf(element))
    const value = source.get(at) as Value
    const now = into.indexOf(ids.of(element))
    if (change.put) {
      const find = (neighbour: Dot, after: boolean): number | undefined => {
        // A neighbour that has yet to be positioned cannot serve as a reference.
        if (changes.get(keyOf(neighbour))?.put === true) return undefined
        const there = into.indexOf(ids.of(neighbour))
        return there < 0 ? undefined : there + (after ? 1 : 0)
      }
      const gapOf = (): number =>
        placeBeside(neighbours(source, at, -1), neighbours(source, at, 1), find) ?? Math.min(at, into.length)
      // The writer only moved this element, and its deletion by another replica has been compacted. Skip it, or every
      // writer that moved it would insert a copy.
      const isForgotten = ids.isThere(element) && ids.into.state.graph.isForgotten(element.rid, element.seq)
      if (now < 0 && !change.back && (isForgotten || ids.isAwaited(element))) continue
      if (now < 0 && !ids.restore(element, target)) {
        ids.recordCreated(element)
        into.insert(gapOf(), [value])
        continue
      }
      const from = into.indexOf(ids.of(element))
      const gap = gapOf()
      if (from >= 0) into.move(from, gap > from ? gap - 1 : gap)
    }
    const there = into.indexOf(ids.of(element))
    if (there < 0) continue
    // An earlier step has skipped the last value of an element that it deleted.
    const isStale = change.back && !sameValue(into.get(there), value)
    if (!change.set && !isStale) continue
    const set = setBy(target.content as MovableContent, there)
    // A value that another replica has set concurrently is kept.
    if (set === undefined || ids.isKnown(set)) into.set(there, value)
  }
  // The remaining elements are no longer in the writer's list.
  for (const { element, taken } of changes.values()) {
    const there = taken ? into.indexOf(ids.of(element)) : -1
    // As in a merge, an element that others have moved in the meantime stays.
    if (there < 0 || !movedBy(target.content as MovableContent, there).every((by) => ids.isKnown(by))) continue
    ids.recordDeleted(element)
    into.delete(there)
  }
}

function* neighbours(list: MovableContent, position: number, step: 1 | -1): Generator<Dot, void> {
  for (let at = position + step; at >= 0 && at < list.length; at += step) yield list.nameAt(at)
}

function keyOf({ rid, seq }: Dot): string {
  return `${rid}:${seq}`
}
