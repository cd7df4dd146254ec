/** A binary heap of delayed events, ordered by their due times, and with equal times by their appends. */

export interface Due {
  readonly dueMs: number
  /** The sequence in the stream of delayed events. */
  readonly sequence: number
  readonly id: string | undefined
}

export class DueQueue {
  private readonly heap: Due[] = []

  get first(): Due | undefined {
    return this.heap[0]
  }

  add(due: Due): void {
    const { heap } = this
    let at = heap.length
    for (let parent = (at - 1) >> 1; at > 0 && isBefore(due, heap[parent] as Due); parent = (at - 1) >> 1) {
      heap[at] = heap[parent] as Due
      at = parent
    }
    heap[at] = due
  }

  /** Removes and returns the events that are due, in order, and at most `countMax` of them. */
  take(nowMs: number, countMax: number): Due[] {
    const taken: Due[] = []
    while (this.first !== undefined && this.first.dueMs <= nowMs && taken.length < countMax) {
      taken.push(this.first)
      this.removeFirst()
    }
    return taken
  }

  private removeFirst(): void {
    const { heap } = this
    const last = heap.pop() as Due
    let at = 0
    for (let child = 1; child < heap.length; child = 2 * at + 1) {
      if (child + 1 < heap.length && isBefore(heap[child + 1] as Due, heap[child] as Due)) child++
      if (!isBefore(heap[child] as Due, last)) break
      heap[at] = heap[child] as Due
      at = child
    }
    if (heap.length > 0) heap[at] = last
  }
}

function isBefore(one: Due, other: Due): boolean {
  return one.dueMs === other.dueMs ? one.sequence < other.sequence : one.dueMs < other.dueMs
}
