/** Rebasing the changes of one value one at a time, as after a long time offline. The laws rebase them all at once. */
import { describe, expect, test } from 'vitest'
import { Doc, Redoer } from '../../crdt/index.ts'
import type { DocText, Dot } from '../../crdt/index.ts'

type Step = (doc: Doc) => unknown

const cases: Readonly<Record<string, readonly Step[]>> = {
  'a register that is set twice': [(doc) => doc.register('x').set(1), (doc) => doc.register('x').set(2)],
  'a register that is emptied': [(doc) => doc.register('x').set(1), (doc) => doc.register('x').clear()],
  'a multi-value register': [(doc) => doc.multiValue('x').set(1), (doc) => doc.multiValue('x').set(2)],
  'a key that is set twice': [(doc) => doc.map('x').set('a', 1), (doc) => doc.map('x').set('a', 2)],
  'a key that is deleted': [(doc) => doc.map('x').set('a', 1), (doc) => doc.map('x').delete('a')],
  'an element of a set': [(doc) => doc.addWinsSet('x').add(1), (doc) => doc.addWinsSet('x').remove(1)],
  'a flag': [(doc) => doc.enableWinsFlag('x').enable(), (doc) => doc.enableWinsFlag('x').disable()],
  'a flag that is off when in doubt': [
    (doc) => doc.disableWinsFlag('x').enable(),
    (doc) => doc.disableWinsFlag('x').disable(),
    (doc) => doc.disableWinsFlag('x').enable(),
  ],
  'a tree': [(doc) => doc.tree('x').create(), (doc) => doc.tree('x').delete(doc.tree('x').children()[0] as string)],
}

function begun(): Doc {
  const doc = new Doc({ replica: 1 })
  doc.counter('before').add(1)
  return doc
}

describe.each(Object.entries(cases))('%s', (_name, steps) => {
  test('ends as the writer has left it', () => {
    const common = begun()
    const [own, into] = [common.fork(2), common.fork(3)]
    const redoer = new Redoer(own, into)
    const ends = steps.map((step) => {
      step(own)
      own.commit()
      return own.version().get(2) ?? 0
    })
    for (const [i, end] of ends.entries()) {
      redoer.redo(ends[i - 1] ?? 0, end)
      into.commit()
    }
    expect(into.value()).toEqual(own.value())
  })

  test('ends as the last of several writers has left it, each of whom has built on the one before', () => {
    const common = begun()
    const into = common.fork(9)
    let last = common
    const writers = steps.map((step, i) => {
      last = last.fork(2 + i)
      step(last)
      last.commit()
      return last.replica
    })
    let redoer: Redoer | undefined
    for (const writer of writers) {
      redoer = new Redoer(writer === last.replica ? last : last.fork(writer), into, undefined, redoer)
      redoer.redo(0, last.version().get(writer) ?? 0)
      into.commit()
    }
    expect(into.value()).toEqual(last.value())
  })
})

describe('what two writers made while a document forgot its history', () => {
  /** Two writers change a list concurrently. The document then advances and compacts its whole history. */
  function apart(others: (doc: Doc) => void, own: (doc: Doc) => void): Doc {
    const log = new Doc({ replica: 1 })
    log.movableList('x').insert(0, ['a', 'b', 'c'])
    log.commit()
    const writers = [log.fork(2), log.fork(3)]
    for (const writer of writers) writer.transact(own)
    log.transact(others)
    log.settle(log.version())
    const copies = writers.map((writer, at) => {
      const into = Doc.decode(log.encode(), { replica: 10 + at })
      new Redoer(writer, into).redo(0, writer.version().get(writer.replica) ?? 0)
      return into.commit()
    })
    for (const update of copies) if (update !== undefined) log.apply(update)
    return log
  }

  test('does not bring back twice what others have taken out', () => {
    const log = apart(
      (doc) => doc.movableList('x').delete(0),
      (doc) => doc.movableList('x').move(0, 2),
    )
    expect(log.value()).toEqual({ x: ['b', 'c'] })
  })

  test('is all there, if they put it in', () => {
    const log = apart(
      (doc) => doc.movableList('x').delete(0),
      (doc) => doc.movableList('x').push(`by ${doc.replica}`),
    )
    expect(log.value()).toEqual({ x: ['b', 'c', 'by 2', 'by 3'] })
  })

  test('comes back once, if they had taken it out and undid that', () => {
    const log = new Doc({ replica: 1 })
    log.movableList('x').insert(0, ['a', 'b', 'c'])
    log.text('t').insert(0, 'abc')
    log.commit()
    const writers = [log.fork(2), log.fork(3)]
    const ends = writers.map((writer) => {
      const undo = writer.undoStack()
      writer.transact((doc) => {
        doc.movableList('x').delete(1)
        doc.text('t').delete(1, 1)
      })
      const taken = writer.version().get(writer.replica) ?? 0
      undo.undo()
      writer.commit()
      return taken
    })
    log.settle(log.version())
    const copies = writers.map((writer, at) => {
      const into = Doc.decode(log.encode(), { replica: 10 + at })
      const redoer = new Redoer(writer, into)
      redoer.redo(0, ends[at] as number)
      into.commit()
      redoer.redo(ends[at] as number, writer.version().get(writer.replica) ?? 0)
      into.commit()
      return into
    })
    for (const copy of copies) log.merge(copy)
    expect(log.value()).toEqual({ t: 'abc', x: ['a', 'b', 'c'] })
  })
})

