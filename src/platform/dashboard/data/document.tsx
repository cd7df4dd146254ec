/** The dashboard's live view and editor of one collaborative document. */
import type { VNode } from 'preact'
import { useId, useState } from 'preact/hooks'
import { NitroError, isNitroError, utf8 } from '../../../../base/index.ts'
import { documentKinds } from '../../../../execution/format/document-codec.ts'
import { Action, Command } from '../components/action.tsx'
import { Field } from '../components/layout.tsx'
import { Badge, Failure, Loaded, Notice } from '../components/notice.tsx'
import { rowsPerPage } from '../components/table.tsx'
import { counted } from '../components/format.ts'
import { useSession } from '../session/session.ts'
import { cliCommand } from './changes.ts'
import { Detail, Select } from './controls.tsx'
import { DeleteDocument } from './document-parts.tsx'
import { shortened } from './excerpts.ts'
import { assign, checkUnchanged, isEditable, isMerged, parseValue, valueText } from './fields.ts'
import type { DocField, FieldKind } from './fields.ts'
import { nameText } from './keys.ts'
import { Overtaken } from './overtaken.tsx'
import { idOf, useDocument } from './use-document.ts'
import type { DocumentView } from './use-document.ts'
import { SharedText } from './shared-text.tsx'
import { YjsDocument } from './yjs-document.tsx'

const kinds: Readonly<Record<FieldKind, string>> = {
  text: 'text',
  register: 'register',
  entry: 'in a map',
  counter: 'counter',
  list: 'list',
  movableList: 'list',
  addWinsSet: 'set',
  removeWinsSet: 'set',
  enableWinsFlag: 'flag',
  disableWinsFlag: 'flag',
  other: 'read only',
}

/** `back` is the `href` of the list without this document. */
export function DocumentCard({ name, back }: { readonly name: string; readonly back: string }): VNode {
  const mayRead = useSession().may('read', name)
  const live = useDocument(name, mayRead)
  const isYjs = isNitroError(live.error, 'UnsupportedFormat') && live.error.details['kind'] === documentKinds.yjs
  return (
    <Detail label="Document" title={nameText(name)} back={back}>
      {!mayRead && <Notice>None of your roles allows you to read this document.</Notice>}
      {isYjs && <YjsDocument name={name} back={back} />}
      {mayRead && !isYjs && <Loaded live={live}>{(opened) => <Fields opened={opened} back={back} />}</Loaded>}
    </Detail>
  )
}

function Fields({ opened, back }: { readonly opened: DocumentView; readonly back: string }): VNode {
  const { may } = useSession()
  const { doc, fields, isDeleted, refusal } = opened
  if (isDeleted) return <Notice tone="warn">This document was deleted.</Notice>
  const mayWrite = may('write', doc.key)
  const isThere = doc.createRevision !== 0
  const words = cliCommand('doc get', [doc.key])
  return (
    <>
      <div class="row">
        {doc.open > 0 ? (
          <Badge tone="warn">{counted(doc.open, 'change')} not saved yet</Badge>
        ) : (
          isThere && <Badge tone="good">saved</Badge>
        )}
        {mayWrite && <span class="hint">Changes apply at once, and merge with those of others.</span>}
      </div>
      <Failure error={refusal} />
      {fields.length === 0 && (
        <p class="empty">
          {isThere
            ? 'This document is empty.'
            : `There is no such document.${mayWrite ? ' A first value creates it.' : ''}`}
        </p>
      )}
      {fields.slice(0, rowsPerPage).map((field) => (
        <FieldView key={idOf(field)} field={field} opened={opened} mayWrite={mayWrite} />
      ))}
      {fields.length > rowsPerPage && (
        <p class="muted">These are the first {rowsPerPage} values. The command below prints all.</p>
      )}
      <div class="row">
        {mayWrite && <AddValue opened={opened} />}
        {isThere && (
          <DeleteDocument name={doc.key} back={back}>
            Changes that devices have not sent yet are refused.
          </DeleteDocument>
        )}
      </div>
      {isThere && words !== undefined && <Command words={words} />}
    </>
  )
}

