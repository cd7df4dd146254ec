/** The dashboard's panel for one key: its value, its version history, and the edit and delete actions. */
import type { VNode } from 'preact'
import { useRef, useState } from 'preact/hooks'
import { NitroError, emptyBytes, fromLatin1 } from '../../../../base/index.ts'
import type { EntryVersion, KeyHistory } from '../../../api/index.ts'
import { Action, Command } from '../components/action.tsx'
import { usePoll } from '../components/live.ts'
import { Loaded, Notice } from '../components/notice.tsx'
import { bytesText, countText, durationText } from '../components/format.ts'
import { useUnsavedEdits } from '../components/unsaved.tsx'
import { useSession } from '../session/session.ts'
import { committed } from '../session/current-user.ts'
import { commandFor, commit, cliCommand } from './changes.ts'
import { Detail } from './controls.tsx'
import { Editor } from './editor.tsx'
import { useWatched } from './refresh.ts'
import { folderOf, keyText, mayChange, successor, keyArgument } from './keys.ts'
import { ValueView } from './value.tsx'
import { Versions, versionsRead } from './versions.tsx'

/** `back` is the `href` of the list without this key. */
export function KeyCard({ name, back }: { readonly name: string; readonly back: string }): VNode {
  const { client, may } = useSession()
  const mayRead = may('read', fromLatin1(name))
  const title = useRef<HTMLHeadingElement>(null)
  const focus = (): void => title.current?.focus()
  const spans = mayRead ? [{ start: name, end: successor(name) }] : []
  const live = useWatched<KeyHistory>(
    client.store,
    spans,
    async ({ show, signal }) => {
      if (!mayRead) return 0
      const history = await client.store.history(fromLatin1(name), { ...committed, limit: versionsRead, signal })
      show(() => history)
      return history.revision
    },
    [],
  )
  return (
    <Detail label="Key" title={keyText(name)} back={back} heading={title}>
      {!mayRead && <Notice>None of your roles allows you to read this key.</Notice>}
      {mayRead && <Loaded live={live}>{(history) => <Key name={name} history={history} onDone={focus} />}</Loaded>}
    </Detail>
  )
}

interface KeyProps {
  readonly name: string
  readonly history: KeyHistory
  /** Moves the focus away from a control that is about to disappear. */
  readonly onDone: () => void
}

function Key({ name, history, onDone }: KeyProps): VNode {
  const session = useSession()
  const edits = useUnsavedEdits()
  const [newest] = history.versions
  const present = newest?.deleted === false ? newest : undefined
  const [edited, setEdited] = useState(edits.get(name) && (present?.value ?? emptyBytes))
  const [replaced, setReplaced] = useState<number | undefined>(undefined)
  // The page shows a save a little after its answer. Until then, a further change would conflict with the user's own.
  const isOutdated = present !== undefined && present.modRevision === replaced
  const may = mayChange(session, name) && !isOutdated
  const words = cliCommand('get', [keyArgument(name)])
  const done = (revision?: number): void => {
    setReplaced(revision)
    edits.set(name, undefined)
    setEdited(undefined)
    onDone()
  }
  if (edited !== undefined && may) return <Editor name={name} present={present} value={edited} onDone={done} />
  return (
    <>
      {present === undefined && (
        <Notice>{newest === undefined ? 'There is no such key.' : 'This key was deleted.'}</Notice>
      )}
      {present !== undefined && <KeyMetadata entry={present} />}
      {present !== undefined && <ValueView value={present.value} name={keyText(name.slice(folderOf(name).length))} />}
      <div class="row">
        {may && (
          <button type="button" class="primary" onClick={() => setEdited(present?.value ?? emptyBytes)}>
            {present === undefined ? 'Create' : 'Edit'}
          </button>
        )}
        {may && present !== undefined && <Delete name={name} present={present} onDone={onDone} />}
      </div>
      {words !== undefined && present !== undefined && <Command words={words} />}
      {newest !== undefined && <Versions name={name} newest={history} onEdit={may ? setEdited : undefined} />}
    </>
  )
}

function KeyMetadata({ entry }: { readonly entry: EntryVersion }): VNode {
  return (
    <dl class="key-facts">
      <div>
        <dt>Revision</dt>
        <dd>{entry.modRevision}</dd>
      </div>
      <div>
        <dt>Version</dt>
        <dd>{countText(entry.version)}</dd>
      </div>
      <div>
        <dt>Size</dt>
        <dd>{bytesText(entry.value.length)}</dd>
      </div>
      {entry.lease !== 0 && <Lease id={entry.lease} />}
    </dl>
  )
}

function Lease({ id }: { readonly id: number }): VNode {
  const { leases } = useSession().client
  const { value } = usePoll((signal) => leases.timeToLive(id, { ...committed, signal }), [leases, id])
  return (
    <div>
      <dt>Lease {id}</dt>
      <dd>{value === undefined ? '…' : `${durationText(value.remainingMs)} left`}</dd>
    </div>
  )
}

function Delete({ name, present, onDone }: Omit<KeyProps, 'history'> & { readonly present: EntryVersion }): VNode {
  const { store } = useSession().client
  const [base, setBase] = useState(present)
  const change = { key: name, base, value: undefined }
  const run = async (): Promise<void> => {
    if ((await commit(store, change)) === undefined) return
    throw new NitroError('Conflict', 'somebody else has changed the key meanwhile, so it was not deleted')
  }
  return (
    <Action
      may={true}
      label="Delete"
      title={`Delete the key ${keyText(name)}?`}
      look="danger"
      run={run}
      onDone={onDone}
      {...commandFor(change)}
      onOpen={() => setBase(present)}
    >
      <p>It is deleted if it is still at revision {base.modRevision}. Its versions stay until history is compacted.</p>
    </Action>
  )
}
