/** Undo in texts and lists reverts the original events, so restored content keeps its ids. */
import { describe, expect, test } from 'vitest'
import { ByteWriter } from '../../base/index.ts'
import { writeAllButSections } from '../../crdt/codec/update.ts'
import { Doc } from '../../crdt/index.ts'
import type { DocText } from '../../crdt/index.ts'
import type { OpKind } from '../../crdt/text/op-log.ts'
import { opKind } from '../../crdt/text/op-log.ts'
import { RunColumns, writeRuns } from '../../crdt/text/run-codec.ts'
import { codeOf, must } from './support.ts'

const marked = (text: DocText): unknown => text.richText().map((span) => [span.text, Object.fromEntries(span.marks)])

/** A document that others know, and a copy of another writer. */
function shared(fill: (doc: Doc) => void): [Doc, Doc] {
  const doc = new Doc({ replica: 1 })
  fill(doc)
  doc.commit()
  return [doc, doc.fork(2)]
}

describe('undo of a deletion', () => {
  test('brings text back with its marks, comments and anchors, also those that others set meanwhile', () => {
    const [doc, other] = shared((one) => {
      one.text('t').insert(0, 'a bold word')
      one.text('t').mark(2, 6, 'bold', true)
    })
    const stack = doc.undoStack()
    const anchor = doc.text('t').anchorAt(4, 'before')
    doc.text('t').delete(0, 8)
    other.text('t').mark(3, 5, 'note', 'here', { many: true, expand: 'none' })
    other.text('t').insert(4, 'XY')
    doc.merge(other)
    expect(doc.text('t').toString()).toBe('XYord')
    stack.undo()
    expect(doc.text('t').toString()).toBe('a boXYld word')
    expect(doc.text('t').positionOf(anchor)).toBe(6)
    expect(
      doc
        .text('t')
        .spans()
        .flatMap(({ many }) => [...many.values()].flat()),
    ).toHaveLength(1)
    other.merge(doc)
    expect(other.text('t').richText()).toEqual(doc.text('t').richText())
    stack.redo()
    expect(doc.text('t').toString()).toBe('XYord')
  })

  test('by two who deleted the same brings it back once, and only when both have undone', () => {
    const [one, two] = shared((doc) => {
      doc.text('t').insert(0, 'abcdef')
      doc.list('l').push(1, 2, 3)
      doc.movableList('m').push(1, 2, 3)
    })
    const before = one.value()
    const stacks = [one, two].map((doc) => doc.undoStack())
    for (const [at, doc] of [one, two].entries()) {
      doc.text('t').delete(at, 4)
      doc.list('l').delete(1)
      doc.movableList('m').delete(1)
      doc.commit()
    }
    one.merge(two)
    stacks[0]?.undo()
    expect(one.value()).toEqual({ t: 'af', l: [1, 3], m: [1, 3] })
    stacks[1]?.undo()
    two.merge(one)
    one.merge(two)
    expect(one.value()).toEqual(before)
    expect(two.encode()).toEqual(one.encode())
  })

  test('puts elements of a list between the neighbours they had', () => {
    const doc = new Doc({ replica: 1 })
    doc.list('l').push('a', 'b', 'c')
    doc.commit()
    const stack = doc.undoStack()
    doc.list('l').delete(0)
    stack.undo()
    doc.list('l').insert(1, [2])
    doc.commit()
    doc.list('l').delete(0)
    stack.undo()
    expect(doc.list('l').values()).toEqual(['a', 2, 'b', 'c'])
  })

  test('works when the document, or somebody else, has forgotten the text', () => {
    const [doc, other] = shared((one) => {
      one.text('t').insert(0, 'keep SECRET this')
      one.list('l').push('a', 'b', 'c')
    })
    const before = doc.value()
    const stack = doc.undoStack()
    for (let i = 0; i < 6; i++) doc.text('t').delete(10 - i, 1)
    doc.text('t').delete(4, 1)
    doc.list('l').delete(0, 2)
    doc.commit()
    other.merge(doc)
    for (const one of [doc, other]) {
      one.compact(doc.version())
      expect(Buffer.from(one.encode()).includes('SECRET')).toBe(false)
    }
    stack.undo()
    expect(doc.value()).toEqual(before)
    other.merge(doc)
    expect(other.value()).toEqual(before)
    stack.redo()
    other.merge(doc)
    for (const one of [doc, other]) one.compact(doc.version())
    expect(other.encode()).toEqual(doc.encode())
    stack.undo()
    other.merge(doc)
    expect(other.value()).toEqual(before)
    for (const one of [doc, other]) one.compact(doc.version())
    expect(Doc.decode(doc.encode(), { replica: 3 }).value()).toEqual(before)
    expect(other.encode()).toEqual(doc.encode())
  })
})

