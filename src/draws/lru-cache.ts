/** An LRU cache for the expensive curve computations of draws, keyed by their input bytes. */
import { latin1 } from '../../base/index.ts'

export class LruCache<Value> {
  private readonly values = new Map<string, Value>()
  private readonly capacity: number
  private readonly compute: (bytes: Uint8Array) => Value

  constructor(capacity: number, compute: (bytes: Uint8Array) => Value) {
    this.capacity = capacity
    this.compute = compute
  }

  of(bytes: Uint8Array): Value {
    const key = latin1(bytes)
    const value = this.values.get(key) ?? this.compute(bytes)
    this.values.delete(key)
    this.values.set(key, value)
    if (this.values.size > this.capacity) this.values.delete(this.values.keys().next().value as string)
    return value
  }
}