describe('a mark on a text', () => {
  const marks = (doc: Doc) =>
    doc
      .text('x')
      .richText()
      .map((span) => [span.text, ...span.marks.keys(), ...span.many.keys()])

  /** Each step is one change. Returns the writer's text and the rebased one. */
  function rebased(steps: readonly ((text: DocText) => unknown)[]) {
    const common = new Doc({ replica: 1 })
    common.text('x').insert(0, 'abc')
    const [own, into] = [common.fork(2), common.fork(3)]
    const ends = steps.map((step) => {
      step(own.text('x'))
      own.commit()
      return own.version().get(2) ?? 0
    })
    const redoer = new Redoer(own, into)
    for (const [i, end] of ends.entries()) {
      redoer.redo(ends[i - 1] ?? 0, end)
      into.commit()
    }
    return [marks(own), marks(into)]
  }

  test('covers what is typed in its place, although the same change has deleted its text', () => {
    const [own, into] = rebased([
      (text) => [text.mark(2, 3, 'bold', true, { expand: 'both' }), text.delete(2, 1)],
      (text) => text.insert(2, 'X'),
    ])
    expect(own).toEqual([['ab'], ['X', 'bold']])
    expect(into).toEqual(own)
  })

  test('ends where it did, if its last character was typed and deleted in the same change', () => {
    const [own, into] = rebased([
      (text) => [text.insert(2, 'Y'), text.mark(1, 3, 'link', true, { expand: 'none' }), text.delete(2, 1)],
      (text) => text.insert(2, 'X'),
    ])
    expect(own).toEqual([['a'], ['bX', 'link'], ['c']])
    expect(into).toEqual(own)
  })

  test('stays removed, if it was removed while it had no text', () => {
    let name: Dot
    const [own, into] = rebased([
      (text) => (name = text.mark(2, 3, 'comment', 'why?', { expand: 'both', many: true })),
      (text) => text.delete(2, 1),
      (text) => text.removeMark(name),
      (text) => text.insert(2, 'X'),
    ])
    expect(own).toEqual([['abX']])
    expect(into).toEqual(own)
  })
})

test('a mark is rebased although its ends have changed places in the target', () => {
  const common = new Doc({ replica: 1 })
  common.text('t').insert(0, '-')
  // The target lacks the only neighbour of both letters, so each goes to the end.
  const [ada, bob, into] = [common.fork(2), common.fork(3), new Doc({ replica: 4 })]
  ada.text('t').insert(1, 'a')
  bob.text('t').insert(1, 'b')
  const ofAda = new Redoer(ada, into)
  const ofBob = new Redoer(bob, into, Infinity, ofAda)
  ofBob.redo(0, 1)
  ofAda.redo(0, 1)
  bob.merge(ada)
  bob.text('t').mark(1, 3, 'bold', true, { expand: 'none' })
  expect([bob.text('t').toString(), into.text('t').toString()]).toEqual(['-ab', 'ba'])
  ofBob.redo(1, 2)
  expect(into.text('t').spans()).toMatchObject([{ start: 0, end: 2, marks: new Map([['bold', true]]) }])
})
