/**
 * The dashboard's editor for a key's value. It shows a concurrent change, and overwrites it only after the user
 * confirms.
 */
import type { VNode } from 'preact'
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import { NitroError, emptyBytes, equalBytes } from '../../../../base/index.ts'
import type { EntryVersion } from '../../../api/index.ts'
import { Cancel, Command, useRequest } from '../components/action.tsx'
import { RequestFailure, isInDoubt } from '../components/outcomes.tsx'
import { ignoringRepeats } from '../components/repeats.ts'
import { hrefOf } from '../components/route.ts'
import { useUnsavedEdits } from '../components/unsaved.tsx'
import { useSession } from '../session/session.ts'
import { commandFor, commit } from './changes.ts'
import { keyText } from './keys.ts'
import { Overtaken } from './overtaken.tsx'
import { DraftFields } from './value.tsx'
import { bytesIn, draftOf, isJson, invalidHexError } from './values.ts'
import type { Draft } from './values.ts'

export interface EditorProps {
  readonly name: string
  /** The current version; undefined if the key does not exist. */
  readonly present: EntryVersion | undefined
  /** The editor's initial value. */
  readonly value: Uint8Array
  /** Gets the revision that a save has replaced. */
  readonly onDone: (replaced?: number) => void
}

interface EditorState {
  /** The version that a save replaces. */
  readonly base: EntryVersion | undefined
  readonly draft: Draft
  /** The value of the last save that may have taken effect. */
  readonly sent?: Uint8Array | undefined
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
  const edits = useUnsavedEdits()
  const [state, change] = useEditorState(name, () => ({ base: present, draft: draftOf(first) }))
  const { base, draft, sent } = state
  const [wasJson] = useState(() => isJson(draftOf(first).text))
  const { isBusy, error, send, forget } = useRequest()
  const form = useRef<HTMLFormElement>(null)
  const focus = (): void => form.current?.querySelector('textarea')?.focus()
  useLayoutEffect(focus, [])
  const value = useMemo(() => bytesIn(draft), [draft])
  const line = useMemo(() => value && commandFor({ key: name, base, value }), [value, base])
  // During a save, an incoming change may be our own.
  const hasChanged = !isBusy && present?.modRevision !== base?.modRevision
  const isOwn = hasChanged && present !== undefined && sent !== undefined && equalBytes(present.value, sent)
  const goOn = (): void => {
    change({ base: present, draft })
    forget()
    focus()
  }
  // A save has taken effect without an answer. What was typed since then is an edit of the new version.
  useLayoutEffect(() => {
    if (!isOwn) return
    forget()
    if (value !== undefined && equalBytes(value, sent)) onDone()
    else goOn()
  }, [isOwn])
  const save = (event: SubmitEvent): void => {
    event.preventDefault()
    event.submitter?.focus()
    const run = async (): Promise<void> => {
      if (value === undefined) throw invalidHexError()
      change({ base, draft, sent: value })
      if ((await commit(store, { key: name, base, value })) !== undefined)
        throw new NitroError('Conflict', 'the key has changed meanwhile, so nothing was saved')
    }
    send(`Save the key ${keyText(name)}`, run, (isShown) => {
      if (isShown) onDone(base?.modRevision)
      else if (edits.get(name)?.isLeft === true) edits.set(name, undefined)
    })
  }
  const isOvertaken = hasChanged && !isOwn
  return (
    <form class="stack" ref={form} onSubmit={save} {...ignoringRepeats}>
      <fieldset class="stack" disabled={isBusy}>
        <DraftFields draft={draft} onChange={(typed) => change({ ...state, draft: typed })} wasJson={wasJson} />
      </fieldset>
      {isOvertaken && <KeyConflict base={base} present={present} goOn={goOn} />}
      {(!isOvertaken || isInDoubt(error)) && <RequestFailure error={error} />}
      <div class="row">
        <button type="submit" class="primary" aria-busy={isBusy} disabled={isOvertaken}>
          {base === undefined ? 'Save if still missing' : `Save if still revision ${base.modRevision}`}
        </button>
        <Cancel isBusy={isBusy} error={error} onClick={() => onDone()} />
        {base === undefined && <span class="hint">It will never expire.</span>}
        {!isOvertaken && base !== undefined && base.lease !== 0 && <span class="hint">It keeps its lease.</span>}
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

function KeyConflict(props: Pick<EditorState, 'base'> & Pick<EditorProps, 'present'> & { goOn: () => void }): VNode {
  const { base, present, goOn } = props
  if (present !== undefined) {
    const change = { before: base?.value ?? emptyBytes, after: present.value }
    return (
      <Overtaken change={change} choice={`Go on, to replace revision ${present.modRevision}`} goOn={goOn}>
        <strong>Somebody else has changed this key</strong>, at revision {present.modRevision}. What you have typed is
        not saved.
      </Overtaken>
    )
  }
  const hadLease = base?.lease !== 0
  return (
    <Overtaken choice={`Go on, to create it ${hadLease ? 'without expiry' : 'again'}`} goOn={goOn}>
      <strong>This key is gone.</strong> {hadLease ? 'It has expired or was deleted.' : 'Somebody else has deleted it.'}{' '}
      What you have typed is not saved. {hadLease && 'If you create it again, it has no lease and will never expire.'}
    </Overtaken>
  )
}
