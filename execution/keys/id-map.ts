/**
 * A hash table from positive safe integers to 32-bit integers other than 0, with linear probing. It lives outside the
 * JavaScript heap, so that millions of leases cost the garbage collector nothing.
 */
const slotsMin = 8

export class IdMap {
  size = 0
  /** A free slot has the id 0 and the value 0. */
  private ids = new Float64Array(slotsMin)
  private values = new Int32Array(slotsMin)

  get bytes(): number {
    return this.ids.byteLength + this.values.byteLength
  }

  /** Returns 0 for an id that is not there. */
  get(id: number): number {
    return this.values[this.slotOf(id)] as number
  }

  set(id: number, value: number): void {
    const slot = this.slotOf(id)
    if (this.ids[slot] === 0) this.size++
    this.ids[slot] = id
    this.values[slot] = value
    if (3 * this.size > 2 * this.ids.length) this.resize(2 * this.ids.length)
  }

  delete(id: number): void {
    const { ids, values } = this
    const mask = ids.length - 1
    let gap = this.slotOf(id)
    if (ids[gap] === 0) return
    // A search ends at a free slot, so the ids whose search passes the gap move into it.
    for (let slot = (gap + 1) & mask; ids[slot] !== 0; slot = (slot + 1) & mask) {
      if (((slot - hashOf(ids[slot] as number)) & mask) < ((slot - gap) & mask)) continue
      ids[gap] = ids[slot] as number
      values[gap] = values[slot] as number
      gap = slot
    }
    ids[gap] = 0
    values[gap] = 0
    if (8 * --this.size < ids.length && ids.length > slotsMin) this.resize(ids.length / 2)
  }

  /** In an order that differs between nodes. */
  *keys(): Iterable<number> {
    for (const id of this.ids) if (id !== 0) yield id
  }

  /** The slot of an id, or the free one that it would take. */
  private slotOf(id: number): number {
    const { ids } = this
    const mask = ids.length - 1
    // Programs can pass anything as an id.
    let slot = typeof id === 'number' ? hashOf(id) & mask : 0
    while (ids[slot] !== 0 && ids[slot] !== id) slot = (slot + 1) & mask
    return slot
  }

  private resize(slots: number): void {
    const { ids, values } = this
    this.ids = new Float64Array(slots)
    this.values = new Int32Array(slots)
    for (let from = 0; from < ids.length; from++) {
      if (ids[from] === 0) continue
      const to = this.slotOf(ids[from] as number)
      this.ids[to] = ids[from] as number
      this.values[to] = values[from] as number
    }
  }
}

function hashOf(id: number): number {
  const mixed = Math.imul(id ^ Math.imul(id / 2 ** 32, 0x85ebca77), 0x9e3779b1)
  const hash = Math.imul(mixed ^ (mixed >>> 15), 0x85ebca77)
  return hash ^ (hash >>> 16)
}