describe('undo of a mark', () => {
  test('leaves nothing marked that others typed at its growing edge, and redo marks it again', () => {
    const [doc, other] = shared((one) => one.text('t').insert(0, 'bold and plain'))
    const stack = doc.undoStack()
    doc.text('t').mark(0, 4, 'bold', true)
    doc.commit()
    other.merge(doc)
    other.text('t').insert(4, 'er')
    doc.merge(other)
    const all = [
      ['bolder', { bold: true }],
      [' and plain', {}],
    ]
    expect(marked(doc.text('t'))).toEqual(all)
    stack.undo()
    expect(marked(doc.text('t'))).toEqual([['bolder and plain', {}]])
    stack.redo()
    expect(marked(doc.text('t'))).toEqual(all)
  })

  test('keeps the mark that somebody else set on the same text', () => {
    const [doc, other] = shared((one) => one.text('t').insert(0, 'word'))
    const stack = other.undoStack()
    doc.text('t').mark(0, 4, 'colour', 'red')
    other.text('t').mark(0, 4, 'colour', 'blue')
    other.merge(doc)
    expect(marked(other.text('t'))).toEqual([['word', { colour: 'blue' }]])
    stack.undo()
    expect(marked(other.text('t'))).toEqual([['word', { colour: 'red' }]])
  })
})

describe('undo in a movable list', () => {
  test('leaves an element where somebody else has moved it, with the value somebody else gave it', () => {
    const [doc, other] = shared((one) => one.movableList('m').push('a', 'b', 'c'))
    const stack = doc.undoStack()
    const name = doc.movableList('m').nameAt(0)
    doc.movableList('m').move(0, 1)
    doc.movableList('m').set(1, 'mine')
    doc.commit()
    other.merge(doc)
    other.movableList('m').move(1, 2)
    doc.merge(other)
    stack.undo()
    expect(doc.movableList('m').values()).toEqual(['b', 'c', 'a'])
    expect(doc.movableList('m').indexOf(name)).toBe(2)
    stack.redo()
    expect(doc.movableList('m').values()).toEqual(['b', 'c', 'mine'])
  })
})

/** An update of replica 7: it types 'abcd', deletes 'bc', and then something that is forged. */
function forged(version: number, kind: OpKind, back: number, count: number, content: string): Uint8Array {
  const writer = new ByteWriter()
  const spans = [{ rid: 7, seq: 0, length: 6 + count, parents: [] }]
  const places = [{ parent: -1, tag: 12, name: 't', epoch: 0 }]
  writeAllButSections(writer, { base: undefined, spans, places, rows: [], takesBack: version === 2 }, () => [])
  const runs = new RunColumns()
  runs.push(opKind.insert, 0, 4, 0)
  runs.push(opKind.delete, 4, 2, 1)
  if (count > 0) runs.push(kind, 6, count, back)
  const section = new ByteWriter()
  writeRuns(section, runs)
  section.uint(0)
  section.blob(new TextEncoder().encode(`abcd${content}`))
  section.uint(0)
  writer.blob(section.take())
  return writer.take()
}

describe('an update that takes something back', () => {
  test('has a version of its own, and others keep theirs', () => {
    const doc = new Doc({ replica: 1 })
    const stack = doc.undoStack()
    doc.text('t').insert(0, 'abc')
    doc.commit()
    stack.undo()
    expect(must(doc.commit())[0]).toBe(1)
    stack.redo()
    expect(must(doc.commit())[0]).toBe(2)
    doc.text('t').insert(0, 'x')
    expect(must(doc.commit())[0]).toBe(1)
    expect(codeOf(() => new Doc({ replica: 2 }).apply(forged(2, opKind.hide, 1, 0, '')))).toBe('NotCanonical')
    expect(codeOf(() => new Doc({ replica: 2 }).apply(forged(1, opKind.restore, 2, 2, 'bc')))).toBe('NotCanonical')
  })

  test('changes nothing where it names what it can not take back, and is refused without content or beyond the beginning', () => {
    const shown = (kind: OpKind, back: number, count: number, content: string): string => {
      const doc = new Doc({ replica: 2 })
      doc.apply(forged(2, kind, back, count, content))
      const copy = Doc.decode(doc.encode(), { replica: 3 })
      expect(copy.encode()).toEqual(doc.encode())
      expect(copy.value()).toEqual(doc.value())
      return doc.text('t').toString()
    }
    expect(shown(opKind.restore, 2, 2, 'bc')).toBe('abcd')
    expect(shown(opKind.hide, 6, 1, '')).toBe('d')
    expect(shown(opKind.restore, 6, 1, 'x')).toBe('ad')
    expect(shown(opKind.hide, 2, 2, '')).toBe('ad')
    expect(shown(opKind.restore, 1, 3, 'cxx')).toBe('acd')
    for (const [kind, back, count, content] of [
      [opKind.restore, 2, 2, 'b'],
      [opKind.hide, 2, 2, 'bc'],
      [opKind.hide, 7, 1, ''],
      [opKind.hide, 0, 1, ''],
    ] as const) {
      const doc = new Doc({ replica: 2 })
      expect(codeOf(() => doc.apply(forged(2, kind, back, count, content)))).toBe('NotCanonical')
      expect(doc.events).toBe(0)
    }
    expect(codeOf(() => new Doc({ replica: 2 }).apply(forged(2, opKind.hide, 1, 2 ** 28, '')))).toBe('LimitExceeded')
  })
})
