/** The Overview page's card with the calls, failures and time of the programs' methods. */
import type { VNode } from 'preact'
import type { MethodStatus } from '../../../api/index.ts'
import { countText } from '../components/format.ts'
import { Card } from '../components/layout.tsx'
import { Table } from '../components/table.tsx'
import type { Column } from '../components/table.tsx'
import { statusesOf } from './cluster-status.ts'
import type { Cluster } from './cluster-status.ts'

type Row = MethodStatus & { readonly member: string }

const keyOf = ({ program, method, member }: Row): string => `${program} ${method} ${member}`

const columns: readonly Column<Row>[] = [
  { title: 'Method', cell: ({ program, method }) => <strong>{`${program}.${method}`}</strong> },
  { title: 'Member', cell: ({ member }) => member },
  { title: 'Calls', kind: 'number', cell: ({ calls }) => countText(calls) },
  { title: 'Failures', kind: 'number', cell: ({ failures }) => countText(failures) },
  { title: 'Mean time', kind: 'number', cell: ({ calls, timeMs }) => `${(timeMs / calls).toFixed(3)} ms` },
  { title: 'Longest', kind: 'number', cell: ({ longestMs }) => `${longestMs.toFixed(3)} ms` },
]

export function Methods({ cluster }: { readonly cluster: Cluster }): VNode | null {
  const rows = statusesOf(cluster)
    .flatMap(({ name, methods = [] }) => methods.map((one) => ({ ...one, member: name })))
    .sort((a, b) => keyOf(a).localeCompare(keyOf(b)))
  if (rows.length === 0) return null
  return (
    <Card title="Methods">
      <p class="muted">Each member counts from its start. A method runs on all members, and a query on one.</p>
      <Table label="Methods" columns={columns} rows={rows} keyOf={keyOf} empty="" />
    </Card>
  )
}
