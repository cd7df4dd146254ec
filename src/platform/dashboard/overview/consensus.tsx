/** The Overview page's card with the views, the quorum and the evidence of a BFT cluster. */
import type { VNode } from 'preact'
import { votesText } from '../../../api/codec.ts'
import { countText } from '../components/format.ts'
import { Card } from '../components/layout.tsx'
import { Table } from '../components/table.tsx'
import type { Column } from '../components/table.tsx'
import type { Cluster, Member } from './cluster-status.ts'

function quorumText({ lastReport }: Member): string | undefined {
  if (lastReport === undefined) return undefined
  const { leader, quorum } = lastReport.status
  return `${leader === '' ? 'no' : 'yes'}${quorum ? `, ${quorum.connected} of ${quorum.members}` : ''}`
}

export function Consensus({ cluster: { bft, members } }: { readonly cluster: Cluster }): VNode | null {
  if (bft === undefined) return null
  const evidenceText = ({ name }: Member): string => {
    const lie = bft.evidence.find(({ member }) => member === name)
    return lie === undefined ? 'none' : `signed ${votesText(lie)} in view ${countText(lie.view)}`
  }
  const columns: readonly Column<Member>[] = [
    { title: 'Member', cell: ({ name }) => <strong>{name}</strong> },
    { title: 'View', kind: 'number', cell: ({ lastReport }) => lastReport && countText(lastReport.status.term) },
    { title: 'Reaches a quorum', cell: quorumText },
    { title: 'Confirmed evidence', cell: evidenceText },
  ]
  return (
    <Card title="Byzantine fault tolerance">
      <p class="muted">
        Members take turns, called views, in proposing blocks. A quorum is {bft.members - bft.tolerated} of{' '}
        {bft.members}.
      </p>
      <Table
        label="Byzantine fault tolerance"
        columns={columns}
        rows={members}
        keyOf={({ id }) => id}
        isOld={({ answers }) => !answers}
        empty="No member is known."
      />
    </Card>
  )
}
