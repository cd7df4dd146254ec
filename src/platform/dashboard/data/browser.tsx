/**
 * The dashboard's key browser: shows keys as folders, next to the selected key. The URL parameters are `prefix`, `from`
 * (the first key of the page) and `key`.
 */
import type { VNode } from 'preact'
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { NitroError, fromLatin1 } from '../../../../base/index.ts'
import { defaultLimits } from '../../../../execution/codec.ts'
import { Action } from '../components/action.tsx'
import { Field } from '../components/layout.tsx'
import { Badge, Loaded } from '../components/notice.tsx'
import { Pager } from '../components/pager.tsx'
import { go, hrefOf, useRoute } from '../components/route.ts'
import { Table, rowsPerPage } from '../components/table.tsx'
import type { Column } from '../components/table.tsx'
import { bytesText, counted } from '../components/format.ts'
import { useSession } from '../session/session.ts'
import { commandFor, commit, cliCommand } from './changes.ts'
import { Filter, Icon } from './controls.tsx'
import { deleteCounted } from './counted-keys.ts'
import { useWatched } from './refresh.ts'
import { KeyCard } from './key.tsx'
import {
  allowedSpans,
  folderOf,
  homeOf,
  keyOf,
  keyText,
  mayChange,
  overlap,
  keyArgument,
  productPrefix,
} from './keys.ts'
import { readListing, readPreviews } from './listing.ts'
import type { Listing, Preview, Row } from './listing.ts'
import { ShowInternal, useShowsInternal } from './show-internal.tsx'
import { DraftFields } from './value.tsx'
import { bytesIn, invalidHexError } from './values.ts'
import type { Draft } from './values.ts'

interface BrowserLocation {
  readonly prefix: string
  readonly from?: string | undefined
  readonly key?: string | undefined
}

function hrefAt({ prefix, from, key }: BrowserLocation): string {
  const typed = (one: string | undefined): string | undefined => (one === undefined ? undefined : keyText(one))
  return hrefOf('data', [], { prefix: keyText(prefix), from: typed(from), key: typed(key) })
}

export function KeyBrowser(): VNode {
  const session = useSession()
  const { query } = useRoute()
  const given = (name: string): string | undefined => (query.has(name) ? keyOf(query.get(name) ?? '') : undefined)
  const key = given('key') || undefined
  const where = {
    prefix: given('prefix') ?? (key === undefined ? homeOf(session) : folderOf(key)),
    from: given('from'),
    key,
  }
  return (
    <div class={key === undefined ? 'browser' : 'browser split'}>
      <Folder where={where} />
      {key !== undefined && <KeyCard key={key} name={key} back={hrefAt({ ...where, key: undefined })} />}
    </div>
  )
}

type FolderView = Listing & { readonly previews: ReadonlyMap<string, Preview> }

function Folder({ where }: { readonly where: BrowserLocation }): VNode {
  const session = useSession()
  const { store } = session.client
  const { prefix, from = '' } = where
  const internal = prefix === '' ? allowedSpans(session, 'read', productPrefix) : []
  const spans = [...(useShowsInternal() ? internal : []), ...allowedSpans(session, 'read', prefix)]
  const previews = useRef<FolderView['previews']>(new Map())
  const live = useWatched<FolderView>(
    store,
    spans,
    async ({ show, signal }) => {
      const listing = await readListing(store, { prefix, spans, from, rowsMax: rowsPerPage }, signal)
      const shown = { ...listing, previews: await readPreviews(store, listing.rows, previews.current, signal) }
      previews.current = shown.previews
      show(() => shown)
      return listing.revision
    },
    [prefix, from],
  )
  const folder = folderOf(prefix)
  const card = useRef<HTMLElement>(null)
  // After navigation the clicked link no longer exists, so keyboard focus would return to the top of the page.
  const hasMoved = useRef(false)
  useLayoutEffect(() => {
    if (hasMoved.current && document.activeElement === document.body) card.current?.focus()
    hasMoved.current = true
  }, [folder, from, where.key])
  const empty = spans.length === 0 ? 'None of your roles allows you to read keys here.' : 'There are no keys here.'
  return (
    <section class="card folder" aria-label="Keys" tabIndex={-1} ref={card}>
      <div class="row">
        <Path folder={folder} />
        <div class="row end">
          {live.value && <DeleteAll key={prefix} prefix={prefix} listing={live.value} />}
          <NewKey prefix={prefix} />
        </div>
      </div>
      <div class="row">
        <PrefixFilter prefix={prefix} />
        {internal.length > 0 && <ShowInternal what="keys" />}
      </div>
      <Loaded live={live}>
        {(shown) => (
          <>
            <Table
              label="Keys"
              columns={columnsOf(where, shown)}
              rows={shown.rows}
              keyOf={(row) => row.key}
              empty={empty}
            />
            <Pager
              links={{
                'First page': from !== '' && hrefAt({ ...where, from: undefined }),
                [`Next ${rowsPerPage}`]: shown.next !== undefined && hrefAt({ ...where, from: shown.next }),
              }}
            >
              {shown.count > 0 && `${counted(shown.count, 'key')} in all`}
            </Pager>
          </>
        )}
      </Loaded>
    </section>
  )
}

