/** The page of one record table: a query, a page of the records that it finds, and the selected record. */
import type { VNode } from 'preact'
import type { Found } from '../../service/codec.ts'
import { counted, listed } from '../components/format.ts'
import { Field, PageHead } from '../components/layout.tsx'
import { usePoll } from '../components/live.ts'
import { Loaded, Notice } from '../components/notice.tsx'
import { Pager } from '../components/pager.tsx'
import { go, hrefOf, useRoute } from '../components/route.ts'
import { Table } from '../components/table.tsx'
import type { Column } from '../components/table.tsx'
import { Select } from '../data/controls.tsx'
import { nameText } from '../data/keys.ts'
import { literalOf, scalarOf } from '../data/literals.ts'
import { useSession } from '../session/session.ts'
import { hasTable, inspect, mayUse, queryAt } from './model.ts'
import type { TableLocation } from './model.ts'
import { RecordCard } from './record.tsx'

const recordsPerPage = 50
const pageBytes = 1 << 20

export const tableHref = (at: TableLocation): string => hrefOf('records', [], at)

interface TableProps {
  readonly name: string
  readonly at: TableLocation
}

export function OneTable({ name, at }: TableProps): VNode {
  const session = useSession()
  const mayRead = mayUse(session, 'read', name)
  const { value: summary } = usePoll(
    async (signal) => (mayRead ? inspect(session, name, signal).summary() : undefined),
    [session, name],
  )
  const isMissing = usePoll(
    async (signal) => mayRead && !(await hasTable(session, name, signal)),
    [session, name],
  ).value
  const refusal = isMissing
    ? `The namespace ${session.namespace} has no such table.`
    : 'None of your roles allows you to read this table.'
  return (
    <>
      <a class="back" href={hrefOf('records')}>
        <span aria-hidden="true">← </span>All tables
      </a>
      <PageHead title={name}>
        <span class="muted">{!isMissing && summary && counted(summary.count, 'record')}</span>
      </PageHead>
      {mayRead && !isMissing ? (
        <div class={at.id ? 'browser split' : 'browser'}>
          <section class="card records" aria-label="Records">
            <QueryForm indexes={summary?.indexes ?? []} />
            <Results name={name} at={at} />
          </section>
          {at.id && <RecordCard key={at.id} table={name} id={at.id} back={tableHref({ ...at, id: undefined })} />}
        </div>
      ) : (
        <p class="empty">{refusal}</p>
      )}
    </>
  )
}

function QueryForm({ indexes }: { readonly indexes: readonly string[] }): VNode {
  // A parent's copy of the URL can be a keystroke behind.
  const at: TableLocation = Object.fromEntries(useRoute().query)
  const { field = '', text = '', order = '', reverse } = at
  const change = (changed: TableLocation): void =>
    go(tableHref({ ...at, ...changed, after: undefined }), { replace: true })
  const options = [['', 'Id'] as const, ...indexes.map((one) => [one, one] as const)]
  return (
    <div class="query">
      {indexes.length > 0 && (
        <Select label="Find by" options={options} value={field} onChoose={(one) => change({ field: one })} />
      )}
      <Field
        label={field === '' ? 'Id begins with' : 'Equal to'}
        type="search"
        value={text}
        onInput={(one) => change({ text: one })}
      />
      {indexes.length > 0 && (
        <Select label="Sort by" options={options} value={order} onChoose={(one) => change({ order: one })} />
      )}
      <label class="row">
        <input
          type="checkbox"
          checked={reverse !== undefined}
          onChange={(event) => change({ reverse: event.currentTarget.checked ? '' : undefined })}
        />
        Descending
      </label>
    </div>
  )
}

function noMatchText({ field, text }: TableLocation): string {
  if (!field || !text) return 'There are no records here.'
  const value = scalarOf(text)
  const advice = typeof value === 'string' ? '' : ` To find it as a string, type "${text}" with the quotes.`
  return `No record has ${literalOf(value)} as its ${field}.${advice}`
}

function Results({ name, at }: TableProps): VNode {
  const session = useSession()
  const live = usePoll(
    (signal) => inspect(session, name, signal).page({ ...queryAt(at), limit: recordsPerPage }, pageBytes),
    [session, tableHref({ ...at, id: undefined })],
  )
  const link = ({ id }: Found<unknown>): VNode => (
    <a class="name" href={tableHref({ ...at, id })} aria-current={id === at.id ? 'true' : undefined}>
      {nameText(id)}
    </a>
  )
  const columns: readonly Column<Found<unknown>>[] = [
    { title: 'Id', cell: link },
    { title: 'Value', cell: ({ value }) => <code class="preview">{literalOf(value)}</code> },
  ]
  return (
    <Loaded live={live}>
      {({ records, more, unreadable }) => (
        <>
          {unreadable.length > 0 && (
            <Notice tone="warn">
              Left out as damaged, or written by a later release: {listed(unreadable.slice(0, 5).map(nameText))}
              {unreadable.length > 5 && ', and more'}.
            </Notice>
          )}
          <Table
            label="Records"
            columns={columns}
            rows={records}
            keyOf={({ cursor }) => cursor}
            empty={noMatchText(at)}
          />
          <Pager
            links={{
              'First page': at.after !== undefined && tableHref({ ...at, after: undefined }),
              'Next page': more && tableHref({ ...at, after: records.at(-1)?.cursor }),
            }}
          />
        </>
      )}
    </Loaded>
  )
}
