/** The handle through which applications read and edit a document's movable list. */
import type { Value } from '../../base/index.ts'
import { ownValue, ownValues } from '../codec/values.ts'
import type { Dot } from '../kernel/dot.ts'
import type { DocCore } from './core.ts'
import { Handle } from './handle.ts'
import type { MovableContent } from './sequence-types.ts'
import { deleteElements, insertElements } from './sequence-types.ts'

/** A list whose elements can be moved and set; an element keeps its name when it is moved or set. */
export class DocMovableList extends Handle {
  /** How many elements it has. */
  get length(): number {
    return this.content.length
  }

  /** The element at a position, or undefined beyond the end. */
  get(position: number): Value | undefined {
    return this.core.copies.of(this.content.get(position))
  }

  /** All elements. */
  values(): Value[] {
    return this.core.copies.elements(this.content.toArray())
  }

  /** The name of the element at a position, valid for as long as the element exists. Throws `InvalidArgument` beyond the end. */
  nameAt(position: number): Dot {
    return this.content.nameAt(position)
  }

  /** The index of the element with this name; -1 if it is not in the list. */
  indexOf(name: Dot): number {
    return this.content.indexOf(name)
  }

  /** Inserts elements before a position. Throws `InvalidArgument` beyond the end, `NotCanonical`. */
  insert(position: number, values: readonly Value[]): void {
    const { core } = this
    insertElements(
      core,
      this.place,
      this.content,
      position,
      ownValues(values, (value) => ownElement(core, value)),
    )
  }

  /** Appends elements. Throws `NotCanonical`. */
  push(...values: readonly Value[]): void {
    this.insert(this.length, values)
  }

  /** Deletes elements. Throws `InvalidArgument` beyond the end. */
  delete(position: number, count: number = 1): void {
    deleteElements(this.core, this.place, this.content, position, count)
  }

  /** Moves the element at `from` so that it is at `to` afterwards. Throws `InvalidArgument` beyond the end. */
  move(from: number, to: number): void {
    const { content, core, place } = this
    content.check(from, 1)
    content.check(to, 1)
    if (from === to) return
    const length = content.moveLength(from)
    const lv = core.startEdit(place, content, length)
    const value = content.get(from) as Value
    content.move(from, to, lv)
    const taken = { position: from, removed: 1, inserted: [] }
    core.edited(place, content, lv, length, [taken, { position: to, removed: 0, inserted: [value] }])
  }

  /** Gives the element at a position another value. Throws `InvalidArgument` beyond the end, `NotCanonical`. */
  set(position: number, given: Value): void {
    const { content, core, place } = this
    content.check(position, 1)
    core.copies.refuseLostEdit(given, () => [this.get(position)])
    const value = ownElement(core, given)
    const lv = core.startEdit(place, content, 1)
    content.set(position, value, lv)
    core.edited(place, content, lv, 1, [{ position, removed: 1, inserted: [value] }])
  }

  private get content(): MovableContent {
    return this.place.content as MovableContent
  }
}

/** A copy of an element. A slot stores it one level deeper, and it must not be nested too deeply there. */
function ownElement(core: DocCore, value: Value): Value {
  core.copies.write(value)
  return core.checked(
    typeof value === 'object' ? ((ownValue([value]) as readonly Value[])[0] as Value) : ownValue(value),
  )
}
