/**
 * The dashboard's editor for a key's value. It shows a concurrent change, and overwrites it only after the user
 * confirms.
 */
import type { VNode } from 'preact'
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import { emptyBytes } from '../../../../base/index.ts'
import type { EntryVersion } from '../../../api/index.ts'
import { Command, useAttempt } from '../components/action.tsx'
import { Failure, Notice } from '../components/notice.tsx'
import { hrefOf } from '../components/route.ts'
import { useUnsavedEdits } from '../components/unsaved.tsx'
import { useSession } from '../session/session.ts'
import { commandFor, commit } from './changes.ts'
import { keyText } from './keys.ts'
import { Difference, DraftFields } from './value.tsx'
import { bytesIn, draftOf, isJson, invalidHexError } from './values.ts'
import type { Draft } from './values.ts'

export interface EditorProps {
  readonly name: string
  /** The current version; undefined if the key does not exist. */
  readonly present: EntryVersion | undefined
  /** The editor's initial value. */
  readonly value: Uint8Array
  readonly onDone: () => void
}

interface EditorState {
  /** The version that a save replaces. */
  readonly base: EntryVersion | undefined
  readonly draft: Draft
}

/** The state of a key's editor. Once changed, it is kept under the key's name, and the next editor begins with it. */
function useEditorState(name: string, initial: () => EditorState): readonly [EditorState, (next: EditorState) => void] {
  const edits = useUnsavedEdits()
  const kept = edits.get(name)?.resume?.state as EditorState | undefined
  const [state, setState] = useState(kept ?? initial)
  const change = (next: EditorState): void => {
    const key = keyText(name)
    const resume = { href: hrefOf('data', [], { key }), state: next }
    edits.set(name, { what: `the key ${key}`, text: () => next.draft.text, resume })
    setState(next)
  }
  useLayoutEffect(() => {
    if (kept !== undefined) change(kept)
    return () => edits.leave(name)
  }, [edits, name])
  return [state, change]
}

export function Editor({ name, present, value: first, onDone }: EditorProps): VNode {
  const { store } = useSession().client
  const [{ base, draft }, change] = useEditorState(name, () => ({ base: present, draft: draftOf(first) }))
  const [wasJson] = useState(() => isJson(draftOf(first).text))
  const [isRefused, setRefused] = useState(false)
  const { isBusy, error, start } = useAttempt()
  const form = useRef<HTMLFormElement>(null)
  const focus = (): void => form.current?.querySelector('textarea')?.focus()
  useLayoutEffect(focus, [])
  const value = useMemo(() => bytesIn(draft), [draft])
  const line = useMemo(() => value && commandFor({ key: name, base, value }), [value, base])
  // During a save, an incoming change may be our own.
  const isOvertaken = !isBusy && present?.modRevision !== base?.modRevision
  const save = (event: Event): void => {
    event.preventDefault()
    start(async () => {
      if (value === undefined) throw invalidHexError()
      if ((await commit(store, { key: name, base, value })) === undefined) onDone()
      else setRefused(true)
    })
  }
  const goOn = (): void => {
    change({ base: present, draft })
    setRefused(false)
    focus()
  }
  return (
    <form class="stack" ref={form} onSubmit={save}>
      <DraftFields draft={draft} onChange={(typed) => change({ base, draft: typed })} wasJson={wasJson} />
      {isOvertaken && (
        <Notice tone="warn">
          <div class="stack">
            <p>
              <strong>Somebody else has {present === undefined ? 'deleted' : 'changed'} this key</strong>
              {present !== undefined && `, at revision ${present.modRevision}`}. What you have typed is not saved.
            </p>
            {present !== undefined && <Difference before={base?.value ?? emptyBytes} after={present.value} />}
            <div class="row">
              <button type="button" onClick={goOn}>
                {present === undefined
                  ? 'Go on, to create it again'
                  : `Go on, to replace revision ${present.modRevision}`}
              </button>
            </div>
          </div>
        </Notice>
      )}
      {isRefused && !isOvertaken && <Notice tone="warn">The key has changed meanwhile, so nothing was saved.</Notice>}
      <Failure error={error} />
      <div class="row">
        <button type="submit" class="primary" aria-busy={isBusy} disabled={isOvertaken}>
          {base === undefined ? 'Save if still missing' : `Save if still revision ${base.modRevision}`}
        </button>
        <button type="button" onClick={onDone}>
          Cancel
        </button>
        {base !== undefined && base.lease !== 0 && <span class="hint">It keeps its lease.</span>}
      </div>
      {line !== undefined && (
        <div class="field">
          <span class="hint">The same on the command line</span>
          <Command words={line.command} input={line.input} />
        </div>
      )}
    </form>
  )
}
