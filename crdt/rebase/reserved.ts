/** The place of a document's records about rebasing. They are marks on an empty text, which every release keeps and none shows. */
import { textTag } from '../doc/sequence-types.ts'
import type { DocState, Place } from '../doc/state.ts'

/** The name of that text, and of the register that events without effect reset. */
export const reservedName = '\0rebased'

export function isReserved({ parent, name }: Place): boolean {
  return parent === undefined && name === reservedName
}

export function recordsIn({ forest }: DocState): Place {
  return forest.child(undefined, textTag, reservedName)
}
