/** The page of one queue: its jobs in one state, next to the selected job. */
import type { VNode } from 'preact'
import { jobStates } from '../../service/codec.ts'
import type { CountedJobs, JobState, StoredJob } from '../../service/codec.ts'
import { clockText, countText } from '../components/format.ts'
import { Card, Tabs } from '../components/layout.tsx'
import { Loaded, Notice } from '../components/notice.tsx'
import { Pager } from '../components/pager.tsx'
import { Table } from '../components/table.tsx'
import type { Column } from '../components/table.tsx'
import { nameText } from '../data/keys.ts'
import { literalOf } from '../data/literals.ts'
import { usePolled } from '../data/refresh.ts'
import { useSession } from '../session/session.ts'
import { FailedActions, PauseAction } from './actions.tsx'
import { JobCard, JobSearch, timeTitles } from './job.tsx'
import { inspectorOf, readQueue } from './listing.ts'
import { queueHref } from './location.ts'
import type { QueueLocation } from './location.ts'

const jobsPerPage = 25
const previewLength = 160

const titles = { waiting: 'Waiting', running: 'Running', delayed: 'Delayed', failed: 'Failed' }

interface QueueProps {
  readonly name: string
  readonly at: QueueLocation
}

export function OneQueue({ name, at }: QueueProps): VNode {
  const session = useSession()
  const queue = inspectorOf(session, name)
  const state = jobStates.find((one) => one === at.state) ?? 'waiting'
  const [counts, refreshCounts] = usePolled(
    async (signal) => ({ status: await readQueue(session, name, signal) }),
    [session, name],
  )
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
  const content = (status: CountedJobs): VNode => (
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
              {state === 'failed' && <FailedActions name={name} status={status} onDone={refresh} />}
              <PauseAction name={name} isPaused={status.paused === true} onDone={refresh} />
            </>
          }
        >
          <JobSearch at={at} />
          {list}
        </Card>
        {at.job && <JobCard key={at.job} name={name} at={at} id={at.job} onChange={refresh} />}
      </div>
    </>
  )
  const missing = <p class="empty">There is no such queue in the namespace {session.namespace}.</p>
  return <Loaded live={counts}>{({ status }) => (status ? content(status) : missing)}</Loaded>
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
    state === 'running'
      ? { title: 'Worker', cell: ({ worker }) => (worker === undefined ? '–' : nameText(worker)) }
      : {
          title: 'Last failure',
          cell: ({ reason }) => (
            <span class="preview" title={reason}>
              {reason ?? '–'}
            </span>
          ),
        },
    { title: 'Data', cell: ({ data }) => <code class="preview">{literalOf(data, previewLength)}</code> },
  ]
}
