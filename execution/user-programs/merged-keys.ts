/**
 * The keys that a transaction sees, in order: its pending puts, merged with the stored keys that it has not changed.
 *
 * A method that takes the first key of a range and deletes it, again and again, would pass all its earlier deletions each
 * time. So a scan remembers each run of changed keys that it has passed, and the next one jumps over it. A run stays
 * valid, because the stored keys are fixed while a method runs, and a changed key never becomes unchanged.
 */
import type { KeyId } from '../keys/key-table.ts'
import type { State } from '../keys/state.ts'
import { SortedNames } from './sorted-names.ts'

export class MergedKeys {
  private readonly state: State
  private readonly pending: ReadonlyMap<string, object | undefined>
  private readonly puts = new SortedNames()
  /** For a changed stored key, the last one of a run that begins with it. */
  private readonly runEnds = { ascending: new Map<KeyId, KeyId>(), descending: new Map<KeyId, KeyId>() }

  /** `pending` has the changes by key, with undefined for a delete. Call {@link changed} after each later one. */
  constructor(state: State, pending: ReadonlyMap<string, object | undefined>) {
    this.state = state
    this.pending = pending
    for (const name of pending.keys()) this.changed(name)
  }

  changed(name: string): void {
    if (this.pending.get(name) === undefined) this.puts.delete(name)
    else this.puts.add(name)
  }

  /** Returns a function that gives the keys of `[start, end)` one by one: the name of a pending key, and the number of another. */
  cursor(start: string, end: string | undefined, reverse: boolean): () => KeyId | string | undefined {
    const nextPut = this.puts.cursor(start, end, reverse)
    const nextStored = this.unchanged(start, end, reverse)
    let put = nextPut()
    let stored = nextStored()
    return () => {
      const isPutFirst = put !== undefined && (stored === undefined || this.state.keys.text(stored) < put === reverse)
      const key = isPutFirst ? put : stored
      if (isPutFirst) put = nextPut()
      else stored = nextStored()
      return key
    }
  }

  private unchanged(start: string, end: string | undefined, reverse: boolean): () => KeyId | undefined {
    const { index, keys } = this.state
    const runEnds = reverse ? this.runEnds.descending : this.runEnds.ascending
    const beyond = (name: string): (() => KeyId | undefined) =>
      reverse ? index.cursor(start, name, true) : index.cursor(`${name}\0`, end, false)
    let next = index.cursor(start, end, reverse)
    return () => {
      const passed: KeyId[] = []
      let last: KeyId | undefined
      let key = next()
      for (; key !== undefined && this.pending.has(keys.text(key)); key = next()) {
        passed.push(key)
        last = runEnds.get(key) ?? key
        if (last !== key) next = beyond(keys.text(last))
      }
      if (last !== undefined) for (const one of passed) runEnds.set(one, last)
      return key
    }
  }
}
