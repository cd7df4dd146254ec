/** The Overview page's card with the size of the state, and each member's disk and memory. */
import type { VNode } from 'preact'
import type { NodeStatus, SpaceStatus } from '../../../api/index.ts'
import { bytesText, countText } from '../components/format.ts'
import { Card } from '../components/layout.tsx'
import { Table } from '../components/table.tsx'
import type { Column } from '../components/table.tsx'
import { spaceOf, statusesOf } from './cluster-status.ts'
import type { Cluster, Member } from './cluster-status.ts'

const partOf = (bytes: number, whole: number): string => `${bytesText(bytes)} of ${bytesText(whole)}`

function figure(title: string, of: (status: NodeStatus) => string | undefined): Column<Member> {
  return { title, kind: 'number', cell: ({ lastReport }) => (lastReport && of(lastReport.status)) ?? 'unknown' }
}

const columns: readonly Column<Member>[] = [
  { title: 'Member', cell: ({ name }) => <strong>{name}</strong> },
  figure('Free disk', ({ disk }) => disk && partOf(disk.freeBytes, disk.totalBytes)),
  figure('Heap', ({ memory }) => memory && partOf(memory.heapUsedBytes, memory.heapLimitBytes)),
  figure('Memory', ({ memory }) => memory && partOf(memory.usedBytes, memory.limitBytes)),
  figure('Pending write', ({ pendingWriteMs: ms }) => (ms === undefined ? undefined : `${countText(ms)} ms`)),
]

export function Resources({ cluster }: { readonly cluster: Cluster }): VNode {
  const space = spaceOf(statusesOf(cluster))
  return (
    <Card title="Disk and memory">
      {space && <p class="muted">{sizeSentence(space)}</p>}
      <Table
        label="Disk and memory"
        columns={columns}
        rows={cluster.members}
        keyOf={({ id }) => id}
        isOld={({ answers }) => !answers}
        empty="No member is known."
      />
    </Card>
  )
}

function sizeSentence({ bytes, keys, historyBytes, quotaBytes, quotaKeys }: SpaceStatus): string {
  const quota = quotaBytes === 0 ? 'and has no quota of bytes' : `of its quota of ${bytesText(quotaBytes)}`
  const count = quotaKeys === 0 ? '' : ` It has ${countText(keys)} of ${countText(quotaKeys)} keys.`
  return `The state takes ${bytesText(bytes)} ${quota}.${count} Its history takes another ${bytesText(historyBytes)}.`
}
