/// <reference lib="dom" />
/**
 * The web page of the notes example. One document holds all notes, each as a text. `storage` saves it in the browser,
 * so it can be opened and edited offline.
 */
import { connect, type DocumentChange } from 'nitrostate'
import type { Anchor } from 'nitrostate/crdt'

type Edit = Extract<DocumentChange['patches'][number], { readonly type: 'sequence' }>['edits'][number]

const find = <T extends Element>(selector: string): T => document.querySelector<T>(selector) as T
const area = find<HTMLTextAreaElement>('textarea')
const state = find('#state')
const me = find<HTMLInputElement>('#me')

const client = await connect({ endpoints: [location.origin], storage: 'notes' })
const notes = await client.store.doc('notes')
void navigator.serviceWorker?.register('/worker.js')

// --- the text ---

let name = ''
let shown = ''
/** Remote edits that are not shown yet, because the text area must not change during IME composition. */
let pendingEdits: Edit[] = []
let isComposing = false
let isTyping = false
let history = notes.undoStack()

/** Maps a position through a remote edit. */
function mapPosition(at: number, { position, removed, inserted }: Edit): number {
  if (at <= position) return at
  return Math.max(position, at - removed) + (inserted as string).length
}

function show(): void {
  const [start = 0, end = 0] = [area.selectionStart, area.selectionEnd].map((at) =>
    pendingEdits.reduce(mapPosition, at),
  )
  const { scrollTop } = area
  pendingEdits = []
  shown = area.value = notes.text(name).toString()
  area.setSelectionRange(start, end)
  area.scrollTop = scrollTop
}

/** Finds what was typed, and makes the same change in the document. */
function commitInput(): void {
  const typed = area.value
  let start = 0
  while (start < shown.length && shown[start] === typed[start]) start++
  let rest = 0
  while (rest < Math.min(shown.length, typed.length) - start && shown.at(-1 - rest) === typed.at(-1 - rest)) rest++
  // Do not split a surrogate pair, such as an emoji.
  if (/[\ud800-\udbff]/.test(shown[start - 1] ?? '')) start--
  if (/[\udc00-\udfff]/.test(shown[shown.length - rest] ?? '')) rest--
  const [from = 0, to = 0] = [start, shown.length - rest].map((at) => pendingEdits.reduce(mapPosition, at))
  isTyping = true
  notes.change((doc) => {
    doc.text(name).delete(from, to - from)
    doc.text(name).insert(from, typed.slice(start, typed.length - rest))
  })
  isTyping = false
  shown = typed
  if (pendingEdits.length > 0) show()
}

area.addEventListener('compositionstart', () => (isComposing = true))
area.addEventListener('compositionend', () => {
  isComposing = false
  commitInput()
})
area.addEventListener('input', () => isComposing || commitInput())
area.addEventListener('keydown', (event) => {
  if (!(event.ctrlKey || event.metaKey) || event.key.toLowerCase() !== 'z') return
  event.preventDefault()
  if (event.shiftKey) history.redo()
  else history.undo()
})
notes.on('change', ({ patches }) => {
  list()
  if (isTyping) return
  pendingEdits.push(
    ...patches.flatMap((one) => (one.type === 'sequence' && one.path[0]?.name === name ? one.edits : [])),
  )
  if (!isComposing) show()
})
notes.on('refused', ({ error }) => alert(`A change was refused: ${error.message}`))
notes.on('deleted', () => location.reload())

// --- the list of notes ---

/** Renders the list of notes. Their names are untrusted input, so they are rendered as text, never as HTML. */
function list(): void {
  const names = [...new Set([...Object.keys(notes.value() as object), name])].sort()
  const links = names.map((one) => {
    const link = Object.assign(document.createElement('a'), { textContent: one, href: `#${encodeURIComponent(one)}` })
    if (one === name) link.ariaCurrent = 'page'
    return link
  })
  find('nav').replaceChildren(...links)
}

function open(): void {
  name = decodeURIComponent(location.hash.slice(1)) || 'Welcome'
  history.close()
  history = notes.undoStack()
  list()
  show()
}
addEventListener('hashchange', open)
find('#new').addEventListener('submit', (event) => {
  event.preventDefault()
  const input = find<HTMLInputElement>('#new input')
  location.hash = encodeURIComponent(input.value)
  input.value = ''
  area.focus()
})
open()
area.readOnly = false

// --- who is here ---

const id = (sessionStorage['id'] ??= crypto.randomUUID()) as string
me.value = localStorage.getItem('me') ?? `guest ${id.slice(0, 3)}`
me.addEventListener('change', () => localStorage.setItem('me', me.value))

function showStatus(text: string): void {
  // Screen readers read out whatever is set here.
  if (state.textContent !== text) state.textContent = text
}

/**
 * Publishes this user's name and cursor as presence. An anchor stays at its character when text is inserted before it.
 */
function publishPresence(): void {
  // Positions in the text area are valid in the document only once it has all typed text.
  if (isComposing || area.value !== shown) return
  notes.presence.set({ who: me.value, note: name, cursor: notes.text(name).anchorAt(area.selectionEnd, 'after') })
}

/**
 * Validates another user's presence value. It has no position if that user is in another note, or if the cursor's
 * character has not arrived yet.
 */
function parsePresence(value: unknown): { who: string; at?: number | undefined } {
  const { who, note, cursor } = Object(value) as { who: unknown; note: unknown; cursor: Anchor }
  const named = { who: typeof who === 'string' ? who.slice(0, 20) : 'somebody' }
  try {
    return note === name ? { ...named, at: notes.text(name).positionOf(cursor) } : named
  } catch {
    return named
  }
}

/**
 * Draws the other users' cursors. A text area cannot show them, so each is placed in an invisible copy of the text on
 * top of it.
 */
function draw(): void {
  const others = [...notes.presence.others().values()].map(parsePresence)
  const names = [me.value, ...others.map(({ who }) => who)].join(', ')
  showStatus(client.endpoint === '' ? 'Offline. What you write is kept here, and sent later.' : `Online: ${names}`)
  const copies = others.flatMap(({ who, at }) => {
    if (at === undefined) return []
    const copy = document.createElement('div')
    copy.append(shown.slice(0, at), Object.assign(document.createElement('span'), { title: who }), shown.slice(at))
    Object.assign(copy.style, { width: `${area.clientWidth}px`, top: `${-area.scrollTop}px` })
    return [copy]
  })
  find('#cursors').replaceChildren(...copies)
}

for (const type of ['selectionchange', 'input', 'compositionend']) document.addEventListener(type, publishPresence)
addEventListener('hashchange', publishPresence)
for (const type of ['input', 'hashchange', 'resize']) addEventListener(type, draw)
area.addEventListener('scroll', draw)
notes.on('change', draw)
notes.presence.watch(draw)
// Poll, because there is no event for going online or offline.
setInterval(draw, 1_000)
publishPresence()
