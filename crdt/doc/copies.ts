/** Copies patches and marks for the application, so that they share no object with the document. */
import type { Value } from '../../base/index.ts'
import { copyValue } from '../../base/index.ts'
import type { MarkedSpan, NamedMark } from '../text/marks.ts'
import type { Patch } from './patches.ts'
import type { Edit } from './sequence.ts'

export function copyPatch(patch: Patch): Patch {
  switch (patch.type) {
    case 'value':
      return { ...patch, before: copyValue(patch.before), after: copyValue(patch.after) }
    case 'map':
      return { ...patch, before: copyValue(patch.before), after: copyValue(patch.after) }
    case 'tree': {
      const { before, after, value } = patch
      return { ...patch, before: before && { ...before }, after: after && { ...after }, value: copyValue(value) }
    }
    case 'sequence':
      return patch.edits.some(insertsElements) ? { ...patch, edits: patch.edits.map(copyEdit) } : patch
    case 'marks':
      return { ...patch, spans: patch.spans.map((span) => copySpan(span, copyValue)) }
    // The element of a set is decoded anew for each patch.
    case 'set':
    case 'fence':
      return patch
  }
}

function insertsElements({ inserted }: Edit): boolean {
  return typeof inserted !== 'string'
}

function copyEdit(edit: Edit): Edit {
  return { ...edit, inserted: copyValue(edit.inserted as Value) }
}

export function copySpan<S extends Pick<MarkedSpan, 'marks' | 'many'>>(span: S, copy: (value: Value) => Value): S {
  const copyMark = ({ name, value }: NamedMark): NamedMark => ({ name: { ...name }, value: copy(value) })
  return {
    ...span,
    marks: new Map(Array.from(span.marks, ([key, value]) => [key, copy(value)])),
    many: new Map(Array.from(span.many, ([key, marks]) => [key, marks.map(copyMark)])),
  }
}
