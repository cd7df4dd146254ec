/** The page of one stream: its settings, its groups, and its events or the dead letters of a group. */
import type { VNode } from 'preact'
import type { StreamStatus } from '../../../api/index.ts'
import { bytesText, countText, counted, durationText } from '../components/format.ts'
import { Card, Facts } from '../components/layout.tsx'
import { Badge, Loaded } from '../components/notice.tsx'
import { Pager } from '../components/pager.tsx'
import { Table } from '../components/table.tsx'
import type { Column } from '../components/table.tsx'
import { nameText } from '../data/keys.ts'
import { usePolled } from '../data/refresh.ts'
import { useSession } from '../session/session.ts'
import { Events } from './events.tsx'
import { LetterActions } from './letter-actions.tsx'
import { streamHref } from './location.ts'
import type { StreamLocation } from './location.ts'
import { readStream } from './progress.ts'
import type { GroupRow, StreamView } from './progress.ts'

const groupsPerPage = 20

interface StreamProps {
  readonly name: string
  readonly at: StreamLocation
}

export function OneStream({ name, at }: StreamProps): VNode {
  const session = useSession()
  const { from = '' } = at
  const [live, refresh] = usePolled(
    async (signal) => ({ view: await readStream(session, name, { from, rowsMax: groupsPerPage, signal }) }),
    [session, name, from],
  )
  const content = (view: StreamView): VNode => (
    <>
      <Summary status={view.status} />
      <Groups name={name} at={at} view={view} refresh={refresh} />
      {at.dead && !view.groupNames.includes(at.dead) ? (
        <p class="empty">The stream has no group {nameText(at.dead)}.</p>
      ) : (
        <Events name={name} />
      )}
    </>
  )
  const missing = <p class="empty">The namespace {session.namespace} has no such stream.</p>
  return <Loaded live={live}>{({ view }) => (view ? content(view) : missing)}</Loaded>
}

function Summary({ status }: { readonly status: StreamStatus }): VNode {
  const facts = {
    Events: countText(status.next - status.first),
    Delayed:
      status.delayed !== undefined && status.delayed > 0 ? `${countText(status.delayed)} not due yet` : undefined,
    Size: bytesText(status.bytes),
    Partitions: status.partitions,
    Retention: `${durationText(status.retainMs)} or ${bytesText(status.retainBytes)}`,
  }
  return (
    <section class="card" aria-label="Size and settings">
      <Facts of={facts} />
    </section>
  )
}

interface GroupsProps extends StreamProps {
  readonly view: StreamView
  readonly refresh: () => void
}

function Consumers({ position, consumers }: GroupRow): VNode {
  if (position === undefined) return <Badge>group removed</Badge>
  return consumers === 0 ? <Badge tone="warn">none</Badge> : <>{consumers ?? 'no access'}</>
}

function Groups(props: GroupsProps): VNode {
  const { name: stream, at, view } = props
  const { status, groups } = view
  const here = { stream, from: at.from }
  const oldest = ({ position = Infinity, attempts }: GroupRow): VNode | string =>
    position < status.next ? (
      <>
        <a href={streamHref({ ...here, to: `${position}`, event: `${position}` })}>event {position}</a>
        {attempts !== undefined && [' ', <Badge tone="warn">tried {counted(attempts, 'time')}</Badge>]}
      </>
    ) : (
      '–'
    )
  const deadLetters = ({ name, deadLetters: count }: GroupRow): VNode | string | number =>
    count ? <a href={streamHref({ ...here, dead: name })}>{counted(count, 'dead letter')}</a> : (count ?? 'no access')
  const columns: readonly Column<GroupRow>[] = [
    { title: 'Group', cell: ({ name }) => <strong>{nameText(name)}</strong> },
    { title: 'Consumers', kind: 'number', cell: (group) => <Consumers {...group} /> },
    { title: 'Lag', kind: 'number', cell: ({ position }) => (position ? countText(status.next - position) : '–') },
    { title: 'Oldest unhandled', kind: 'number', cell: oldest },
    { title: 'Dead letters', kind: 'number', cell: deadLetters },
    { title: 'Actions', kind: 'actions', cell: (group) => <AllLetters {...props} group={group} /> },
  ]
  return (
    <Card title="Groups">
      <Table
        label="Groups"
        columns={columns}
        rows={groups.rows}
        keyOf={({ name }) => name}
        empty="No group consumes this stream."
      />
      <Pager
        links={{
          'First groups': at.from !== undefined && streamHref({ ...at, from: undefined }),
          'Next groups': groups.next !== undefined && streamHref({ ...at, from: groups.next }),
        }}
      />
      {groups.count > 0 && (
        <p class="hint">
          Lag counts the events from the oldest unhandled one to the end. A dead letter is an event that the group has
          given up.
        </p>
      )}
    </Card>
  )
}

function AllLetters({ name, refresh, group }: GroupsProps & { readonly group: GroupRow }): VNode {
  const { deadLetters = 0, position } = group
  if (deadLetters === 0) return <></>
  const what = counted(deadLetters, 'dead letter')
  return (
    <LetterActions
      stream={name}
      group={group.name}
      which="all"
      before={group.lettersEnd}
      what={what}
      isRemoved={position === undefined}
      onDone={refresh}
    />
  )
}
