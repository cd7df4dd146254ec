/** Rebasing the changes of one value one at a time, as after a long time offline. */
import { describe, expect, test } from 'vitest'
import { Doc } from '../../crdt/index.ts'
import type { DocText, Dot, UndoStack } from '../../crdt/index.ts'
import { Rebaser } from '../../crdt/internal.ts'
import type { EventRange } from '../../crdt/internal.ts'
import { diceOf } from './laws/history.ts'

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

/** Makes one change of each step. */
function edit(doc: Doc, steps: readonly Step[]): EventRange[] {
  const count = (): number => doc.version().get(doc.replica) ?? 0
  return steps.map((step) => {
    const from = count()
    step(doc)
    doc.commit()
    return { replica: doc.replica, from, upTo: count() }
  })
}

/** Returns a copy of `target` with the changes. Its clock is ahead of theirs. */
function rebase(source: Doc, changes: readonly EventRange[], target: Doc): Doc {
  const nowMs = 1_000_000
  const into = Doc.decode(target.encode(), { replica: 100 + source.replica, wallMs: () => nowMs })
  const dice = diceOf(source.replica)
  const rebaser = new Rebaser(source, into, { random: () => dice(0x7fff_ffff), nowMs })
  for (const change of changes) expect(rebaser.repeat(change, false)).toBeDefined()
  rebaser.finish()
  return into
}

describe.each(Object.entries(cases))('%s', (_name, steps) => {
  test('ends as the writer has left it', () => {
    const common = begun()
    const own = common.fork(2)
    expect(rebase(own, edit(own, steps), common).value()).toEqual(own.value())
  })

  test('ends as the last of several writers has left it, each of whom has built on the one before', () => {
    const common = begun()
    let last = common
    const changes = steps.flatMap((step, i) => {
      last = last.fork(2 + i)
      return edit(last, [step])
    })
    expect(rebase(last, changes, common).value()).toEqual(last.value())
  })
})

describe('what two writers made while a document forgot its history', () => {
  /** Two writers change a list concurrently. The document then advances and compacts its whole history. */
  function apart(others: (doc: Doc) => void, own: (doc: Doc) => void): Doc {
    const log = new Doc({ replica: 1 })
    log.movableList('x').insert(0, ['a', 'b', 'c'])
    log.commit()
    const writers = [log.fork(2), log.fork(3)]
    const changes = writers.map((writer) => edit(writer, [own]))
    log.transact(others)
    log.settle(log.version())
    for (const copy of writers.map((writer, at) => rebase(writer, changes[at], log))) log.merge(copy)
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
    const changes = writers.map((writer) => {
      const undo = writer.undoStack()
      return edit(writer, [(doc) => [doc.movableList('x').delete(1), doc.text('t').delete(1, 1)], () => undo.undo()])
    })
    log.settle(log.version())
    for (const copy of writers.map((writer, at) => rebase(writer, changes[at], log))) log.merge(copy)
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
    const own = common.fork(2)
    const changes = edit(
      own,
      steps.map((step) => (doc) => step(doc.text('x'))),
    )
    return [marks(own), marks(rebase(own, changes, common))]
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

describe('a node of a tree', () => {
  function rebased(steps: readonly Step[]) {
    const own = new Doc({ replica: 1 })
    return rebase(own, edit(own, steps), new Doc({ replica: 2 }))
      .tree('x')
      .nodes()
  }

  test('stays where it was moved, although its rebased creation has a later time', () => {
    const nodes: string[] = []
    const steps: Step[] = [
      (doc) => nodes.push(doc.tree('x').create(), doc.tree('x').create()),
      (doc) => doc.tree('x').move(nodes[1], nodes[0]),
    ]
    expect(rebased(steps)).toMatchObject([{ children: [{ children: [] }] }])
  })

  test('comes back with its children, if one change created and deleted it', () => {
    let undo: UndoStack
    const createAndDelete: Step = (doc) => {
      const parent = doc.tree('x').create()
      doc.tree('x').create(parent)
      doc.commit()
      undo = doc.undoStack()
      doc.tree('x').delete(parent)
    }
    expect(rebased([createAndDelete, () => undo.undo()])).toMatchObject([{ children: [{ children: [] }] }])
  })
})
