/** The dashboard's search dialog, which finds services, data and users by name. The `/` key opens it. */
import type { VNode } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { latin1 } from '../../../../base/index.ts'
import { roleHref } from '../access/permissions.tsx'
import { userHref } from '../access/users.tsx'
import { documentHref, readDocuments } from '../data/documents.tsx'
import { allowedSpans, keyOf, keyText, nameText, rangeOf } from '../data/keys.ts'
import { Dialog } from '../components/dialog.tsx'
import { Field } from '../components/layout.tsx'
import { pause, useLive } from '../components/live.ts'
import { Failure } from '../components/notice.tsx'
import { go, hrefOf, pages } from '../components/route.ts'
import { readQueueNames } from '../queues/listing.ts'
import { queueHref } from '../queues/location.ts'
import { readTableNames } from '../records/model.ts'
import { tableHref } from '../records/table.tsx'
import { useFleet } from '../services/fleet.tsx'
import { saveShortcut, savedShortcut } from '../session/login.ts'
import { useSession } from '../session/session.ts'
import type { Session } from '../session/session.ts'
import { committed } from '../session/current-user.ts'
import { readNames, withDeadLetters } from '../streams/listing.ts'
import { streamHref } from '../streams/location.ts'

interface SearchResult {
  readonly kind: 'page' | 'service' | 'key' | 'document' | 'stream' | 'queue' | 'table' | 'user' | 'role'
  readonly name: string
  readonly href: string
}

const resultsPerKind = 6
/** At most this many of the user's readable key ranges are searched. */
const spansMax = 16

export function Search(): VNode {
  const [isOpen, setOpen] = useState(false)
  useEffect(() => {
    const pressed = (event: KeyboardEvent): void => {
      if (event.key !== '/' || event.ctrlKey || event.metaKey || event.altKey || !savedShortcut()) return
      if ((event.target as Element).closest('input, textarea, select, dialog, [contenteditable]') !== null) return
      event.preventDefault()
      setOpen(true)
    }
    addEventListener('keydown', pressed)
    return () => removeEventListener('keydown', pressed)
  }, [])
  return (
    <>
      <button type="button" class="search" aria-keyshortcuts="/" onClick={() => setOpen(true)}>
        <svg class="icon" viewBox="0 0 16 16" aria-hidden="true">
          <path d="M11.5 7a4.5 4.5 0 1 1-9 0 4.5 4.5 0 0 1 9 0zM10.5 10.5l3.5 3.5" />
        </svg>
        <span>Search</span>
        <kbd aria-hidden="true">/</kbd>
      </button>
      {isOpen && <SearchDialog onClose={() => setOpen(false)} />}
    </>
  )
}

/** Names that begin with the text come before those that contain it. */
function matching<Name extends string>(names: readonly Name[], typed: string): readonly Name[] {
  const placeIn = (name: string): number => name.toLowerCase().indexOf(typed.toLowerCase())
  const found = names.filter((name) => placeIn(name) >= 0)
  return found.sort((one, other) => Math.sign(placeIn(one)) - Math.sign(placeIn(other))).slice(0, resultsPerKind)
}

async function readKeys(session: Session, typed: string, signal: AbortSignal): Promise<readonly string[]> {
  const spans = allowedSpans(session, 'read', keyOf(typed)).slice(0, spansMax)
  const options = { keysOnly: true, limit: resultsPerKind, signal, ...committed }
  const read = await Promise.all(spans.map((span) => session.client.store.range({ ...rangeOf(span), ...options })))
  return read.flatMap(({ entries }) => entries.map(({ key }) => keyText(latin1(key)))).slice(0, resultsPerKind)
}

