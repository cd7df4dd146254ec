/**
 * The performance targets of our CRDTs. Each is a ratio to another library in the same run, so it does not depend on
 * the machine.
 */
import * as limit from '../harness/budget.ts'
import type { LibraryName } from './library.ts'

/** A target for one of our figures, relative to another library. */
export interface Goal {
  readonly figure: string
  readonly against: LibraryName
  /** The factor by which we must be faster or smaller. */
  readonly atLeast: number
}

export function budgetOf({ figure, against, atLeast }: Goal): limit.Budget {
  return limit.atLeast(atLeast, 'x', `${figure}: speed`, against)
}

/** In the order of the table. */
export const goals: readonly Goal[] = [
  { figure: 'paper/replay in one go', against: 'yjs', atLeast: 8 },
  { figure: 'paper/replay per edit, with updates', against: 'yjs', atLeast: 3 },
  { figure: 'paper/load and read', against: 'yjs', atLeast: 2 },
  { figure: 'paper/stored, raw', against: 'automerge', atLeast: 1 },
  { figure: 'paper/stored, deflated', against: 'automerge', atLeast: 1 },
  { figure: 'paper/heap after load', against: 'yjs', atLeast: 1 },
  { figure: 'paper/resident memory of ten', against: 'yjs', atLeast: 1 },
  { figure: 'map/sets of unique keys, with updates', against: 'yjs', atLeast: 3 },
  { figure: 'map/sets of 100 hot keys, with updates', against: 'yjs', atLeast: 3 },
  { figure: 'counter/increments, with updates', against: 'yjs', atLeast: 5 },
  { figure: 'counter/increments, in one go', against: 'yjs', atLeast: 5 },
  { figure: 'merge/two branches of 10,000 edits', against: 'yjs', atLeast: 1 },
  { figure: 'concurrent/apply 26,078 updates', against: 'yjs', atLeast: 1 },
  { figure: 'B3.1 all set a number in a map', against: 'yjs', atLeast: 1 },
  { figure: 'B3.2 all set an object in a map', against: 'yjs', atLeast: 1 },
  { figure: 'B3.3 all set a string in a map', against: 'yjs', atLeast: 1 },
  { figure: 'B3.4 all insert into a list', against: 'yjs', atLeast: 1 },
  { figure: 'B3.5 all insert into a text', against: 'yjs', atLeast: 1 },
]
