/** The dashboard's Streams page: `#/streams` lists the streams of the namespace, and `#/streams?stream=NAME` opens one. */
import type { VNode } from 'preact'
import { Command } from '../components/action.tsx'
import { bytesText, countText, counted } from '../components/format.ts'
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
import { mayUse } from './listing.ts'
import { streamHref } from './location.ts'
import type { StreamLocation } from './location.ts'
import { readStreams } from './progress.ts'
import type { StreamRow } from './progress.ts'
import { OneStream } from './stream.tsx'

const streamsPerPage = 50

export function StreamsPage(): VNode {
  const session = useSession()
  const at: StreamLocation = Object.fromEntries(useRoute().query)
  if (!at.stream) {
    return (
      <>
        <PageHead title="Streams" />
        <Streams from={at.from ?? ''} />
      </>
    )
  }
  return (
    <>
      <a class="back" href={streamHref({})}>
        <span aria-hidden="true">← </span>All streams
      </a>
      <PageHead title={nameText(at.stream)} />
      {mayUse(session, 'read', at.stream) ? (
        <OneStream name={at.stream} at={at} />
      ) : (
        <p class="empty">None of your roles allows you to read this stream.</p>
      )}
    </>
  )
}

const columns: readonly Column<StreamRow>[] = [
  { title: 'Stream', cell: ({ name }) => <a href={streamHref({ stream: name })}>{nameText(name)}</a> },
  { title: 'Events', kind: 'number', cell: ({ status }) => countText(status.next - status.first) },
  { title: 'Delayed', kind: 'number', cell: ({ status }) => countText(status.delayed ?? 0) },
  { title: 'Size', kind: 'number', cell: ({ status }) => bytesText(status.bytes) },
  { title: 'Groups', kind: 'number', cell: ({ status }) => countText(status.groups.length) },
  { title: 'Highest lag', kind: 'number', cell: ({ lag }) => (lag === undefined ? '–' : countText(lag)) },
  {
    title: 'Dead letters',
    kind: 'number',
    cell: ({ deadLetters: count }) => (count ? <Badge tone="bad">{countText(count)}</Badge> : (count ?? 'no access')),
  },
]

function Streams({ from }: { readonly from: string }): VNode {
  const session = useSession()
  const [prefix, filter] = useFilter()
  const live = usePoll(
    (signal) => readStreams(session, prefix, { from, rowsMax: streamsPerPage, signal }),
    [session, prefix, from],
  )
  const none = `The namespace ${session.namespace} has no streams${session.isRoot ? '' : ' that you may see'}.`
  const empty = prefix === '' ? `${none} Apps make them with app.stream().` : 'No stream has such a name.'
  return (
    <section class="card" aria-label="Streams">
      <Filter label="Names that begin with" value={prefix} onInput={filter} />
      <Loaded live={live}>
        {({ rows, next, count }) => (
          <>
            <Table label="Streams" columns={columns} rows={rows} keyOf={({ name }) => name} empty={empty} />
            <Pager
              links={{
                'First page': from !== '' && hrefWith({ from: undefined }),
                'Next page': next !== undefined && hrefWith({ from: next }),
              }}
            >
              {count > 0 && `${counted(count, 'stream')} in all`}
            </Pager>
          </>
        )}
      </Loaded>
      <Command words={commandIn(session.namespace, 'service', 'stream', 'list')} />
    </section>
  )
}