async function search(session: Session, typed: string, signal: AbortSignal): Promise<readonly SearchResult[]> {
  const { users, isRoot } = session
  const [keys, documents, streams, queues, tables, people, roles] = await Promise.all([
    readKeys(session, typed, signal),
    readDocuments(session, typed, resultsPerKind, signal),
    readNames(session, typed, signal),
    readQueueNames(session, typed, signal),
    readTableNames(session, { prefix: typed, from: '', rowsMax: resultsPerKind }, signal),
    isRoot ? users.userList(committed) : [],
    isRoot ? users.roleList(committed) : [],
  ])
  return [
    ...keys.map((key): SearchResult => ({ kind: 'key', name: key, href: hrefOf('data', [], { key }) })),
    ...documents.map(({ key }): SearchResult => ({
      kind: 'document',
      name: nameText(key),
      href: documentHref(key),
    })),
    ...[...withDeadLetters(streams).keys()]
      .slice(0, resultsPerKind)
      .map((stream): SearchResult => ({ kind: 'stream', name: nameText(stream), href: streamHref({ stream }) })),
    ...queues
      .slice(0, resultsPerKind)
      .map((queue): SearchResult => ({ kind: 'queue', name: nameText(queue), href: queueHref({ queue }) })),
    ...tables.names.map((table): SearchResult => ({ kind: 'table', name: table, href: tableHref({ table }) })),
    ...matching(people, typed).map((name): SearchResult => ({ kind: 'user', name, href: userHref(name) })),
    ...matching(roles, typed).map((name): SearchResult => ({ kind: 'role', name, href: roleHref(name) })),
  ]
}

function SearchDialog({ onClose }: { readonly onClose: () => void }): VNode {
  const session = useSession()
  const services = useFleet().services ?? []
  const [typed, setTyped] = useState('')
  const form = useRef<HTMLFormElement>(null)
  const asked = useLive<readonly SearchResult[]>(
    async ({ signal, show }) => {
      await pause(100, signal)
      const found = typed === '' || signal.aborted ? [] : await search(session, typed, signal)
      show(() => found)
    },
    [session, typed],
  )
  const names = services.map(({ name }) => name)
  const found: readonly SearchResult[] = [
    ...matching(pages, typed).map((name): SearchResult => ({ kind: 'page', name, href: hrefOf(name) })),
    ...matching(names, typed).map((name): SearchResult => ({
      kind: 'service',
      name,
      href: hrefOf('services', [name]),
    })),
    ...(asked.value ?? []),
  ]
  const submit = (event: Event): void => {
    event.preventDefault()
    if (found[0] === undefined) return
    go(found[0].href)
    onClose()
  }
  const move = (event: KeyboardEvent): void => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key]
    if (step === undefined) return
    event.preventDefault()
    const stops = [...(form.current?.querySelectorAll<HTMLElement>('.field input, a') ?? [])]
    stops.at((stops.indexOf(event.target as HTMLElement) + step) % stops.length)?.focus()
  }
  const isAsking = asked.value === undefined && asked.error === undefined
  return (
    <Dialog title="Search" onClose={onClose}>
      <form class="stack" ref={form} onSubmit={submit} onKeyDown={move}>
        <Field
          label="A service, a user, or the beginning of a key, document, stream, queue or table"
          value={typed}
          onInput={setTyped}
        />
        <ul class="found">
          {found.map(({ kind, name, href }) => (
            <li key={href}>
              <a href={href} onClick={onClose}>
                {name} <span class="hint">{kind}</span>
              </a>
            </li>
          ))}
        </ul>
        <Failure error={asked.error} />
        <p class={found.length === 0 ? 'empty' : 'unseen'} role="status">
          {isAsking ? 'Searching…' : found.length === 0 ? 'Nothing is found.' : `${found.length} found`}
        </p>
        {/* Speech input can trigger a single-key shortcut by accident, so it is optional (WCAG 2.2, 2.1.4). */}
        <label class="row hint">
          <input
            type="checkbox"
            defaultChecked={savedShortcut()}
            onChange={(event) => saveShortcut(event.currentTarget.checked)}
          />
          The key / opens the search
        </label>
      </form>
    </Dialog>
  )
}
