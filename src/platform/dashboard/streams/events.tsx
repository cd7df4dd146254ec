/** Lists the events of a stream or the dead letters of a group, next to the selected one. */
import type { ComponentChildren, VNode } from 'preact'
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import { latin1 } from '../../../../base/index.ts'
import { retriedFor } from '../../../../execution/format/stream-query-codec.ts'
import type { StreamEvent } from '../../../api/index.ts'
import { deadLettersName, fullName, pendingDeadLetters } from '../../service/codec.ts'
import { Age } from '../components/age.tsx'
import { bytesText, clockText } from '../components/format.ts'
import { Card, Facts } from '../components/layout.tsx'
import { Loaded } from '../components/notice.tsx'
import { Pager } from '../components/pager.tsx'
import { go, useRoute } from '../components/route.ts'
import { Table } from '../components/table.tsx'
import type { Column } from '../components/table.tsx'
import { Detail, Filter } from '../data/controls.tsx'
import { keyText, nameText } from '../data/keys.ts'
import { usePolled } from '../data/refresh.ts'
import { LiteralView, ValueView } from '../data/value.tsx'
import { committed } from '../session/current-user.ts'
import { useSession } from '../session/session.ts'
import { decoded, readEventPage } from './event-pages.ts'
import type { EventPage, EventRow } from './event-pages.ts'
import { LetterActions } from './letter-actions.tsx'
import { sequenceOf, streamHref } from './location.ts'
import type { StreamLocation } from './location.ts'

const eventsPerPage = 25

export function Events({ name }: { readonly name: string }): VNode {
  const at: StreamLocation = Object.fromEntries(useRoute().query)
  const { dead, from, to = '' } = at
  const stream = fullName(useSession(), dead ? deadLettersName(name, dead) : name)
  const sequence = sequenceOf(at.event)
  const jump = (typed: string): void => go(streamHref({ ...at, to: typed || undefined }), { replace: true })
  const [settledCount, setSettledCount] = useState(0)
  const settled = (): void => {
    setSettledCount(settledCount + 1)
    go(streamHref({ ...at, event: undefined }))
  }
  // The links of groups change this part, which may be out of sight below them.
  const part = useRef<HTMLDivElement>(null)
  useLayoutEffect(() => {
    if (dead || sequence !== undefined) part.current?.scrollIntoView({ block: 'nearest' })
  }, [dead, sequence !== undefined])
  const actions = dead ? (
    <a class="button small" href={streamHref({ stream: name, from })}>
      All events
    </a>
  ) : (
    <Filter label="Go to sequence" value={to} onInput={jump} />
  )
  return (
    <div class={sequence === undefined ? 'browser events' : 'browser events split'} ref={part}>
      <Card title={dead ? `Dead letters of ${nameText(dead)}` : 'Events'} actions={actions}>
        <EventList key={settledCount} stream={stream} at={at} />
      </Card>
      {sequence !== undefined && (
        <EventCard key={sequence} stream={stream} sequence={sequence} at={at}>
          {dead && (
            <div class="letter-actions">
              <LetterActions
                stream={name}
                group={dead}
                which={sequence}
                what={`dead letter ${sequence}`}
                onDone={settled}
              />
            </div>
          )}
        </EventCard>
      )}
    </div>
  )
}

interface EventsProps {
  /** With its namespace. */
  readonly stream: string
  readonly at: StreamLocation
}

function columnsAt(at: StreamLocation): readonly Column<EventRow>[] {
  const link = ({ sequence }: EventRow): VNode => (
    <a
      href={streamHref({ ...at, event: `${sequence}` })}
      aria-current={at.event === `${sequence}` ? 'true' : undefined}
    >
      {sequence}
    </a>
  )
  return [
    { title: at.dead ? 'Number' : 'Sequence', cell: link },
    { title: at.dead ? 'Given up' : 'Appended', cell: ({ atMs }) => <Age at={atMs} /> },
    at.dead
      ? {
          title: 'Reason',
          cell: ({ burial }) => <span class="preview">{burial && `Event ${burial.sequence}: ${burial.reason}`}</span>,
        }
      : { title: 'Key', cell: ({ key }) => key && <code class="preview">{key}</code> },
    { title: 'Value', cell: ({ preview }) => <code class="preview">{preview}</code> },
  ]
}

