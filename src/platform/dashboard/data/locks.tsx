/**
 * The dashboard's Locks tab: lists locks, elections and other synchronization primitives with their holders and
 * waiters.
 */
import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import { fromLatin1, latin1, utf8 } from '../../../../base/index.ts'
import {
  decodeInspectResult,
  decodeSyncListResult,
  encodeInspectArgs,
  encodeSyncListArgs,
  syncKinds,
} from '../../../../execution/codec.ts'
import type { SyncHolding, SyncListItem, SyncListRequest } from '../../../../execution/codec.ts'
import { groupOf } from '../../../sync/index.ts'
import { Command } from '../components/action.tsx'
import { Age } from '../components/age.tsx'
import { Dialog } from '../components/dialog.tsx'
import { usePoll } from '../components/live.ts'
import { Badge, Loaded } from '../components/notice.tsx'
import { Table, rowsPerPage } from '../components/table.tsx'
import type { Column } from '../components/table.tsx'
import { countText } from '../components/format.ts'
import { useSession } from '../session/session.ts'
import { committed } from '../session/current-user.ts'
import { Filter, KeyName, TruncationHint } from './controls.tsx'
import { keyOf, keyText, readablePrefixes } from './keys.ts'

const titles: Readonly<Record<number, string>> = {
  [syncKinds.lock]: 'lock',
  [syncKinds.rwlock]: 'read-write lock',
  [syncKinds.semaphore]: 'semaphore',
  [syncKinds.leader]: 'election',
  [syncKinds.doubleBarrier]: 'double barrier',
  [syncKinds.once]: 'job',
  [syncKinds.assign]: 'assignment',
}

/** Returns the name that permissions use, in latin1: `namespace/name`. */
function nameOf({ kind, namespace, name }: SyncListItem): string {
  const { group, item } = kind === syncKinds.assign ? groupOf(name) : { group: name, item: undefined }
  const whole = namespace.length === 0 ? latin1(group) : `${latin1(namespace)}/${latin1(group)}`
  return item === undefined ? whole : `${whole}: ${latin1(utf8(item))}`
}

/** Returns the list requests that cover this prefix. Any of its slashes may be the end of the namespace. */
function requestsOf(prefix: string): readonly SyncListRequest[] {
  if (prefix === '') return [{}]
  const ends = [-1, ...[...prefix.matchAll(/(?!^)\//g)].map(({ index }) => index)]
  return ends.map((end) => ({
    namespace: fromLatin1(prefix.slice(0, Math.max(0, end))),
    prefix: fromLatin1(prefix.slice(end + 1)),
  }))
}

const idOf = ({ kind, namespace, name }: SyncListItem): string =>
  JSON.stringify([kind, latin1(namespace), latin1(name)])
const whoOf = ({ label, lease }: SyncHolding): string =>
  label.length === 0 ? `lease ${lease}` : keyText(latin1(label))

export function Locks(): VNode {
  const session = useSession()
  const [typed, setTyped] = useState('')
  const [chosen, setChosen] = useState<SyncListItem | undefined>(undefined)
  const live = usePoll(
    async (signal) => {
      const found: SyncListItem[] = []
      // `sync.list` would read all of them.
      for (const request of readablePrefixes(session, keyOf(typed)).flatMap(requestsOf)) {
        if (found.length > rowsPerPage) break
        const args = encodeSyncListArgs({ ...request, limit: rowsPerPage + 1 })
        const answer = await session.client.engine.query('sync', 'list', args, { ...committed, signal })
        found.push(...decodeSyncListResult(answer.slice()).resources)
      }
      return found
    },
    [session, typed],
  )
  const holder = ({ holder: first, holding }: SyncListItem): string =>
    first === undefined ? 'nobody' : `${whoOf(first)}${holding > 1 ? ` and ${countText(holding - 1)} more` : ''}`
  const columns: Column<SyncListItem>[] = [
    { title: 'Name', cell: (one) => <KeyName of={nameOf(one)} /> },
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
      <Filter label="Names that begin with" value={typed} onInput={setTyped} />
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
        <Dialog title={keyText(nameOf(chosen))} onClose={() => setChosen(undefined)}>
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
    { title: 'Who', cell: whoOf },
    { title: 'State', cell: ({ token }) => (token === 0 ? <Badge>waits</Badge> : <Badge tone="good">holds</Badge>) },
    { title: 'For', cell: ({ sinceMs }) => <Age at={sinceMs} bare /> },
    { title: 'Token', kind: 'number', cell: ({ token }) => token !== 0 && token },
    { title: 'Value', cell: ({ value }) => value.length > 0 && <code>{keyText(latin1(value.subarray(0, 200)))}</code> },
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
