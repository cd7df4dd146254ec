/**
 * A movable list that never drops history. Its slots are the letters of a text. A move deletes the slots of its card that the
 * author has, and inserts one. Of the slots that concurrent moves leave, the deepest shows the card.
 */
import { WholeText } from './whole-text.ts'

export interface Slot {
  readonly card: string
  readonly change: number
  readonly writer: number
  /** The longest chain of events before it in its author's copy. */
  readonly depth: number
}

export class WholeList {
  private readonly seen: readonly ReadonlySet<number>[]
  private readonly text: WholeText
  private readonly slots = new Map<string, Slot>()

  /** `seen` has the changes that the author of each change had. The last one is being made. */
  constructor(seen: readonly ReadonlySet<number>[]) {
    this.seen = seen
    this.text = new WholeText(seen)
  }

  /** Inserts or moves a card in front of another one, or to the end. */
  put(slot: Slot, next: string | undefined): void {
    const has = (change: number): boolean => this.seen[slot.change].has(change)
    for (const name of this.text.textWith(has)) if (this.slots.get(name).card === slot.card) this.text.delete(name)
    const all = this.text.textWith(has)
    const at = next === undefined ? all.length : all.indexOf(this.shown(has).get(next))
    const name = String.fromCodePoint(0x4e00 + this.slots.size)
    this.slots.set(name, slot)
    this.text.insert(name, all[at - 1], slot.writer)
  }

  /** The cards of a document that has exactly these changes. */
  cardsWith(has: (change: number) => boolean): string[] {
    return [...this.shown(has).keys()]
  }

  /** The cards that were placed by a change that has crossed another change of the list, or by an author who had such a change. */
  unsettled(haveCrossed: (a: number, b: number) => boolean): Set<string> {
    const slots = [...this.slots.values()]
    const crossed = slots.filter((a) => slots.some((b) => haveCrossed(a.change, b.change)))
    const later = slots.filter(({ change }) => crossed.some((one) => this.seen[change].has(one.change)))
    return new Set(later.map(({ card }) => card))
  }

  /** By card, in the order of the list, the slot that shows it. */
  private shown(has: (change: number) => boolean): Map<string, string> {
    const shown = new Map<string, string>()
    for (const name of this.text.textWith(has)) {
      const { card, depth, writer } = this.slots.get(name)
      const rival = this.slots.get(shown.get(card))
      if (rival !== undefined && (depth - rival.depth || writer - rival.writer) < 0) continue
      shown.delete(card)
      shown.set(card, name)
    }
    return shown
  }
}
