/**
 * The dashboard's Locks tab: lists locks, elections and other synchronization primitives with their holders and
 * waiters.
 */
import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import { latin1 } from '../../../../base/index.ts'
import { decodeInspectResult, encodeInspectArgs, syncKinds } from '../../../../execution/codec.ts'
import type { SyncHolding, SyncListItem } from '../../../../execution/codec.ts'
import { Command } from '../components/action.tsx'
import { Age } from '../components/age.tsx'
import { Dialog } from '../components/dialog.tsx'
import { usePoll } from '../components/live.ts'
import { Badge, Loaded } from '../components/notice.tsx'
import { useFilter } from '../components/route.ts'
import { Table, rowsPerPage } from '../components/table.tsx'
import type { Column } from '../components/table.tsx'
import { countText } from '../components/format.ts'
import { useSession } from '../session/session.ts'
import { committed } from '../session/current-user.ts'
import { Filter, KeyName, TruncationHint } from './controls.tsx'
import { heldValueText, holderText, readLocks, resourceName } from './held.ts'
import { isInternalResource } from './internal.ts'
import { keyOf, keyText, readablePrefixes } from './keys.ts'
import { ShowInternal, useShowsInternal } from './show-internal.tsx'

const titles: Readonly<Record<number, string>> = {
  [syncKinds.lock]: 'lock',
  [syncKinds.rwlock]: 'read-write lock',
  [syncKinds.semaphore]: 'semaphore',
  [syncKinds.leader]: 'election',
  [syncKinds.doubleBarrier]: 'double barrier',
  [syncKinds.once]: 'job',
  [syncKinds.assign]: 'assignment',
}

const idOf = ({ kind, namespace, name }: SyncListItem): string =>
  JSON.stringify([kind, latin1(namespace), latin1(name)])

export function Locks(): VNode {
  const session = useSession()
  const showsInternal = useShowsInternal()
  const [typed, setTyped] = useFilter()
  const [chosen, setChosen] = useState<SyncListItem | undefined>(undefined)
  const live = usePoll(
    (signal) =>
      readLocks(session.client.engine, readablePrefixes(session, keyOf(typed)), {
        rowsMax: rowsPerPage,
        showsInternal,
        signal,
      }),
    [session, typed, showsInternal],
  )
  const holder = ({ kind, holder: first, holding }: SyncListItem): string =>
    first === undefined
      ? 'nobody'
      : `${holderText(kind, first)}${holding > 1 ? ` and ${countText(holding - 1)} more` : ''}`
  const columns: Column<SyncListItem>[] = [
    { title: 'Name', cell: (one) => <KeyName of={resourceName(one)} isInternal={isInternalResource(one)} /> },
    { title: 'Kind', cell: ({ kind }) => <Badge>{titles[kind] ?? 'other'}</Badge> },
    { title: 'Held by', cell: holder },
    { title: 'For', cell: ({ holder: first }) => first && <Age at={first.sinceMs} bare /> },
    { title: 'Waiting', kind: 'number', cell: ({ waiting }) => countText(waiting) },
    {
      title: 'Queue',
      kind: 'actions',
      cell: (one) => (
        <button type="button" onClick={() => setChosen(one)}>
          Queue
        </button>
      ),
    },
  ]
  return (
    <section class="card" aria-label="Locks">
      <div class="row">
        <Filter label="Names that begin with" value={typed} onInput={setTyped} />
        <ShowInternal what="locks" />
      </div>
      <Loaded live={live}>
        {(rows) => (
          <>
            <Table
              label="Locks"
              columns={columns}
              rows={rows.slice(0, rowsPerPage)}
              keyOf={idOf}
              empty="Nothing is held or waited for."
            />
            <TruncationHint count={rows.length} />
          </>
        )}
      </Loaded>
      {session.isRoot && <Command words={['nitrostate', 'locks']} />}
      {chosen !== undefined && (
        <Dialog title={keyText(resourceName(chosen))} onClose={() => setChosen(undefined)}>
          <Queue resource={chosen} />
        </Dialog>
      )}
    </section>
  )
}

function Queue({ resource }: { readonly resource: SyncListItem }): VNode {
  const { engine } = useSession().client
  const live = usePoll(
    async (signal) => {
      const answer = await engine.query('sync', 'inspect', encodeInspectArgs(resource, rowsPerPage), {
        ...committed,
        signal,
      })
      return decodeInspectResult(answer.slice())
    },
    [engine, resource],
  )
  const columns: Column<SyncHolding>[] = [
    { title: 'Who', cell: (one) => holderText(resource.kind, one) },
    { title: 'State', cell: ({ token }) => (token === 0 ? <Badge>waits</Badge> : <Badge tone="good">holds</Badge>) },
    { title: 'For', cell: ({ sinceMs }) => <Age at={sinceMs} bare /> },
    { title: 'Token', kind: 'number', cell: ({ token }) => token !== 0 && token },
    { title: 'Value', cell: ({ value }) => value.length > 0 && <code>{heldValueText(value)}</code> },
  ]
  return (
    <div class="stack">
      <Loaded live={live}>
        {({ holders, waiters }) => (
          <Table
            label="Queue"
            columns={columns}
            rows={[...holders, ...waiters]}
            keyOf={(one) => one.sequence}
            empty="Nobody holds it or waits any more."
          />
        )}
      </Loaded>
    </div>
  )
}
