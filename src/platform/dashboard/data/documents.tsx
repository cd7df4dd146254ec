/** The dashboard's Documents tab: lists documents and shows the selected one, which the URL parameter `key` names. */
import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import { NitroError, fromLatin1 } from '../../../../base/index.ts'
import type { DocumentEntry } from '../../../api/index.ts'
import { Action } from '../components/action.tsx'
import { Field } from '../components/layout.tsx'
import { Loaded } from '../components/notice.tsx'
import { go, hrefOf, useRoute } from '../components/route.ts'
import { Table, rowsPerPage } from '../components/table.tsx'
import type { Column } from '../components/table.tsx'
import { bytesText } from '../components/format.ts'
import { useSession } from '../session/session.ts'
import type { Session } from '../session/session.ts'
import { committed } from '../session/current-user.ts'
import { Filter, Icon, TruncationHint } from './controls.tsx'
import { DocumentCard } from './document.tsx'
import { usePolled } from './refresh.ts'
import { allowedSpans, homeOf, keyOf, keyText, nameText, readablePrefixes } from './keys.ts'

export const documentHref = (key?: string): string => hrefOf('data', ['documents'], { key })

/** Returns the first `most` documents that have the prefix `typed` and that the user may read. */
export async function readDocuments(
  session: Session,
  typed: string,
  most: number,
  signal: AbortSignal,
): Promise<DocumentEntry[]> {
  const found: DocumentEntry[] = []
  for (const prefix of readablePrefixes(session, keyOf(typed))) {
    const limit = most - found.length
    if (limit === 0) break
    for await (const one of session.client.store.docs({ ...committed, prefix: fromLatin1(prefix), limit, signal }))
      found.push(one)
  }
  return found
}

export function Documents(): VNode {
  const session = useSession()
  const key = useRoute().query.get('key') || undefined
  const [typed, setTyped] = useState('')
  const [live] = usePolled((signal) => readDocuments(session, typed, rowsPerPage + 1, signal), [session, typed])
  const name = (one: DocumentEntry): VNode => (
    <a class="name" href={documentHref(one.key)} aria-current={one.key === key ? 'true' : undefined}>
      <Icon of="key" />
      <span>{nameText(one.key)}</span>
    </a>
  )
  const columns: Column<DocumentEntry>[] = [
    { title: 'Name', cell: name },
    { title: 'Size', kind: 'number', cell: (one) => bytesText(one.sizeBytes) },
    { title: 'Revision', kind: 'number', cell: (one) => one.modRevision },
  ]
  return (
    <div class={key === undefined ? 'browser' : 'browser split'}>
      <section class="card" aria-label="Documents">
        <div class="row">
          <Filter label="Names that begin with" value={typed} onInput={setTyped} />
          <OpenDocument />
        </div>
        <Loaded live={live}>
          {(rows) => (
            <>
              <Table
                label="Documents"
                columns={columns}
                rows={rows.slice(0, rowsPerPage)}
                keyOf={(one) => one.createRevision}
                empty="There are no documents here."
              />
              <TruncationHint count={rows.length} />
            </>
          )}
        </Loaded>
      </section>
      {key !== undefined && <DocumentCard key={key} name={key} back={documentHref()} />}
    </div>
  )
}

function OpenDocument(): VNode {
  const session = useSession()
  const [name, setName] = useState('')
  const run = async (): Promise<void> => {
    if (!session.may('read', name) || !session.may('write', name))
      throw new NitroError('PermissionDenied', `you may not read and write ${name}`)
  }
  return (
    <Action
      label="New document"
      confirm="Begin"
      look="primary"
      command={undefined}
      run={run}
      may={!session.readOnly && allowedSpans(session, 'write', '').length > 0}
      onOpen={() => setName(keyText(homeOf(session)))}
      onDone={() => go(documentHref(name))}
    >
      <Field
        label="Name"
        value={name}
        onInput={setName}
        required
        hint="If there is a document of this name, it is opened."
      />
    </Action>
  )
}
