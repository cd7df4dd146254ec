/** Writes the content of one document into an empty one as new changes. Characters, elements, marks and nodes get new ids. */
import type { Value } from '../../base/index.ts'
import type { Doc } from './doc.ts'
import { DocBoundedCounter, DocCounter, DocFlag, DocMultiValue, DocRegister, DocSet } from './handle.ts'
import type { Handle } from './handle.ts'
import { DocMap, handleAt, kinds } from './places.ts'
import type { Kind } from './places.ts'
import { DocText } from './sequence-handles.ts'
import type { DocList } from './sequence-handles.ts'
import type { Place } from './state.ts'
import { DocTree } from './tree-handle.ts'

/** Equal content gives equal changes. Concurrent values of a multi-value register get the writer ids after that of `into`. */
export function copyContent(from: Doc, into: Doc): void {
  const concurrent: (readonly [Place, readonly Value[]])[] = []
  const copyAll = (places: ReadonlyMap<string, Place> | undefined, parent: Place | undefined): void => {
    for (const [, place] of [...(places ?? [])].sort(([a], [b]) => (a < b ? -1 : 1))) {
      const kind = (Object.keys(kinds) as Kind[]).find((one) => kinds[one] === place.tag) as Kind
      if (parent === undefined && place.epoch > 0) into.fence(kind, place.name, place.epoch)
      const target = handleAt(into.core, parent, kind, place.name)
      const source = handleAt(from.core, place.parent, kind, place.name)
      if (source instanceof DocMultiValue) concurrent.push([place, source.values()])
      else if (place.content.isVisible()) copyValue(source, target)
      copyAll(place.children, target.place)
    }
  }
  copyAll(from.core.state.forest.roots, undefined)
  into.commit()
  const writers: Doc[] = []
  for (const [place, values] of concurrent) {
    for (const [at, value] of values.entries()) {
      const { core } = (writers[at] ??= into.fork((into.replica + at + 1) >>> 0))
      new DocMultiValue(core, core.state.forest.at(place.path())).set(value)
    }
  }
  for (const writer of writers) into.merge(writer)
}

function copyValue(from: Handle, into: Handle): void {
  if (from instanceof DocText) copyText(from, into as DocText)
  else if (from instanceof DocTree) copyTree(from, into as DocTree)
  else if (from instanceof DocMap) for (const key of from.keys()) (into as DocMap).set(key, from.get(key) as Value)
  else if (from instanceof DocSet) for (const element of from.values()) (into as DocSet).add(element)
  else if (from instanceof DocRegister) (into as DocRegister).set(from.get() as Value)
  else if (from instanceof DocCounter) (into as DocCounter).add(from.value)
  else if (from instanceof DocFlag) (into as DocFlag)[from.value ? 'enable' : 'disable']()
  else if (!(from instanceof DocBoundedCounter)) (into as DocList).insert(0, (from as DocList).values())
  else if (from.value > 0) (into as DocBoundedCounter).grant(from.value)
}

function copyText(from: DocText, into: DocText): void {
  into.insert(0, from.toString())
  const named = new Map<string, readonly [start: number, end: number, key: string, value: Value]>()
  for (const { start, end, marks, many } of from.spans()) {
    for (const key of [...marks.keys()].sort()) into.mark(start, end, key, marks.get(key) as Value)
    for (const key of [...many.keys()].sort()) {
      for (const { name, value } of many.get(key) ?? []) {
        const id = `${name.rid}/${name.seq}`
        named.set(id, [named.get(id)?.[0] ?? start, end, key, value])
      }
    }
  }
  for (const mark of named.values()) into.mark(...mark, { many: true })
}

function copyTree(from: DocTree, into: DocTree): void {
  const copies = new Map([['', '']])
  for (const [node, copy] of copies) {
    for (const child of from.children(node)) copies.set(child, into.create(copy, undefined, from.get(child)))
  }
}
