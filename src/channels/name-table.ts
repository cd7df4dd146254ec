/** The subscribers of each name. Most names have one, and a set for it would double both the memory and the time of a lookup. */

const none: readonly never[] = []

class Several<T> extends Set<T> {}

export class NameTable<T extends object> {
  private readonly table = new Map<string, T | Several<T>>()

  get size(): number {
    return this.table.size
  }

  names(): Iterable<string> {
    return this.table.keys()
  }

  has(name: string): boolean {
    return this.table.has(name)
  }

  /** Subscribers may be added and deleted during the iteration. */
  of(name: string): Iterable<T> {
    const found = this.table.get(name)
    return found instanceof Several ? found : found === undefined ? none : [found]
  }

  add(name: string, subscriber: T): void {
    const found = this.table.get(name)
    if (found instanceof Several) found.add(subscriber)
    else this.table.set(name, found === undefined ? subscriber : new Several([found, subscriber]))
  }

  /** Returns whether that was the last subscriber of the name. */
  delete(name: string, subscriber: T): boolean {
    const found = this.table.get(name)
    const isLast = found instanceof Several ? found.delete(subscriber) && found.size === 0 : found === subscriber
    return isLast && this.table.delete(name)
  }
}
