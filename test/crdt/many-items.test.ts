/** Documents with more items in one place than a function can take as arguments. */
import { expect, test } from 'vitest'
import { patchesBetween } from '../../crdt/doc/patches-between.ts'
import { maxForgotten } from '../../crdt/text/erasure.ts'
import { CausalGraph } from '../../crdt/graph/graph.ts'
import { Doc } from '../../crdt/index.ts'
import { TextSequence } from '../../crdt/text/text.ts'

const count = 140_000

test('a text forgets deleted content after many deletions were undone', () => {
  const graph = new CausalGraph()
  const text = new TextSequence(graph)
  text.insert(0, 'ab'.repeat(count / 2), graph.append(1, count))
  for (let at = 0; at < count; at += 2) {
    const deletion = graph.append(1, 1)
    text.delete(at, 1, deletion)
    for (const reversal of text.reversals(deletion, deletion + 1))
      text.reverse(reversal, graph.append(1, 1), undefined, [])
  }
  text.forget(graph.frontier, maxForgotten)
  expect(text.toString()).toBe('ab'.repeat(count / 2))
})

test('a pasted text is undone after somebody else has inserted between all its letters', () => {
  const [ann, ben] = [new Doc({ replica: 1 }), new Doc({ replica: 2 })]
  const stack = ann.undoStack()
  ann.text('t').insert(0, 'a'.repeat(count))
  ben.apply(ann.commit())
  for (let at = 0; at < count; at++) ben.text('t').insert(2 * at, 'b')
  ann.apply(ben.commit())
  stack.undo()
  expect(ann.text('t').toString()).toBe('b'.repeat(count))
})

test('trees are compared although a node has many children', () => {
  const doc = new Doc({ replica: 1 })
  const tree = doc.tree('t')
  const parent = tree.create()
  for (let i = 0; i < count; i++) tree.create(parent)
  doc.commit()
  expect(patchesBetween(new Doc({ replica: 2 }), doc).length).toBe(count + 1)
})
