/** The dashboard's Hosts tab: lists the machines that run services, and drains or resumes them. */
import type { VNode } from 'preact'
import { drainedPrefix } from '../../runner/codec.ts'
import { drain, resume } from '../../runner/deploy/index.ts'
import type { HostState } from '../../runner/deploy/index.ts'
import { Action } from '../components/action.tsx'
import { Card } from '../components/layout.tsx'
import { Badge } from '../components/notice.tsx'
import { Table } from '../components/table.tsx'
import type { Column } from '../components/table.tsx'
import { bytesText, countText, counted } from '../components/format.ts'
import { useSession } from '../session/session.ts'
import { portsOf } from './actions.tsx'

function State({ host, isDrained, placed }: HostState): VNode {
  if (host === undefined) return <Badge tone={placed.length > 0 ? 'bad' : 'plain'}>away</Badge>
  return isDrained ? <Badge>drained</Badge> : <Badge tone="good">ready</Badge>
}

function DrainAction({ name, isDrained, placed }: HostState): VNode {
  const session = useSession()
  const [label, change] = isDrained ? ['Resume', resume] : ['Drain', drain]
  return (
    <Action
      may={session.may('write', drainedPrefix + name)}
      label={label}
      title={`${label} ${name}`}
      command={['nitrostate', 'service', 'host', label.toLowerCase(), name]}
      run={() => change(portsOf(session), name)}
    >
      <p>
        {isDrained
          ? 'The host runs services again.'
          : `The host runs nothing until it is resumed. Of its ${counted(placed.length, 'instance')}, any that fit on no other host are stopped.`}
      </p>
    </Action>
  )
}

const columns: readonly Column<HostState>[] = [
  { title: 'Host', cell: ({ name }) => name },
  { title: 'State', cell: (host) => <State {...host} /> },
  {
    title: 'Labels',
    cell: ({ host }) =>
      Object.entries(host?.labels ?? {})
        .map((pair) => pair.join('='))
        .join(' '),
  },
  { title: 'Node', cell: ({ host }) => host?.node },
  { title: 'Instances', kind: 'number', cell: ({ placed }) => countText(placed.length) },
  { title: 'Memory for services', kind: 'number', cell: ({ host }) => host && bytesText(host.memoryMb * 2 ** 20) },
  { title: 'Actions', kind: 'actions', cell: (host) => <DrainAction {...host} /> },
]

export function Hosts({ hosts }: { readonly hosts: readonly HostState[] }): VNode {
  const empty = (
    <>
      No runner is there. <code>nitrostate server --services</code> starts one beside its node.
    </>
  )
  return (
    <Card title={counted(hosts.length, 'host')}>
      <Table label="Hosts" columns={columns} rows={hosts} keyOf={({ name }) => name} empty={empty} />
    </Card>
  )
}
