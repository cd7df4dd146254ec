/** The dashboard's live view and editor of one collaborative document. */
import type { VNode } from 'preact'
import { useId, useState } from 'preact/hooks'
import { NitroError, isNitroError } from '../../../../base/index.ts'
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
import { assign, isEditable, parseValue, valueText } from './fields.ts'
import type { DocField, FieldKind } from './fields.ts'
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
    <Detail label="Document" title={name} back={back}>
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
  const [base, setBase] = useState(field)
  const [typed, setTyped] = useState('')
  const [error, setError] = useState<unknown>(undefined)
  const path = [...field.maps, field.name].join(' › ')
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
  const shown = valueText(field.value)
  const begin = (): void => {
    setBase(field)
    setTyped(shown)
  }
  return (
    <div class="field doc-value" role="group" aria-label={path}>
      <div class="row">
        <strong>{path}</strong>
        <Badge>{kinds[field.kind]}</Badge>
        <Action
          may={mayWrite && isEditable(field)}
          label="Change"
          title={`Change ${path}`}
          onOpen={begin}
          command={undefined}
          run={async () => opened.change((doc) => assign(doc, base, parseValue(typed)))}
        >
          <Field label="Value" lines={3} value={typed} onInput={setTyped} hint="As JSON." />
        </Action>
      </div>
      <pre>{shortened(shown)}</pre>
    </div>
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