function columnsOf(where: BrowserLocation, { previews }: FolderView): readonly Column<Row>[] {
  const folder = folderOf(where.prefix)
  const name = ({ key, count }: Row): VNode => (
    <a
      class="name"
      href={hrefAt(count === undefined ? { ...where, key } : { prefix: key })}
      aria-current={count === undefined && key === where.key ? 'true' : undefined}
    >
      <Icon of={count === undefined ? 'key' : 'folder'} />
      <span>{keyText(key.slice(folder.length) || key)}</span>
      {folder === '' && key.startsWith(productPrefix) && <Badge>internal</Badge>}
    </a>
  )
  const value = ({ key, count }: Row): VNode => {
    const preview = previews.get(key)
    if (count !== undefined) return <span class="muted">{counted(count, 'key')}</span>
    if (preview?.text !== undefined) return <code class="preview">{preview.text}</code>
    return <span class="muted">{preview === undefined ? '…' : `${bytesText(preview.sizeBytes)}, no text`}</span>
  }
  return [
    { title: 'Name', cell: name },
    { title: 'Value', cell: value },
    { title: 'Revision', kind: 'number', cell: (row) => row.count === undefined && row.revision },
  ]
}

function Path({ folder }: { readonly folder: string }): VNode {
  const names = folder.match(/[^/]*\//g) ?? []
  return (
    <nav class="path" aria-label="Folders">
      {['', ...names].map((name, at) => (
        <a
          href={hrefAt({ prefix: names.slice(0, at).join('') })}
          aria-current={at === names.length ? 'true' : undefined}
        >
          {at === 0 ? 'All keys' : keyText(name)}
        </a>
      ))}
    </nav>
  )
}

/** Edits the part of the prefix after the current folder. Typing a slash opens the folder just typed. */
function PrefixFilter({ prefix }: { readonly prefix: string }): VNode {
  const [typed, setTyped] = useState('')
  const latest = useRef(prefix)
  // The input may be ahead of the URL, and an incomplete escape sequence is written differently there.
  useLayoutEffect(() => {
    if (prefix !== latest.current || typed === '') setTyped(keyText(prefix.slice(folderOf(prefix).length)))
    latest.current = prefix
  }, [prefix])
  const type = (text: string): void => {
    latest.current = folderOf(latest.current) + keyOf(text)
    setTyped(text.slice(text.lastIndexOf('/') + 1))
    go(hrefAt({ prefix: latest.current }), { replace: true })
  }
  return <Filter label="Names that begin with" value={typed} onInput={type} />
}

const emptyDraft: Draft = { form: 'text', text: '' }

function NewKey({ prefix }: { readonly prefix: string }): VNode {
  const session = useSession()
  const [typed, setTyped] = useState('')
  const [draft, setDraft] = useState(emptyDraft)
  const readable = allowedSpans(session, 'read', folderOf(prefix))
  const isOpen = allowedSpans(session, 'write', folderOf(prefix)).some((one) =>
    readable.some((other) => overlap(one, other).length > 0),
  )
  const key = keyOf(typed)
  const value = bytesIn(draft)
  const run = async (): Promise<void> => {
    if (value === undefined) throw invalidHexError()
    if (!mayChange(session, key)) throw new NitroError('PermissionDenied', `you may not read and write ${typed}`)
    const refused = await commit(session.client.store, { key, base: undefined, value })
    if (refused !== undefined) throw new NitroError('Conflict', `there is a key ${typed} already; open it to change it`)
  }
  const begin = (): void => {
    setTyped(keyText(prefix))
    setDraft(emptyDraft)
  }
  return (
    <Action
      may={isOpen && !session.readOnly}
      label="New key"
      confirm="Create"
      look="primary"
      run={run}
      onOpen={begin}
      {...(value === undefined ? { command: undefined } : commandFor({ key, base: undefined, value }))}
      onDone={() => go(hrefAt({ prefix: folderOf(key), key }))}
    >
      <Field label="Key" value={typed} onInput={setTyped} required hint="A slash begins a folder." />
      <DraftFields draft={draft} onChange={setDraft} />
    </Action>
  )
}

function DeleteAll({ prefix, listing }: { readonly prefix: string; readonly listing: Listing }): VNode {
  const { client, may } = useSession()
  const [{ count, revision }, setCounted] = useState(listing)
  const word = keyArgument(prefix)
  const mayUse = (['read', 'write'] as const).every((wish) => may(wish, { prefix: fromLatin1(prefix) }))
  return (
    <Action
      may={prefix !== '' && !prefix.startsWith('\0') && listing.count > 0 && mayUse}
      label="Delete all"
      title={`Delete the keys under ${keyText(prefix)}?`}
      look="danger"
      command={word === undefined ? undefined : cliCommand('del', [], [`--prefix=${word}`])}
      onOpen={() => setCounted(listing)}
      run={() => deleteCounted(client.store, prefix, revision)}
    >
      <p>
        This deletes <strong>{counted(count, 'key')}</strong> whose names begin with <code>{keyText(prefix)}</code>,
        those in folders too. Keys that are written after revision {revision} stay, which the command line does not
        ensure.
      </p>
      {count > defaultLimits.transactionKeys && (
        <p>So many keys may be deleted in several revisions. Until the last one, readers see a part of them.</p>
      )}
    </Action>
  )
}
