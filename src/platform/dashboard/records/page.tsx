/** The dashboard's Records page: `#/records` lists the tables of the namespace, and `#/records?table=NAME` opens one. */
import type { VNode } from 'preact'
import { countText } from '../components/format.ts'
import { PageHead } from '../components/layout.tsx'
import { usePoll } from '../components/live.ts'
import { Badge, Loaded } from '../components/notice.tsx'
import { Pager } from '../components/pager.tsx'
import { hrefWith, useFilter, useRoute } from '../components/route.ts'
import { Table } from '../components/table.tsx'
import type { Column } from '../components/table.tsx'
import { Filter } from '../data/controls.tsx'
import { useSession } from '../session/session.ts'
import { readTableNames, readTableRow } from './model.ts'
import type { TableRow } from './model.ts'
import { OneTable, tableHref } from './table.tsx'

const tablesPerPage = 50

export function RecordsPage(): VNode {
  const { namespace } = useSession()
  const { query } = useRoute()
  const name = query.get('table')
  if (name) return <OneTable key={`${namespace}/${name}`} name={name} at={Object.fromEntries(query)} />
  return (
    <>
      <PageHead title="Records" />
      <Tables from={query.get('from') ?? ''} />
    </>
  )
}

function Indexes({ summary }: TableRow): VNode {
  if (summary === undefined) return <Badge tone="bad">unreadable</Badge>
  const all = [...summary.indexes, ...summary.incompleteIndexes.map((field) => `${field} (incomplete)`)]
  return all.length === 0 ? <span class="muted">none</span> : <>{all.join(', ')}</>
}

const columns: readonly Column<TableRow>[] = [
  { title: 'Table', cell: ({ name }) => <a href={tableHref({ table: name })}>{name}</a> },
  { title: 'Indexes', cell: (row) => <Indexes {...row} /> },
  { title: 'Records', kind: 'number', cell: ({ summary }) => summary && countText(summary.count) },
]

function Tables({ from }: { readonly from: string }): VNode {
  const session = useSession()
  const [prefix, filter] = useFilter()
  const live = usePoll(
    async (signal) => {
      const { names, next } = await readTableNames(session, { prefix, from, rowsMax: tablesPerPage }, signal)
      return { rows: await Promise.all(names.map((name) => readTableRow(session, name, signal))), next }
    },
    [session, prefix, from],
  )
  const none = `The namespace ${session.namespace} has no tables${session.isRoot ? '' : ' that you may see'}.`
  const empty = prefix === '' ? `${none} Apps make them with app.records().` : 'No table has such a name.'
  return (
    <section class="card" aria-label="Tables">
      <Filter label="Names that begin with" value={prefix} onInput={filter} />
      <Loaded live={live}>
        {({ rows, next }) => (
          <>
            <Table label="Tables" columns={columns} rows={rows} keyOf={({ name }) => name} empty={empty} />
            <Pager
              links={{
                'First page': from !== '' && hrefWith({ from: undefined }),
                'Next page': next !== undefined && hrefWith({ from: next }),
              }}
            />
          </>
        )}
      </Loaded>
      <p class="hint">Tables that apps keep in PostgreSQL are not shown.</p>
    </section>
  )
}
