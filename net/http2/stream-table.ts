/**
 * Looks up the open streams of an HTTP/2 connection by id. Ids only increase, so new streams are appended to an array
 * and found by binary search. A `Map` would have two drawbacks. With constant insertion and deletion it keeps
 * reallocating its hash table, and each old table retains its successor. And the client chooses the ids, so it could
 * provoke hash collisions.
 */
export interface Numbered {
  readonly id: number
}

/** Finds items by their number. */
export class StreamTable<T extends Numbered> {
  size = 0
  private readonly ids: number[] = []
  /** The items, with a gap for each one that was deleted. When more than half are gaps, the gaps are closed. */
  private readonly slots: (T | undefined)[] = []

  get(id: number): T | undefined {
    return this.slots[this.find(id)]
  }

  /** Adds an item, whose number must be higher than all before. */
  add(one: T): void {
    this.ids.push(one.id)
    this.slots.push(one)
    this.size++
  }

  delete(id: number): void {
    const { ids, slots } = this
    const at = this.find(id)
    if (slots[at] === undefined) return
    this.size--
    slots[at] = undefined
    while (slots.length > 0 && slots[slots.length - 1] === undefined) {
      slots.pop()
      ids.pop()
    }
    if (2 * this.size < slots.length) this.compact()
  }

  all(): T[] {
    return this.slots.filter((one) => one !== undefined)
  }

  /** Closes the gaps. */
  private compact(): void {
    const { ids, slots } = this
    let kept = 0
    for (const one of slots) {
      if (one === undefined) continue
      ids[kept] = one.id
      slots[kept++] = one
    }
    ids.length = kept
    slots.length = kept
  }

  /** The index of a number; -1 if it is not there. */
  private find(id: number): number {
    const { ids } = this
    let low = 0
    let high = ids.length - 1
    while (low <= high) {
      const middle = (low + high) >>> 1
      const found = ids[middle] as number
      if (found === id) return middle
      if (found < id) low = middle + 1
      else high = middle - 1
    }
    return -1
  }
}
