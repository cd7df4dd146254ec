/** The content of a Yjs document as plain values. */
import { expect, test } from 'vitest'
import * as Y from 'yjs'
import { valuesOf } from '../../../src/platform/gateway/yjs/values.ts'

function shown(edit: (doc: Y.Doc) => void) {
  const doc = new Y.Doc()
  doc.transact(() => edit(doc))
  const updates = [{ revision: 1, bytes: Y.encodeStateAsUpdate(doc) }]
  return valuesOf({ createRevision: 1, revision: 1, base: undefined, updates })
}

test('the type of each root is inferred, and what was deleted is not shown', () => {
  const values = shown((doc) => {
    doc.getText('text').insert(0, 'plain and bold')
    doc.getText('text').format(10, 4, { bold: true })
    doc.getText('text').delete(5, 4)
    doc.getText('emptied').insert(0, 'gone')
    doc.getText('emptied').delete(0, 4)
    doc.getArray('list').push([1.5, 'two', Uint8Array.of(3), new Y.Text('four'), { five: undefined }])
    doc.getMap('map').set('page', new Y.Doc({ guid: 'page-1' }))
    doc.getMap('map').set('inner', new Y.Map([['list', Y.Array.from([true])]]))
    doc.getMap('map').set('removed', 1)
    doc.getMap('map').delete('removed')
    const paragraph = new Y.XmlElement('paragraph')
    paragraph.insert(0, [new Y.XmlText('words')])
    doc.getXmlFragment('xml').push([paragraph])
  })

  expect(values).toEqual({
    list: [1.5, 'two', Uint8Array.of(3), 'four', { five: null }],
    map: { inner: { list: [true] }, page: { subdocument: 'page-1' } },
    text: 'plain bold',
    xml: '<paragraph>words</paragraph>',
  })
})

test('a key named __proto__ is an ordinary key', () => {
  const values = shown((doc) => doc.getMap('__proto__').set('__proto__', 1))
  expect(JSON.stringify(values)).toBe('{"__proto__":{"__proto__":1}}')
})

test('types that are nested too deeply are cut off with a note', () => {
  const values = shown((doc) => {
    for (let [map, depth] = [doc.getMap('a'), 0]; depth < 200; depth++) map = map.set('a', new Y.Map())
  })
  expect(JSON.stringify(values)).toContain('{"a":"(nested too deeply to show)"}')
})

test('text and attributes within XML are escaped', () => {
  const values = shown((doc) => {
    const [paragraph, text] = [new Y.XmlElement('paragraph'), new Y.XmlText()]
    doc.getXmlFragment('xml').push([paragraph])
    paragraph.setAttribute('title', '"a" <b>')
    paragraph.push([text])
    text.insert(0, 'bold <b> & ', { bold: {}, link: { href: '?a&b' } })
  })
  expect(values['xml']).toBe(
    '<paragraph title="&quot;a&quot; &lt;b&gt;"><bold><link href="?a&amp;b">bold &lt;b&gt; &amp; </link></bold></paragraph>',
  )
})
