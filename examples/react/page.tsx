/// <reference lib="dom" />
/** A React page that shows a mirror (tasks), a document (chat) and presence (who is here), all live. */
import { connect } from 'nitrostate'
import { StrictMode, useState, useSyncExternalStore } from 'react'
import type { ReactNode } from 'react'
import { createRoot } from 'react-dom/client'
import { z } from 'zod'

const Task = z.object({ title: z.string(), done: z.boolean().default(false) })

// These are opened once, outside of components, so that rendering opens and closes nothing.
const { store } = await connect({ endpoints: [location.origin] })
const tasks = store.collection('tasks/', { schema: Task })
const mirror = await tasks.mirror()
const chat = await store.doc('chat', { history: 'recent' })
chat.presence.set(true)

const showError = (error: unknown): void => alert(String(error))

function Tasks(): ReactNode {
  const { values, invalid, stale } = useSyncExternalStore(mirror.subscribe, mirror.snapshot)
  const sorted = [...values].sort(([, a], [, b]) => a.title.localeCompare(b.title))
  const add = (title: string): void => void tasks.put(crypto.randomUUID(), { title }).catch(showError)
  const mark = (id: string, done: boolean): void =>
    void tasks.update(id, (task) => task && { ...task, done }).catch(showError)
  return (
    <section id="tasks">
      <h2>Tasks</h2>
      <p role="status">{stale ? 'These tasks may be out of date.' : 'Up to date.'}</p>
      <ul>
        {sorted.map(([id, { title, done }]) => (
          <li key={id}>
            <label>
              <input type="checkbox" checked={done} disabled={stale} onChange={() => mark(id, !done)} /> {title}
            </label>
          </li>
        ))}
      </ul>
      {[...invalid].map(([id, error]) => (
        <p key={id} role="alert">
          {error.message}
        </p>
      ))}
      <AddForm label="New task" disabled={stale} onAdd={add} />
    </section>
  )
}

function Chat(): ReactNode {
  const { messages } = useSyncExternalStore(chat.subscribe, chat.snapshot)
  const others = useSyncExternalStore(chat.presence.subscribe, chat.presence.snapshot)
  // A document has no schema, and anybody may have written to it.
  const texts = Array.isArray(messages) ? messages.filter((one) => typeof one === 'string') : []
  const add = (text: string): void => void chat.change((doc) => doc.list('messages').push(text))
  return (
    <section id="chat">
      <h2>Chat</h2>
      <p role="status">Others here: {others.size}</p>
      <ul>
        {texts.map((text, at) => (
          <li key={at}>{text}</li>
        ))}
      </ul>
      <AddForm label="New message" onAdd={add} />
    </section>
  )
}

function AddForm(props: { label: string; disabled?: boolean; onAdd: (text: string) => void }): ReactNode {
  const { label, disabled, onAdd } = props
  const [text, setText] = useState('')
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault()
        onAdd(text)
        setText('')
      }}
    >
      <input
        aria-label={label}
        placeholder={label}
        required
        value={text}
        onChange={(event) => setText(event.target.value)}
      />
      <button disabled={disabled}>Add</button>
    </form>
  )
}

createRoot(document.querySelector('#root') as Element).render(
  <StrictMode>
    <h1>Team board</h1>
    <Tasks />
    <Chat />
  </StrictMode>,
)
