/**
 * A binary min-heap that orders lock grants and delayed events by deadline. Each item stores its index, so removing
 * an item costs O(log n).
 */

/** An item that expires when log time reaches its deadline. */
export interface Expirable {
  readonly id: number
  readonly deadline: number
  /** The item's index in the heap, or -1. Only the heap sets it. */
  heapAt: number
}

/** Orders items by deadline, then by id: the order in which they end. */
export class DeadlineHeap<T extends Expirable> {
  private readonly items: T[] = []

  /** The item that ends first. */
  get first(): T | undefined {
    return this.items[0]
  }

  add(item: T): void {
    this.place(item, this.items.length)
    this.siftUp(item)
  }

  /** Removes an item from any position. */
  remove(item: T): void {
    const at = item.heapAt
    const last = this.items.pop() as T
    item.heapAt = -1
    if (last === item) return
    this.place(last, at)
    this.siftUp(last)
    this.siftDown(last)
  }

  private place(item: T, at: number): void {
    this.items[at] = item
    item.heapAt = at
  }

  private siftUp(item: T): void {
    let at = item.heapAt
    while (at > 0) {
      const parent = this.items[(at - 1) >> 1] as T
      if (!isBefore(item, parent)) break
      this.place(parent, at)
      at = (at - 1) >> 1
    }
    this.place(item, at)
  }

  private siftDown(item: T): void {
    let at = item.heapAt
    for (;;) {
      const left = this.items[2 * at + 1]
      const right = this.items[2 * at + 2]
      if (left === undefined) break
      const child = right !== undefined && isBefore(right, left) ? right : left
      if (!isBefore(child, item)) break
      const next = child.heapAt
      this.place(child, at)
      at = next
    }
    this.place(item, at)
  }
}

function isBefore(a: Expirable, b: Expirable): boolean {
  return a.deadline < b.deadline || (a.deadline === b.deadline && a.id < b.id)
}
