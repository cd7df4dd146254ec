/** The dashboard's Queues page: `#/queues` lists the queues of the namespace, and `#/queues?queue=NAME` opens one. */
import type { VNode } from 'preact'
import { Command } from '../components/action.tsx'
import { countText, counted, durationText } from '../components/format.ts'
import { PageHead } from '../components/layout.tsx'
import { usePoll } from '../components/live.ts'
import { Badge, Loaded } from '../components/notice.tsx'
import { Pager } from '../components/pager.tsx'
import { hrefWith, useFilter, useRoute } from '../components/route.ts'
import { Table } from '../components/table.tsx'
import type { Column } from '../components/table.tsx'
import { Filter } from '../data/controls.tsx'
import { nameText } from '../data/keys.ts'
import { commandIn } from '../services/model.ts'
import { useSession } from '../session/session.ts'
import { mayUse } from '../streams/listing.ts'
import { readQueues } from './listing.ts'
import type { QueueRow } from './listing.ts'
import { queueHref } from './location.ts'
import type { QueueLocation } from './location.ts'
import { OneQueue } from './queue.tsx'

const queuesPerPage = 50

export function QueuesPage(): VNode {
  const session = useSession()
  const at: QueueLocation = Object.fromEntries(useRoute().query)
  if (!at.queue) {
    return (
      <>
        <PageHead title="Queues" />
        <Queues from={at.from ?? ''} />
      </>
    )
  }
  return (
    <>
      <a class="back" href={queueHref({})}>
        <span aria-hidden="true">← </span>All queues
      </a>
      <PageHead title={nameText(at.queue)} />
      {mayUse(session, 'read', at.queue) ? (
        <OneQueue key={at.queue} name={at.queue} at={at} />
      ) : (
        <p class="empty">None of your roles allows you to read this queue.</p>
      )}
    </>
  )
}

const columns: readonly Column<QueueRow>[] = [
  {
    title: 'Queue',
    cell: ({ name, failed, paused }) => (
      <>
        <a href={queueHref({ queue: name, state: failed > 0 ? 'failed' : undefined })}>{nameText(name)}</a>
        {paused && [' ', <Badge tone="warn">paused</Badge>]}
      </>
    ),
  },
  { title: 'Waiting', kind: 'number', cell: ({ waiting }) => countText(waiting) },
  { title: 'Running', kind: 'number', cell: ({ running }) => countText(running) },
  { title: 'Delayed', kind: 'number', cell: ({ delayed }) => countText(delayed) },
  {
    title: 'Failed',
    kind: 'number',
    cell: ({ failed }) => (failed > 0 ? <Badge tone="bad">{countText(failed)}</Badge> : 0),
  },
  { title: 'Oldest', kind: 'number', cell: ({ oldestAgeMs }) => (oldestAgeMs > 0 ? durationText(oldestAgeMs) : '–') },
]

function Queues({ from }: { readonly from: string }): VNode {
  const session = useSession()
  const [prefix, filter] = useFilter()
  const live = usePoll(
    (signal) => readQueues(session, prefix, { from, rowsMax: queuesPerPage, signal }),
    [session, prefix, from],
  )
  const none = `The namespace ${session.namespace} has no queues${session.isRoot ? '' : ' that you may see'}.`
  const empty = prefix === '' ? `${none} Apps make them with app.queue().` : 'No queue has such a name.'
  return (
    <section class="card" aria-label="Queues">
      <Filter label="Names that begin with" value={prefix} onInput={filter} />
      <Loaded live={live}>
        {({ rows, next, count }) => (
          <>
            <Table label="Queues" columns={columns} rows={rows} keyOf={({ name }) => name} empty={empty} />
            <Pager
              links={{
                'First page': from !== '' && hrefWith({ from: undefined }),
                'Next page': next !== undefined && hrefWith({ from: next }),
              }}
            >
              {count > 0 && `${counted(count, 'queue')} in all`}
            </Pager>
          </>
        )}
      </Loaded>
      <p class="hint">
        Queues of BullMQ are not listed here. The overview names those that are paused or have failed jobs.
      </p>
      <Command words={commandIn(session.namespace, 'service', 'queue', 'list')} />
    </section>
  )
}
