/** Adapts the text, list and movable list CRDTs to `SequenceContent`, so that a document can contain them. */
import type { ByteReader, ByteWriter, Value } from '../../base/index.ts'
import type { CausalGraph } from '../graph/graph.ts'
import type { ContentType } from '../kernel/container.ts'
import { ListSequence } from '../list/list.ts'
import { MovableSequence } from '../list/movable.ts'
import { RichText } from '../text/rich-text.ts'
import type { DocCore } from './core.ts'
import type { SequenceContent, UnitSequence } from './sequence.ts'
import { deleteLocal } from './sequence.ts'
import type { Place } from './state.ts'

export const movableListTag = 11

export const textTag = 12

export const listTag = 13

/** A text in a document. Its operations are its state and are sent as a section, so there is nothing else to write or read. */
export class TextContent extends RichText implements UnitSequence {
  readonly type: ContentType<SequenceContent>
  readonly nothing = ''

  constructor(graph: CausalGraph, type: ContentType<SequenceContent>, capacity?: number) {
    super(graph, capacity)
    this.type = type
  }

  check(position: number, count: number): void {
    this.checkRange(position, count)
  }

  putIn(position: number, content: unknown, lv: number): void {
    this.insert(position, content as string, lv)
  }

  takeAll(core: DocCore, place: Place): void {
    deleteLocal(core, place, this, 0, this.length)
  }

  isEmpty(): boolean {
    return !this.hasOperations(0, this.graph.length)
  }

  isVisible(): boolean {
    return this.length > 0
  }

  value(): Value {
    return this.toString()
  }

  write(_writer: ByteWriter): void {
    // See above.
  }

  read(_reader: ByteReader): void {
    // See above.
  }
}

/** A list in a document. As for texts, there is nothing to write. */
export class ListContent extends ListSequence implements UnitSequence {
  readonly type: ContentType<SequenceContent>
  readonly nothing: readonly Value[] = []

  constructor(graph: CausalGraph, type: ContentType<SequenceContent>, capacity?: number) {
    super(graph, capacity)
    this.type = type
  }

  check(position: number, count: number): void {
    this.checkRange(position, count)
  }

  putIn(position: number, content: unknown, lv: number): void {
    this.insert(position, content as readonly Value[], lv)
  }

  takeAll(core: DocCore, place: Place): void {
    deleteLocal(core, place, this, 0, this.length)
  }

  isEmpty(): boolean {
    return this.log.units === 0
  }

  isVisible(): boolean {
    return this.length > 0
  }

  value(): Value {
    return this.slice(0)
  }

  write(_writer: ByteWriter): void {
    // See above.
  }

  read(_reader: ByteReader): void {
    // See above.
  }
}

/** A movable list in a document. As for texts, there is nothing to write. */
export class MovableContent extends MovableSequence implements SequenceContent {
  readonly type: ContentType<SequenceContent>
  private readonly events: CausalGraph

  constructor(graph: CausalGraph, type: ContentType<SequenceContent>, capacity?: number) {
    super(graph, capacity)
    this.events = graph
    this.type = type
  }

  takeAll(core: DocCore, place: Place): void {
    deleteElements(core, place, this, 0, this.length)
  }

  isEmpty(): boolean {
    return !this.hasOperations(0, this.events.length)
  }

  isVisible(): boolean {
    return this.length > 0
  }

  value(): Value {
    return this.toArray()
  }

  write(_writer: ByteWriter): void {
    // See above.
  }

  read(_reader: ByteReader): void {
    // See above.
  }
}

/** Deletes elements of a movable list, as a local edit. Throws `InvalidArgument` beyond its end. */
export function deleteElements(
  core: DocCore,
  place: Place,
  list: MovableContent,
  position: number,
  count: number,
): void {
  list.check(position, count)
  if (count === 0) return
  const length = list.deleteLength(position, count)
  const lv = core.startEdit(place, list, length)
  list.delete(position, count, lv)
  core.edited(place, list, lv, length, [{ position, removed: count, inserted: [] }])
}

/** Inserts values into a movable list, as a local edit. Throws `InvalidArgument` beyond its end. */
export function insertElements(
  core: DocCore,
  place: Place,
  list: MovableContent,
  position: number,
  values: readonly Value[],
): void {
  list.check(position, 0)
  if (values.length === 0) return
  const lv = core.startEdit(place, list, values.length)
  list.insert(position, values, lv)
  core.edited(place, list, lv, values.length, [{ position, removed: 0, inserted: values }])
}

/** The types of texts and lists over a graph, by tag. `capacity` is that of the document. */
export function sequenceTypes(graph: CausalGraph, capacity?: number): [number, ContentType<SequenceContent>][] {
  type Type = ContentType<SequenceContent>
  const text: Type = { tag: textTag, name: 'text', create: () => new TextContent(graph, text, capacity) }
  const list: Type = { tag: listTag, name: 'list', create: () => new ListContent(graph, list, capacity) }
  const movable: Type = {
    tag: movableListTag,
    name: 'movable list',
    create: () => new MovableContent(graph, movable, capacity),
  }
  return [text, list, movable].map((type) => [type.tag, type])
}
