/** Test fixture: random histories of several Yjs writers, with every kind of content. */
import * as fc from 'fast-check'
import * as Y from 'yjs'

const within = (type, n: number) => n % (type.length + 1)
const edits: ((doc: Y.Doc, n: number) => unknown)[] = [
  (doc, n) => doc.getText('text').insert(within(doc.getText('text'), n), 'word '.repeat(n)),
  (doc, n) => doc.getText('emoji').insert(0, '😀'.repeat(n)),
  (doc, n) => doc.getText('text').delete(0, within(doc.getText('text'), n)),
  (doc, n) => doc.getText('text').format(0, within(doc.getText('text'), n), { bold: n }),
  (doc, n) => doc.getText('text').insertEmbed(0, { image: n }),
  (doc, n) => doc.getArray('array').insert(within(doc.getArray('array'), n), Array(n).fill('element')),
  (doc, n) =>
    doc.getMap('map').set(`${n % 3}`, { all: [-n, 0.5, 0.1, 5n, true, false, null, undefined, new Uint8Array(2)] }),
  (doc, n) => doc.getMap('map').set(`${n % 3}`, new Y.Map([['image', new Uint8Array(n)]])),
  (doc, n) => doc.getMap('docs').set(`${n % 3}`, new Y.Doc({ guid: `${n}` })),
  (doc) => doc.getXmlFragment('xml').insert(0, [new Y.XmlElement('p'), new Y.XmlText('x')]),
]

/** The document with all edits, and the state of one writer who has missed some. */
export const histories = fc
  .array(fc.tuple(fc.nat(3), fc.nat(3), fc.nat(edits.length - 1), fc.nat(600)), { minLength: 10, maxLength: 30 })
  .map((steps) => {
    const docs = [1, 2, 3, 4].map((id) => Object.assign(new Y.Doc(), { clientID: id * 1e9 }))
    for (const [writer, other, edit, n] of steps) {
      Y.applyUpdate(docs[writer], Y.encodeStateAsUpdate(docs[other]))
      edits[edit](docs[writer], n)
    }
    const all = new Y.Doc()
    for (const doc of docs) Y.applyUpdate(all, Y.encodeStateAsUpdate(doc))
    return { whole: Y.encodeStateAsUpdate(all), earlier: Y.encodeStateAsUpdate(docs[0]) }
  })
