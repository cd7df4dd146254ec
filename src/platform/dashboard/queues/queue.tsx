/** The page of one queue: its jobs in one state, next to the selected job. */
import type { VNode } from 'preact'
import { jobStates } from '../../service/codec.ts'
import type { JobState, StoredJob } from '../../service/codec.ts'
import { clockText, countText } from '../components/format.ts'
import { Card, Facts, Tabs } from '../components/layout.tsx'
import { Loaded, Notice } from '../components/notice.tsx'
import { Pager } from '../components/pager.tsx'
import { Table } from '../components/table.tsx'
import type { Column } from '../components/table.tsx'
import { Detail } from '../data/controls.tsx'
import { nameText } from '../data/keys.ts'
import { literalOf } from '../data/literals.ts'
import { usePolled } from '../data/refresh.ts'
import { LiteralView } from '../data/value.tsx'
import { useSession } from '../session/session.ts'
import { FailedActions, PauseAction } from './actions.tsx'
import { inspectorOf } from './listing.ts'
import { queueHref } from './location.ts'
import type { QueueLocation } from './location.ts'

const jobsPerPage = 25
const previewLength = 160

const titles = { waiting: 'Waiting', running: 'Running', delayed: 'Delayed', failed: 'Failed' }
const timeTitles = { waiting: 'Due since', running: 'Due since', delayed: 'Due at', failed: 'Failed at' }

interface QueueProps {
  readonly name: string
  readonly at: QueueLocation
}

export function OneQueue({ name, at }: QueueProps): VNode {
  const session = useSession()
  const queue = inspectorOf(session, name)
  const state = jobStates.find((one) => one === at.state) ?? 'waiting'
  const [counts, refreshCounts] = usePolled((signal) => queue.status({ signal }), [session, name])
  const [page, refreshPage] = usePolled(
    (signal) => queue.jobs(state, { limit: jobsPerPage, after: at.from, signal }),
    [session, name, state, at.from],
  )
  const refresh = (): void => {
    refreshCounts()
    refreshPage()
  }
  const list = (
    <Loaded live={page}>
      {({ jobs, next }) => (
        <>
          <Table
            label="Jobs"
            columns={columnsAt(at, state)}
            rows={jobs}
            keyOf={({ id }) => id}
            empty={`There are no ${at.from ? 'further ' : ''}${state} jobs.`}
          />
          <Pager
            links={{
              'First page': at.from !== undefined && queueHref({ ...at, from: undefined }),
              'Next page': next !== undefined && queueHref({ ...at, from: next }),
            }}
          />
        </>
      )}
    </Loaded>
  )
  return (
    <Loaded live={counts}>
      {(status) => (
        <>
          {status.paused && <Notice tone="warn">This queue is paused, so no worker starts a job.</Notice>}
          <Tabs
            label="States of jobs"
            tabs={jobStates.map((one) => ({
              title: `${titles[one]} (${countText(status[one])})`,
              href: queueHref({ queue: name, state: one }),
              isCurrent: one === state,
            }))}
          />
          <div class={at.job ? 'browser queue split' : 'browser queue'}>
            <Card
              title={`${titles[state]} jobs`}
              actions={
                <>
                  {state === 'failed' && <FailedActions name={name} count={status.failed} onDone={refresh} />}
                  <PauseAction name={name} isPaused={status.paused === true} onDone={refresh} />
                </>
              }
            >
              {list}
            </Card>
            {at.job && <JobCard key={at.job} name={name} at={at} id={at.job} onChange={refresh} />}
          </div>
        </>
      )}
    </Loaded>
  )
}

function columnsAt(at: QueueLocation, state: JobState): readonly Column<StoredJob>[] {
  const link = ({ id }: StoredJob): VNode => (
    <a href={queueHref({ ...at, job: id })} aria-current={at.job === id ? 'true' : undefined}>
      {nameText(id)}
    </a>
  )
  return [
    { title: 'Job', cell: link },
    { title: timeTitles[state], cell: (job) => clockText(job.at.getTime(), 'days') },
    { title: 'Last failure', cell: ({ reason }) => <span class="preview">{reason ?? '–'}</span> },
    { title: 'Data', cell: ({ data }) => <code class="preview">{literalOf(data, previewLength)}</code> },
  ]
}

function JobCard({
  name,
  at,
  id,
  onChange,
}: QueueProps & { readonly id: string; readonly onChange: () => void }): VNode {
  const session = useSession()
  const [live, refresh] = usePolled(
    async (signal) => ({ job: await inspectorOf(session, name).get(id, { signal }) }),
    [session, name, id],
  )
  const onDone = (): void => {
    refresh()
    onChange()
  }
  const content = (job: StoredJob): VNode => (
    <>
      <Facts
        of={{
          State: job.state,
          [timeTitles[job.state]]: clockText(job.at.getTime(), 'days'),
          'Failed attempts': job.attempts,
          'Attempts allowed': job.maxAttempts,
          Priority: job.priority,
          Key: job.key && nameText(job.key),
        }}
      />
      {job.reason && (
        <pre class="value reason" role="region" aria-label="Last failure" tabIndex={0}>
          {job.stack ?? job.reason}
        </pre>
      )}
      <LiteralView value={job.data} />
      {job.state === 'failed' && (
        <div class="row">
          <FailedActions name={name} id={id} count={1} onDone={onDone} />
        </div>
      )}
    </>
  )
  const missing = <p class="empty">There is no such job. It may have succeeded, or been removed.</p>
  return (
    <Detail label="Job" title={nameText(id)} back={queueHref({ ...at, job: undefined })}>
      <Loaded live={live}>{({ job }) => (job ? content(job) : missing)}</Loaded>
    </Detail>
  )
}