function FieldView({
  field,
  opened,
  mayWrite,
}: {
  readonly field: DocField
  readonly opened: DocumentView
  readonly mayWrite: boolean
}): VNode {
  const id = useId()
  const [error, setError] = useState<unknown>(undefined)
  const path = [...field.maps, field.name].map(nameText).join(' › ')
  if (field.kind === 'text') {
    const change: DocumentView['change'] = (run) => {
      try {
        opened.change(run)
        setError(undefined)
      } catch (thrown) {
        setError(thrown)
      }
    }
    return (
      <div class="field">
        <label for={id}>{path || 'without a name'}</label>
        <SharedText id={id} doc={opened.doc} field={field} change={mayWrite ? change : undefined} />
        <Failure error={error} />
      </div>
    )
  }
  return (
    <div class="field doc-value" role="group" aria-label={path}>
      <div class="row">
        <strong>{path}</strong>
        <Badge>{kinds[field.kind]}</Badge>
        {mayWrite && <ChangeValue field={field} path={path} opened={opened} />}
      </div>
      <pre>{shortened(valueText(field.value))}</pre>
    </div>
  )
}

function ChangeValue(props: { readonly field: DocField; readonly path: string; readonly opened: DocumentView }): VNode {
  const { field, path, opened } = props
  const [base, setBase] = useState(field)
  const [typed, setTyped] = useState('')
  const [before, after] = [valueText(base.value), valueText(field.value)]
  const begin = (): void => {
    setBase(field)
    setTyped(after)
  }
  const run = async (): Promise<void> => {
    // The page is painted later than the document changes.
    checkUnchanged(opened.doc, base)
    opened.change((doc) => assign(doc, base, parseValue(typed)))
  }
  return (
    <Action
      may={isEditable(field)}
      label="Change"
      title={`Change ${path}`}
      onOpen={begin}
      command={undefined}
      run={run}
    >
      <Field label="Value" lines={3} value={typed} onInput={setTyped} hint="As JSON." />
      {before !== after && (
        <Overtaken
          change={{ before: utf8(before), after: utf8(after) }}
          choice={isMerged(field.kind) ? undefined : 'Go on, to replace their value'}
          goOn={() => setBase(field)}
        >
          <strong>Somebody else has changed this value.</strong>{' '}
          {isMerged(field.kind)
            ? 'Your change of the old value is merged with theirs.'
            : 'What you have typed is not saved.'}
        </Overtaken>
      )}
    </Action>
  )
}

/** The kinds of fields that users can add, each with its empty value. */
const emptyValues = { text: '', register: null, counter: 0, list: [], addWinsSet: [], enableWinsFlag: false } as const

function AddValue({ opened }: { readonly opened: DocumentView }): VNode {
  const [name, setName] = useState('')
  const [kind, setKind] = useState<keyof typeof emptyValues>('text')
  const [typed, setTyped] = useState('')
  const run = async (): Promise<void> => {
    if (Object.hasOwn(opened.doc.value() as object, name))
      throw new NitroError('Conflict', `there is a value ${name} already`)
    opened.change((doc) => {
      if (kind === 'text') doc.text(name).insert(0, typed)
      else assign(doc, { maps: [], name, kind, value: emptyValues[kind] }, parseValue(typed))
    })
  }
  const begin = (): void => {
    setName('')
    setTyped('')
  }
  const options = (Object.keys(emptyValues) as (keyof typeof emptyValues)[]).map((one) => [one, kinds[one]] as const)
  return (
    <Action may label="Add a value" confirm="Add" command={undefined} run={run} onOpen={begin}>
      <Field label="Name" value={name} onInput={setName} required />
      <Select label="Kind" options={options} value={kind} onChoose={setKind} />
      <Field
        label="Value"
        lines={3}
        value={typed}
        onInput={setTyped}
        required
        hint={kind === 'text' ? undefined : 'As JSON.'}
      />
    </Action>
  )
}
