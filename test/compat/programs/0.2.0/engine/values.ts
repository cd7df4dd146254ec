/** A document that uses every type of value, and how to print one. */
import type { DocumentChanges, DocumentValues } from 'nitrostate'

export function fill(doc: DocumentChanges): void {
  doc.text('body').insert(0, 'Meet at noon in the café 🌳.')
  doc.text('body').mark(8, 12, 'bold', true)
  doc.list('list').push('a', 'b', { deep: [1, null, true] })
  doc.movableList('tasks').push('one', 'two', 'three')
  doc.map('map').set('key', 'value')
  doc.map('map').text('inner').insert(0, 'nested')
  doc.register('register').set([1, 2, 3])
  doc.multiValue('choice').set('first')
  doc.counter('edits').add(1)
  doc.enableWinsFlag('on').enable()
  doc.disableWinsFlag('off').enable()
  doc.addWinsSet('tags').add('x')
  doc.removeWinsSet('members').add('y')
  const root = doc.tree('tree').create('', 0, 'root')
  doc.tree('tree').create(root, 0, 'leaf')
}

/** Deletes and moves some of what {@link fill} made, so it applies only where that history is known. */
export function revise(doc: DocumentChanges): void {
  doc.text('body').delete(0, 4)
  doc.text('body').insert(0, 'Come')
  doc.list('list').delete(1)
  doc.movableList('tasks').move(0, 2)
  doc.disableWinsFlag('off').disable()
  doc.counter('edits').add(1)
}

/** Adds words to the text. The counter shows a change that was applied twice. */
export function append(words: string): (doc: DocumentChanges) => void {
  return (doc) => {
    doc.text('body').insert(doc.text('body').length, words)
    doc.counter('edits').add(1)
  }
}

/** The text and the number of changes. */
export function summary(doc: DocumentValues): unknown {
  return [doc.text('body').toString(), doc.counter('edits').value]
}

/** All values that {@link fill} made, without the identifiers of the tree's nodes, which are random. */
export function contents(doc: DocumentValues): unknown {
  const tree = doc.tree('tree')
  const branch = (parent: string): unknown => tree.children(parent).map((node) => [tree.get(node), branch(node)])
  const runs = doc.text('body').richText()
  return [
    runs.map(({ text, marks }) => [text, ...marks]),
    JSON.parse(JSON.stringify(doc.value(), (key, value: unknown) => (key === 'tree' ? undefined : value))),
    branch(''),
  ]
}
