/**
 * Hands out the copies that an application reads from a document. Within one change a copy stays the same even if it is
 * edited, so that `cards.get(id).done = true; cards.set(id, cards.get(id))` stores the edit.
 */
import { NitroError, replacesEditedCopy, runningProgram, stableCopy } from '../../base/index.ts'
import type { Value } from '../../base/index.ts'

export class ReadCopies {
  private isChanging = false
  /** By stored value, the copies that the running change has read. */
  private kept: Map<object, Value> | undefined
  /** The objects that it has written since it has read them. */
  private written: Set<Value> | undefined

  /** Runs a change. Nested ones belong to the outermost. */
  during<T>(change: () => T): T {
    if (this.isChanging) return change()
    this.isChanging = true
    try {
      return change()
    } finally {
      this.isChanging = false
      this.kept = this.written = undefined
    }
  }

  /** The copy of a stored value. An edit ends when it is written, so that one value can be the template of several. */
  readonly of = <V extends Value | undefined>(stored: V): V => {
    if (!this.isChanging || typeof stored !== 'object' || stored === null) return stableCopy(stored)
    const known = this.kept?.get(stored)
    if (known !== undefined && this.written?.delete(known) !== true) return known as V
    const copy = stableCopy(stored)
    ;(this.kept ??= new Map()).set(stored, copy)
    return copy
  }

  /** As {@link of}, for all elements of a list. One that was written elsewhere stays the same, so that `indexOf` still finds it. */
  elements(stored: readonly Value[]): Value[] {
    return stored.map((one) => this.kept?.get(one as object) ?? this.of(one))
  }

  /** Notes a value that the application writes. */
  write(given: Value): void {
    if (this.kept !== undefined && typeof given === 'object' && given !== null) (this.written ??= new Set()).add(given)
  }

  /**
   * Throws `InvalidArgument` if `given` is a second copy of what `read` finds in its place, after the first copy was edited.
   * Storing it changes nothing, so it was meant to have that edit.
   */
  refuseLostEdit(given: Value, read: () => readonly (Value | undefined)[]): void {
    if (typeof given !== 'object' || given === null || !replacesEditedCopy(given)) return
    // The methods of programs must replay with the same results.
    if (runningProgram.method !== undefined || !read().includes(given)) return
    throw new NitroError(
      'InvalidArgument',
      'an object of a document was edited, read again and stored without the edit; keep it in a variable, and store that',
    )
  }
}
