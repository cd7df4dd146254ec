/** The dashboard's Leases tab: lists leases with their attached keys, and revokes them. */
import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import { isNitroError, latin1 } from '../../../../base/index.ts'
import { isProductKey } from '../../../../execution/codec.ts'
import type { Leases as ClientLeases, TimeToLive } from '../../../api/index.ts'
import { Action, Command } from '../components/action.tsx'
import { Loaded } from '../components/notice.tsx'
import { hrefOf } from '../components/route.ts'
import { Table, rowsPerPage } from '../components/table.tsx'
import type { Column } from '../components/table.tsx'
import { counted, durationText } from '../components/format.ts'
import { useSession } from '../session/session.ts'
import { committed } from '../session/current-user.ts'
import { Filter, TruncationHint } from './controls.tsx'
import { usePolled } from './refresh.ts'
import { keyText } from './keys.ts'

/** A lease's keys cannot be paged, so they are read only if there are at most this many. */
const keysReadMax = 20
const keysShownMax = 3

/** Returns an empty array if the lease has ended since it was listed. */
async function readLease(leases: ClientLeases, id: number, signal: AbortSignal): Promise<TimeToLive[]> {
  try {
    const lease = await leases.timeToLive(id, { ...committed, signal })
    if (lease.keyCount === 0 || lease.keyCount > keysReadMax) return [lease]
    return [await leases.timeToLive(id, { ...committed, keys: true, signal })]
  } catch (error) {
    if (isNitroError(error, 'LeaseNotFound')) return []
    throw error
  }
}

export function Leases(): VNode {
  const { client, mayManage } = useSession()
  const [typed, setTyped] = useState('')
  const [live, refresh] = usePolled(
    async (signal) => {
      const ids = (await client.leases.list({ ...committed, signal })).filter((id) =>
        String(id).startsWith(typed.trim()),
      )
      const rows = await Promise.all(ids.slice(0, rowsPerPage).map((id) => readLease(client.leases, id, signal)))
      return { rows: rows.flat(), count: ids.length }
    },
    [client, typed],
  )
  const revoke = ({ id, keyCount, keys }: TimeToLive): VNode => (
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
      {keys.some((key) => isProductKey(latin1(key))) && (
        <p>An app or a runner uses this lease, and will be missing until it registers again.</p>
      )}
    </Action>
  )
  const columns: Column<TimeToLive>[] = [
    { title: 'Lease', cell: ({ id }) => <code>{id}</code> },
    { title: 'Time left', cell: (one) => `${durationText(one.remainingMs)} of ${durationText(one.grantedMs)}` },
    { title: 'Keys', cell: (one) => <Keys lease={one} /> },
    { title: 'Actions', kind: 'actions', cell: revoke },
  ]
  return (
    <section class="card" aria-label="Leases">
      <Filter label="Ids that begin with" value={typed} onInput={setTyped} />
      <Loaded live={live}>
        {({ rows, count }) => (
          <>
            <Table label="Leases" columns={columns} rows={rows} keyOf={({ id }) => id} empty="There are no leases." />
            <TruncationHint count={count} />
          </>
        )}
      </Loaded>
      <Command words={['nitrostate', 'lease', 'list']} />
    </section>
  )
}

/** Locks and other internal keys are counted but not listed. */
function Keys({ lease: { keys, keyCount } }: { readonly lease: TimeToLive }): VNode {
  const shown = keys
    .filter((key) => key[0] !== 0)
    .slice(0, keysShownMax)
    .map((key) => keyText(latin1(key)))
  const rest = keyCount - shown.length
  const isInternal = keys.length > 0 && shown.length === 0
  return (
    <div class="names">
      {shown.map((key) => (
        <a class="mono" href={hrefOf('data', [], { key })}>
          {key}
        </a>
      ))}
      {(rest > 0 || keyCount === 0) && (
        <span class="muted">
          {shown.length > 0 ? `and ${rest} more` : counted(rest, isInternal ? 'internal key' : 'key')}
        </span>
      )}
    </div>
  )
}
