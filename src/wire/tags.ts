/**
 * Maps tags (request ids on the wire) to the requests in flight.
 *
 * A tag consists of a slot number and that slot's generation. A lookup is therefore one array access, tags stay small
 * integers, and a late response for an earlier occupant of the slot finds nothing.
 */
import { assert } from '../../base/index.ts'

const slotBits = 16
const slotsMax = 1 << slotBits
const slotMask = slotsMax - 1
const generationMask = (1 << 14) - 1

/** Holds at most 65,536 items. A tag is below 2^30 and is used again only after 16,384 other uses of its slot. */
export class TagTable<T extends object> {
  /** Items by slot number; a free slot holds undefined. */
  private readonly items: (T | undefined)[] = []
  /** By slot: the tag of the item in it, or, for a free slot, the tag of its next item. */
  private readonly tags: number[] = []
  private readonly free: number[] = []
  /** By slot: the note, a number that was given with the item. */
  private readonly notes: number[] = []
  size = 0
  /** The note of the item that was taken last. */
  takenNote = 0

  get full(): boolean {
    return this.size === slotsMax
  }

  /** Adds an item with a note, a number that belongs to it, and returns the item's tag. Asserts that the table is not full. */
  add(item: T, note = 0): number {
    assert(this.size < slotsMax, 'the tag table is full')
    this.size++
    let slot = this.free.pop()
    if (slot === undefined) {
      slot = this.items.length
      this.items.push(item)
      this.tags.push(slot)
      this.notes.push(note)
      return slot
    }
    this.items[slot] = item
    this.notes[slot] = note
    return this.tags[slot] as number
  }

  /** Removes the item with this tag and returns it; undefined when there is none. */
  take(tag: number): T | undefined {
    const slot = tag & slotMask
    if (this.tags[slot] !== tag) return undefined
    const item = this.items[slot]
    if (item === undefined) return undefined
    this.items[slot] = undefined
    this.tags[slot] = slot | ((((tag >> slotBits) + 1) & generationMask) << slotBits)
    this.takenNote = this.notes[slot] as number
    this.free.push(slot)
    this.size--
    return item
  }

  /** All items, in no particular order. The table may change meanwhile; items added then may be missed. */
  *[Symbol.iterator](): IterableIterator<T> {
    for (const item of this.items) if (item !== undefined) yield item
  }

  /** Removes all items, and then calls `each` for every one of them, with its note. */
  drain(each: (item: T, note: number) => void): void {
    const all: { readonly item: T; readonly note: number }[] = []
    for (const tag of [...this.tags]) {
      const item = this.take(tag)
      if (item !== undefined) all.push({ item, note: this.takenNote })
    }
    for (const { item, note } of all) each(item, note)
  }
}
