/** A query on the history of a movable list, for rebasing. */
import type { Dot } from '../graph/graph.ts'
import type { MovableSequence } from './movable.ts'

/** Returns the event that last set the element at a position; undefined if it has its initial value. */
export function setBy(list: MovableSequence, position: number): Dot | undefined {
  const set = list['values'].get(list['elementAt'](position))
  return set === undefined ? undefined : list['graph'].dotOf(set.lv)
}
