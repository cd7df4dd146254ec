/** The dashboard's Leases tab: lists leases with their attached keys, and revokes them. */
import type { VNode } from 'preact'
import { Action, Command } from '../components/action.tsx'
import { Badge, Loaded } from '../components/notice.tsx'
import { hrefOf, useFilter } from '../components/route.ts'
import { Table, rowsPerPage } from '../components/table.tsx'
import type { Column } from '../components/table.tsx'
import { counted, durationText } from '../components/format.ts'
import { useSession } from '../session/session.ts'
import { Filter, KeyName, TruncationHint } from './controls.tsx'
import { readLeases } from './held.ts'
import type { LeaseList, LeaseRow } from './held.ts'
import { usePolled } from './refresh.ts'
import { keyText } from './keys.ts'
import { ShowInternal, useShowsInternal } from './show-internal.tsx'

export function Leases(): VNode {
  const { client, mayManage } = useSession()
  const showsInternal = useShowsInternal()
  const [typed, setTyped] = useFilter()
  const [live, refresh] = usePolled<LeaseList>(
    (signal, last) => readLeases(client.leases, typed.trim(), { rowsMax: rowsPerPage, showsInternal, signal }, last),
    [client, typed, showsInternal],
  )
  const revoke = ({ id, keyCount, hasInternalKeys }: LeaseRow): VNode => (
    <Action
      may={mayManage}
      label="Revoke"
      title={`Revoke lease ${id}?`}
      look="danger"
      onDone={refresh}
      command={['nitrostate', 'lease', 'revoke', String(id)]}
      run={() => client.leases.revoke(id)}
    >
      <p>This deletes {counted(keyCount, 'key')}, and whoever has the lease loses the locks that it holds.</p>
      {hasInternalKeys && <p>An app or a runner uses this lease, and will be missing until it registers again.</p>}
    </Action>
  )
  const columns: Column<LeaseRow>[] = [
    { title: 'Lease', cell: ({ id }) => <code>{id}</code> },
    { title: 'Time left', cell: (one) => `${durationText(one.remainingMs)} of ${durationText(one.grantedMs)}` },
    { title: 'Keys and locks', cell: (one) => <Holdings {...one} /> },
    { title: 'Actions', kind: 'actions', cell: revoke },
  ]
  return (
    <section class="card" aria-label="Leases">
      <div class="row">
        <Filter label="Ids that begin with" value={typed} onInput={setTyped} />
        <ShowInternal what="leases" />
      </div>
      <Loaded live={live}>
        {({ rows }) => (
          <>
            <Table
              label="Leases"
              columns={columns}
              rows={rows.slice(0, rowsPerPage)}
              keyOf={({ id }) => id}
              empty={`There are no leases${showsInternal ? '' : ', apart from internal ones'}.`}
            />
            <TruncationHint count={rows.length} />
          </>
        )}
      </Loaded>
      <Command words={['nitrostate', 'lease', 'list']} />
    </section>
  )
}

function Holdings({ holds, keyCount, isInternal }: LeaseRow): VNode {
  const rest = keyCount - holds.length
  return (
    <div class="names">
      {holds.map(({ name, isLock }) =>
        isLock || isInternal ? (
          <KeyName of={name} isInternal={false} />
        ) : (
          <a class="mono" href={hrefOf('data', [], { key: keyText(name) })}>
            {keyText(name)}
          </a>
        ),
      )}
      {(rest > 0 || keyCount === 0) && (
        <span class="muted">{holds.length > 0 ? `and ${rest} more` : counted(rest, 'key')}</span>
      )}
      {isInternal && <Badge>internal</Badge>}
    </div>
  )
}