function EventList({ stream, at }: EventsProps): VNode {
  const { streams } = useSession().client
  const to = sequenceOf(at.to) ?? Infinity
  const [live] = usePolled<EventPage & { readonly settled: ReadonlySet<number> | undefined }>(
    async (signal, last) => {
      const options = { ...committed, signal }
      const status = (await streams.status(stream, options)) ?? { name: stream, number: 0, first: 1, next: 1 }
      const pending = at.dead ? await pendingDeadLetters(streams, stream, options) : undefined
      const page = await readEventPage(streams, { ...status, ...pending }, { to, rowsMax: eventsPerPage, signal }, last)
      return { ...page, settled: pending?.settled }
    },
    [streams, stream, to],
  )
  const none = at.dead ? 'No dead letter waits to be retried.' : 'The stream has no events.'
  return (
    <Loaded live={live}>
      {({ rows, older, first, next, settled }) => (
        <>
          <Table
            label={at.dead ? 'Dead letters' : 'Events'}
            columns={columnsAt(at)}
            rows={rows.filter(({ sequence }) => settled?.has(sequence) !== true)}
            keyOf={({ sequence }) => sequence}
            empty={first < next ? `The oldest that is left has the sequence ${first}.` : none}
          />
          <Pager
            links={{
              Newest: to < Infinity && streamHref({ ...at, to: undefined }),
              Newer: to < next - 1 && streamHref({ ...at, to: `${Math.max(to, first - 1) + eventsPerPage}` }),
              Older: older !== undefined && streamHref({ ...at, to: `${older}` }),
            }}
          />
        </>
      )}
    </Loaded>
  )
}

function EventCard({
  stream,
  sequence,
  at,
  children,
}: EventsProps & { readonly sequence: number; readonly children: ComponentChildren }): VNode {
  const { streams } = useSession().client
  const [live] = usePolled<{ readonly event: StreamEvent | undefined }>(
    async (signal, last) => {
      if (last?.event !== undefined) return last
      const { events } = await streams.read(stream, { ...committed, from: sequence, maxBytes: 1, signal })
      return { event: events.find((one) => one.sequence === sequence) }
    },
    [streams, stream],
  )
  const label = at.dead ? 'Dead letter' : 'Event'
  const missing = <p class="empty">There is no such event, or retention has dropped it.</p>
  return (
    <Detail label={label} title={`${label} ${sequence}`} back={streamHref({ ...at, event: undefined })}>
      <Loaded live={live}>{({ event }) => (event ? <EventView event={event} /> : missing)}</Loaded>
      {children}
    </Detail>
  )
}

function EventView({ event }: { readonly event: StreamEvent }): VNode {
  const { sequence, atMs, partition, key, id, value, burial } = event
  const found = useMemo(() => decoded(value), [value])
  const retried = retriedFor(event)
  const time = clockText(atMs, 'days')
  const origin = burial
    ? { 'Given up': time, 'Original event': burial.sequence, Attempts: burial.attempts }
    : { Appended: time, Partition: partition }
  return (
    <>
      <Facts
        of={{
          ...origin,
          Key: key && keyText(latin1(key)),
          ...(retried === undefined ? { Id: id && keyText(latin1(id)) } : { 'Retried for': nameText(retried) }),
          Size: bytesText(value.length),
        }}
      />
      {burial && (
        <pre class="value reason" role="region" aria-label="Reason" tabIndex={0}>
          {burial.reason}
        </pre>
      )}
      {found ? (
        <LiteralView value={found.value} name={`event-${sequence}`} />
      ) : (
        <ValueView value={value} name={`event-${sequence}`} />
      )}
    </>
  )
}
