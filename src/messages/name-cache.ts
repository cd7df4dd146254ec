/** What an app keeps for each name of a table or stream. Names can be new all the time, so the longest unused ones are forgotten. */

export class NameCache<Value> {
  /** The least recently used comes first. */
  private readonly entries = new Map<string, Value>()
  private readonly make: (name: string) => Value
  private readonly isIdle: (value: Value) => boolean
  private readonly capacity: number
  private latest: string | undefined

  /** A value that is not idle stays, even beyond the capacity. */
  constructor(make: (name: string) => Value, isIdle: (value: Value) => boolean, capacity = 1_000) {
    this.make = make
    this.isIdle = isIdle
    this.capacity = capacity
  }

  get(name: string): Value {
    const value = this.entries.get(name) ?? this.make(name)
    if (name === this.latest) return value
    if (!this.entries.delete(name)) this.makeRoom()
    this.entries.set(name, value)
    this.latest = name
    return value
  }

  values(): Iterable<Value> {
    return this.entries.values()
  }

  /** A busy value counts as used and ends the search, so that a burst of new names takes no quadratic time. */
  private makeRoom(): void {
    for (const [name, value] of this.entries) {
      if (this.entries.size < this.capacity) return
      this.entries.delete(name)
      if (!this.isIdle(value)) return void this.entries.set(name, value)
    }
  }
}
