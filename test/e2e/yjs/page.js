/**
 * The page of the `yjs` scenario: CodeMirror and Quill, set up as their Yjs bindings document. Only an address and a
 * token are specific to NitroState.
 */
import { EditorView } from '@codemirror/view'
import Quill from 'quill'
import QuillCursors from 'quill-cursors'
import { yCollab } from 'y-codemirror.next'
import { QuillBinding } from 'y-quill'
import { WebsocketProvider } from 'y-websocket'
import { Doc } from 'yjs'

const { gateway, name, token } = Object.fromEntries(new URLSearchParams(location.search))
const doc = new Doc()
const provider = new WebsocketProvider(`ws://${gateway}`, 'notes/7', doc, { protocols: ['Bearer', token] })
provider.awareness.setLocalStateField('user', { name, color: '#30bced' })

const code = new EditorView({
  parent: document.querySelector('#code'),
  extensions: yCollab(doc.getText('code'), provider.awareness),
})
Quill.register('modules/cursors', QuillCursors)
const quill = new Quill('#rich', { modules: { cursors: true } })
const binding = new QuillBinding(doc.getText('rich'), quill, provider.awareness)

Object.assign(globalThis, { editors: { provider, code, quill, binding } })
